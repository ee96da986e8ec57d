/** What `rossoctl status` says of an agent's calls and of its card, and what it says when it cannot see them. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import { withPaste } from '../../../runtime/api/manual.ts';
import type { AgentState } from '../../../runtime/diagnosis/agent-state.ts';
import { condition } from '../diagnosis/objects.ts';
import { cli } from './run-cli.ts';
import { fromOperator, items, type Reply, serving } from './status-bed.ts';

const stats = { succeeded: 0, failed: 0, refused: 4, successRate: 0, perMinute: 4 };
const inbound = {
  succeeded: 999,
  failed: 1,
  refused: 2,
  successRate: 0.999,
  perMinute: 200.4,
  latencyMs: { p50: 12.4, p95: 950, p99: 2_400 },
};
const calls = {
  inbound,
  targets: [{ target: 'notes.tools.svc', hosts: ['notes.tools'], ...stats, isFailing: true }],
  unmeasuredPods: 0,
};
const refusedCalls = {
  severity: 'error',
  type: 'Calls',
  reason: 'CallsRefused',
  message: 'The last 4 calls to notes.tools were refused.',
  remedy: withPaste('Add this to `routes`:', '- host: notes.tools.svc\n  audience: tools/notes'),
};
const failingCalls = fromOperator(200, {
  agents: [{ namespace: 'team1', name: 'fine', calls, troubles: [refusedCalls] }],
});

test('failing calls are an error with a remedy to paste, and the figures of the calls follow the agents', async (t) => {
  const run = await serving(t, items, failingCalls);
  const { code, out } = await run('status', 'fine', '--exit-code');
  assert.equal(code, 1);
  assert.deepEqual(out.split('\n').slice(2), [
    '  ! Calls (CallsRefused): The last 4 calls to notes.tools were refused.',
    '    To do: Add this to routes:',
    '      - host: notes.tools.svc',
    '        audience: tools/notes',
    'What a reason means, and what to do: rossoctl help CallsRefused',
    '',
    'Calls of the last five minutes:',
    'FROM        TO               SUCCESS  CALLS/MIN  FAILED  REFUSED  P50   P95    P99',
    '(callers)   team1/fine       99.9%    200        1       2        12ms  950ms  2.4s',
    'team1/fine  notes.tools.svc  0%       4.0        0       4        -     -      -',
    '',
    '1 AgentRuntime, 1 with trouble (1 in error)',
    '',
  ]);
  const { agents } = JSON.parse((await run('status', 'fine', '-o', 'json')).out);
  assert.deepEqual([agents[0].state, agents[0].calls, agents[0].troubles], ['error', calls, [refusedCalls]]);
  assert.match((await cli(['help', 'CallsRefused'])).out, /keeps refusing its calls/);
});

test('a pod whose sidecar reports no outcomes is named, and is no trouble', async (t) => {
  const agents = [{ namespace: 'team1', name: 'fine', calls: { targets: [], unmeasuredPods: 1 }, troubles: [] }];
  const { code, out } = await (await serving(t, items, fromOperator(200, { agents })))('status', 'fine', '--strict');
  assert.equal(code, 0);
  assert.match(out, /^Failing calls of team1\/fine may be missing: .* of an earlier release/m);
});

const withoutCalls: readonly (readonly [when: string, reply: Reply, says: RegExp])[] = [
  ['the operator lacks the route', fromOperator(404, { error: 'not-found', message: 'No route.' }), /earlier release/],
  ['the user may not reach the operator', [403, { reason: 'Forbidden' }], /--role rossoctl-fleet --user YOU/],
  ['the install has no fleet Service', [404, { reason: 'NotFound' }], /does not exist/],
];
for (const [when, reply, says] of withoutCalls) {
  test(`if ${when}, status judges the rest and says what it cannot see`, async (t) => {
    const run = await serving(t, items, reply);
    const { code, out, err } = await run('status', 'fine', '--strict');
    assert.deepEqual([code, err], [0, '']);
    assert.match(/^Failing calls cannot be seen: .*/m.exec(out)?.[0] ?? '', says);
    assert.match(JSON.parse((await run('status', '-o', 'json')).out).unseen[0], says);
  });
}

const deployment = (labels: object) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'team1', name: 'fine', labels },
  spec: { replicas: 1, template: { spec: { containers: [] } } },
  status: { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 },
});

test('a card whose URL leads nowhere is an error, and an agent without the protocol label gets a hint', async (t) => {
  const [fine] = items['agentruntimes'] as readonly AgentRuntime[];
  const unreachable = condition('Reachable', 'False', 'LocalAddress', 'It leads each caller to itself.');
  const card = {
    metadata: { namespace: 'team1', name: 'card' },
    spec: fine?.spec,
    status: { conditions: [unreachable] },
  };
  const objects = { ...items, deployments: [deployment({})], agentcards: [] as object[] };
  const run = await serving(t, objects);
  const ofCard = async () =>
    (JSON.parse((await run('status', 'fine', '-o', 'json')).out).agents[0] as AgentState).troubles
      .filter(({ type, message }) => type === 'Reachable' || message.includes('AgentCard'))
      .map(({ severity, message }) => `${severity} ${message}`);
  const hint = /^Hint: .*kubectl label -n team1 deployment\/fine protocol.rossoctl.io\/a2a=$/m;
  assert.match((await run('status', 'fine')).out, hint);
  assert.deepEqual(await ofCard(), []);
  objects.deployments = [deployment({ 'protocol.rossoctl.io/a2a': '' })];
  assert.doesNotMatch((await run('status', 'fine')).out, hint);
  assert.deepEqual(await ofCard(), []);
  objects.agentcards = [card];
  assert.deepEqual(await ofCard(), ['error It leads each caller to itself.']);
});
