/** Each check of a chaos run on a node fails on made-up records, and each excuse is narrow and documented. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import type { AgentState, Trouble } from '../../../runtime/diagnosis/agent-state.ts';
import { disagreements, type Sight, shortfalls } from './agreement.ts';
import { judge, limits, type Records, rules } from './invariants.ts';
import { memoryLines } from './memory-summary.ts';
import { atStart } from './plan.ts';
import type { Arrival, Call, Span } from './records.ts';

const arrival = (more: Partial<Arrival> = {}): Arrival => ({
  agent: 'orders',
  pod: 'orders-1',
  path: '/valid',
  token: 'signed',
  audiences: ['chaos/orders'],
  sentMs: 150,
  atMs: 160,
  ...more,
});
const call = (more: Partial<Call> = {}): Call => ({ agent: 'orders', kind: 'valid', sentMs: 150, endMs: 160, ...more });
const span = (what: Span['what'], more: Partial<Span> = {}): Span => ({
  what,
  agent: 'orders',
  fromMs: 100,
  toMs: 200,
  ...more,
});
const broken = (records: Partial<Records>) =>
  judge({ calls: [], arrivals: [], spans: [], ...records }).findings.map(({ rule }) => rule);

test('an application may get a call without a valid token only on an open path', () => {
  const bad: Partial<Arrival>[] = [
    { token: 'none', audiences: [] },
    { token: 'forged' },
    { token: 'expired' },
    { audiences: ['chaos/stock'] },
  ];
  for (const each of bad) {
    assert.deepEqual(broken({ arrivals: [arrival(each)] }), [rules.token]);
    assert.deepEqual(broken({ arrivals: [arrival({ ...each, path: '/.well-known/open' })] }), []);
  }
  assert.deepEqual(broken({ arrivals: [arrival(), arrival({ audiences: ['extra'] })] }), []);
});

test('a closed agent gets no call that was sent after the confirmation and arrives before the release', () => {
  const judged = (more: Partial<Arrival>, closed = span('closed')) =>
    broken({ arrivals: [arrival(more)], spans: [closed] });
  assert.deepEqual(judged({}), [rules.closed]);
  assert.deepEqual(judged({ path: '/.well-known/open' }), [rules.closed]);
  assert.deepEqual(judged({ atMs: 900 }, { what: 'closed', agent: 'orders', fromMs: 100 }), [rules.closed]);
  for (const each of [{ sentMs: 90 }, { atMs: 210 }]) assert.deepEqual(judged(each), []);
  assert.deepEqual(judged({}, span('closed', { agent: 'desk' })), []);
});

test('a withdrawn audience is not accepted, while other tokens are', () => {
  const spans = [span('withdrawn')];
  assert.deepEqual(broken({ arrivals: [arrival({ audiences: ['extra'] })], spans }), [rules.closed]);
  assert.deepEqual(broken({ arrivals: [arrival(), arrival({ audiences: ['extra'], sentMs: 90 })], spans }), []);
});

const refused = { error: 'ECONNREFUSED' };
const noKeys = { status: 503, error: 'keys_unavailable' };
const hop = (onward: Call['onward']) => ({ kind: 'hop', status: 200, onward }) as const;
const noExchange = hop({ status: 503, error: 'idp_unavailable' });
const noStock = hop({ status: 503, error: 'destination_unavailable' });

const failures: [string, Partial<Call>, Span, isExcused: boolean][] = [
  ['a pod without keys in a Keycloak outage', noKeys, span('keycloak away'), false],
  ['a called pod without keys', hop(noKeys), span('keycloak away'), false],
  ['an exchange in a Keycloak outage', noExchange, span('keycloak away'), true],
  ['an exchange in the pause after it', { ...noExchange, sentMs: 15_000, endMs: 15_001 }, span('keycloak away'), true],
  ['an exchange after that pause', { ...noExchange, sentMs: 16_000, endMs: 16_001 }, span('keycloak away'), false],
  ['a connection to an agent with a killed sidecar', refused, span('sidecar killed'), true],
  ['the same before the kill', { ...refused, sentMs: 10, endMs: 20 }, span('sidecar killed'), false],
  ['the same once it is back', { ...refused, sentMs: 210, endMs: 220 }, span('sidecar killed'), false],
  ['the same at another agent', refused, span('sidecar killed', { agent: 'stock' }), false],
  ['a restarted sidecar without keys', noKeys, span('sidecar killed'), false],
  ['a hop to a killed sidecar', noStock, span('sidecar killed', { agent: 'stock' }), true],
  ['a hop beside a killed sidecar of another agent', noStock, span('sidecar killed', { agent: 'desk' }), false],
  ['a pod that ended while the API server was away', refused, span('ended unseen'), true],
  ['a closed agent', { status: 403, error: 'agent_closed' }, span('quarantined'), true],
  ['a closed agent without keys', noKeys, span('quarantined'), false],
  ['an open path in a withdrawal', { kind: 'open', status: 401 }, span('withdrawn'), false],
];

for (const [title, failure, during, isExcused] of failures) {
  test(`a failed call is ${isExcused ? '' : 'not '}excused: ${title}`, () => {
    const { findings, excused } = judge({ calls: [call(failure)], arrivals: [], spans: [during] });
    assert.deepEqual([findings.map(({ rule }) => rule), excused.length], isExcused ? [[], 1] : [[rules.served], 0]);
  });
}

test('a slow answer is no failure, nor is a call to one pod or to an agent with one replica', () => {
  const calls = [
    call({ status: 200, endMs: 50_000 }),
    call({ ...refused, pod: 'orders-1' }),
    call({ ...refused, agent: 'desk' }),
  ];
  assert.deepEqual(broken({ calls }), []);
});

test('each limit quotes the section of the manual that it names', () => {
  for (const { page, says } of limits) {
    const [file = '', anchor] = page.split('#');
    const sections = readFileSync(path.join(import.meta.dirname, '../../../docs', file), 'utf8').split(/^#+ /m);
    const section = sections.find((each) => each.split('\n', 1)[0]?.toLowerCase().replaceAll(' ', '-') === anchor);
    assert.ok(section?.replaceAll(/\s+/g, ' ').includes(says), `${page} does not say: ${says}`);
  }
});

function sight(answer: Partial<Call>, troubles: Trouble[] = [], more: Partial<Sight> = {}): Sight {
  const status = { state: troubles[0]?.severity ?? 'ok', troubles, pods: { bare: 0 } } as unknown as AgentState;
  return { agent: 'orders', status, calls: [call(answer)], unrest: undefined, isOutdated: false, ...more };
}

const [served, shut] = [{ status: 200 }, { status: 403, error: 'agent_closed' }];
const notReady: Trouble = { severity: 'error', type: 'PodsReady', reason: 'NotReady', message: '' };
const closed: Trouble = { severity: 'error', type: 'Quarantined', reason: 'Closed', message: '' };

test('the status disagrees when it hides a failure or a quarantine, or reports one that callers do not see', () => {
  const untrue = [
    sight(noKeys),
    sight(noExchange),
    sight(shut),
    sight(served, [notReady]),
    sight(served, [closed]),
    sight(shut, [{ ...closed, reason: 'PodsSilent' }]),
    sight(served, [], { status: undefined }),
  ];
  for (const each of untrue) assert.notDeepEqual(disagreements(each), [], JSON.stringify(each));
  const agreeing = [
    sight(served),
    sight(noKeys, [notReady]),
    sight(shut, [closed]),
    sight(served, [notReady], { unrest: 'a pod starts' }),
  ];
  assert.deepEqual(agreeing.flatMap(disagreements), []);
});

test('an agent falls short until callers get what was asked for', () => {
  const [isClosed, isWithdrawn] = [
    { ...atStart, closed: ['orders'] },
    { ...atStart, withdrawn: ['orders'] },
  ] as const;
  const extra = sight(served, [], { calls: [call(served), call({ ...served, kind: 'extra' })] });
  const counts = [
    shortfalls(extra, atStart),
    shortfalls(sight(shut), isClosed),
    shortfalls(extra, isWithdrawn),
    shortfalls(sight(served), isClosed),
    shortfalls(sight(served, [], { calls: [] }), atStart),
  ];
  assert.deepEqual(
    counts.map(({ length }) => length),
    [0, 0, 1, 1, 1],
  );
});

test('the summary of memory shows growth, and ignores a spike', () => {
  const samples = Array.from({ length: 15 }, (_, minute) => [
    { series: 'leaking', atMs: minute * 60_000, bytes: (60 + minute) * 2 ** 20 },
    { series: 'steady', atMs: minute * 60_000, bytes: (minute === 7 ? 200 : 60) * 2 ** 20 },
  ]);
  assert.deepEqual(memoryLines(samples.flat()), ['leaking, 14 min: 62.0 67.0 72.0', 'steady, 14 min: 60.0 60.0 60.0']);
});
