/** Lines above the rate, and lines that nobody reads, are summed; none is lost. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { allowed, auditBed, factsOf, refused, toolCall } from './bed.ts';

async function counted({ metrics }: ReturnType<typeof auditBed>) {
  return [...(await metrics.text()).matchAll(/^rossoctl_sidecar_audit_lines_total\{result="(\w+)"\} (\d+)/gm)]
    .map(([, result, count]) => `${result} ${count}`)
    .join(', ');
}

test('above the rate calls are summed every 10 s, and allowed ones do not crowd out a refusal', async () => {
  const bed = auditBed({ linesPerSecond: 2 });
  const { record, lines, clock } = bed;
  assert.equal(await counted(bed), 'written 0, summed 0');
  for (let call = 0; call < 5; call += 1) record(allowed(factsOf('alice')), toolCall('read'));
  record(refused());
  await clock.advance(1_000);
  record(allowed());
  assert.deepEqual(
    lines().map(({ requestId }) => requestId),
    ['r1', 'r2', 'r6', 'r7'],
  );
  await clock.advance(9_000);
  assert.deepEqual(lines(), [
    {
      log: 'audit',
      time: '2026-01-02T03:04:05.000Z',
      decision: 'allow',
      reason: 'token',
      direction: 'inbound',
      user: 'alice',
      caller: 'web-ui',
      target: 'team1/weather',
      mcpMethod: 'tools/call',
      mcpName: 'read',
      requestId: 'r5',
      count: 3,
    },
  ]);
  assert.equal(await counted(bed), 'written 4, summed 3');
  assert.equal(clock.timers, 0);
});

test('sums tell 50 users apart, then 50 tools, and the rest only by reason', async () => {
  const { record, lines, clock, world } = auditBed();
  world.isRead = false;
  for (let call = 0; call < 600; call += 1) record(allowed(factsOf(`u${call % 300}`)), toolCall(`t${call % 300}`));
  await clock.advance(30_000);
  world.isRead = true;
  await clock.advance(10_000);
  const sums = lines().map(({ user, caller, mcpName, count }) => `${user} ${caller} ${mcpName} ${count}`);
  assert.deepEqual(
    [sums[49], sums[50], sums.slice(100)],
    ['u49 web-ui t49 2', 'undefined web-ui t50 2', ['undefined others undefined 400']],
  );
});

test('audit.lines takes effect with the next call', () => {
  const { record, lines, settings } = auditBed();
  const decisions = (['all', 'refused', 'none'] as const).map((which) => {
    settings.lines = which;
    record(allowed());
    record(refused());
    return lines().map(({ decision }) => decision);
  });
  assert.deepEqual(decisions, [['allow', 'refuse'], ['refuse'], []]);
});

test('every call is in exactly one line, whenever the reader stops and the pod ends', async () => {
  const step = fc.record({ calls: fc.nat(150), isRefused: fc.boolean(), isRead: fc.boolean(), ms: fc.nat(12_000) });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 6 }), async (steps) => {
      const { record, lines, clock, world, audit } = auditBed({ linesPerSecond: 5 });
      const left = { allow: 0, refuse: 0 };
      for (const { calls, isRefused, isRead, ms } of steps) {
        world.isRead = isRead;
        for (let call = 0; call < calls; call += 1) record(isRefused ? refused() : allowed(), toolCall(`t${call}`));
        left[isRefused ? 'refuse' : 'allow'] += calls;
        await clock.advance(ms);
      }
      audit.stop();
      for (const { decision, count = 1 } of lines()) left[decision] -= count;
      assert.deepEqual([left, clock.timers], [{ allow: 0, refuse: 0 }, 0]);
    }),
    { numRuns: 30 },
  );
});
