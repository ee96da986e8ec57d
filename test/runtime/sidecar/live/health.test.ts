/** When a sidecar sends its health report, on a fake clock. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { readHealth } from '../../../../runtime/api/sidecar-health.ts';
import { readAnswer } from '../../../../runtime/api/sidecar-messages.ts';
import { createHealthSender } from '../../../../runtime/sidecar/live/health.ts';
import { fakeClock } from '../../../support/fake-clock.ts';

function bed(first: Record<string, string> = {}) {
  const clock = fakeClock();
  let failing = first;
  const lines: unknown[] = [];
  const read = () => {
    const degraded = Object.entries(failing).map(([name, reason]) => ({ name, ok: false, reason }));
    return { ok: true, checks: [], degraded };
  };
  const sendHealth = createHealthSender(read, clock);
  const connect = () => sendHealth((line) => lines.push(JSON.parse(line)));
  const sent = () => lines.splice(0).map((line) => readHealth(line)?.map(({ says }) => says));
  const after = async (now: typeof first, ms = 500) => {
    failing = now;
    await clock.advance(ms);
    return sent();
  };
  return { clock, lines, connect, sent, after, stop: connect() };
}

test('each stream begins with a report, and a trouble and its end follow within half a second', async () => {
  const { clock, lines, connect, sent, after, stop } = bed();
  assert.equal(readAnswer(lines[0]), undefined);
  assert.deepEqual(sent(), [[]]);
  assert.deepEqual(await after({ client: 'refused' }), [['refused']]);
  assert.deepEqual(await after({ client: 'refused' }, 600_000), []);
  assert.deepEqual(await after({}), [[]]);
  stop();
  assert.equal(clock.timers, 0);
  connect();
  assert.deepEqual(sent(), [[]]);
});

test('what is missing since the start is no trouble for 15 seconds, but anything else is', async () => {
  const waiting = { keys: 'none yet' };
  const slow = bed(waiting);
  assert.deepEqual(await slow.after(waiting, 14_500), []);
  assert.deepEqual(await slow.after(waiting), [['none yet']]);
  assert.deepEqual(await bed(waiting).after({ ...waiting, client: 'refused' }), [['none yet', 'refused']]);
  const quick = bed(waiting);
  assert.deepEqual(await quick.after({}), [[]]);
  assert.deepEqual(await quick.after(waiting), [['none yet']]);
});

test('a check that flaps is reported every five seconds, and its last state arrives', async () => {
  const { after } = bed();
  const reports = [];
  for (let turn = 0; turn < 120; turn += 1) reports.push(...(await after(turn % 2 ? { client: 'refused' } : {})));
  assert.ok(reports.length <= 17, `${reports.length} reports in a minute`);
  reports.push(...(await after({ client: 'refused' }, 5_000)));
  assert.deepEqual(reports.at(-1), ['refused']);
});

test('a sentence that keeps changing is reported every 30 seconds, and does not delay another check', async () => {
  const { after } = bed();
  const reports = [];
  for (let turn = 0; turn < 110; turn += 1) reports.push(...(await after({ keys: `attempt ${turn}` })));
  assert.deepEqual(reports, [[], ['attempt 0'], ['attempt 1'], ['attempt 61']]);
  assert.deepEqual(await after({ keys: 'none', client: 'refused' }), [['none', 'refused']]);
});
