/** The fleet's views and their HTTP, on plain objects. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { AgentCard } from '../../../runtime/api/agent-card.ts';
import type {
  AgentAnswer,
  AgentsAnswer,
  ChecksAnswer,
  RefusalsAnswer,
  RequestAnswer,
} from '../../../runtime/api/fleet.ts';
import { NotSynced } from '../../../runtime/engine/errors.ts';
import { createCpuThrottle } from '../../../runtime/fleet/cpu-throttle.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { condition } from '../diagnosis/objects.ts';
import { activity, allowed, refusal, refused, traceId } from './activity.ts';
import { plainFleet } from './plain-fleet.ts';

test('the fleet has the troubled first, each with the remedy of the reference, and says which pods are silent', async () => {
  const plain = plainFleet(fakeClock());
  assert.equal((await plain.json<AgentsAnswer>('agents', 'team1')).sentence, 'No agents or tools yet');
  const weather = plain.agent('team1', 'weather', { pods: 3 });
  plain.agent('team2', 'broken', { conditions: [condition('Ready', 'False', 'TargetUnsupported', 'No such kind.')] });
  weather.report(activity({ calls: [allowed('a', 3)] }), 0);
  weather.report(activity({ calls: [refused('a', 1)] }), 1);
  plain.disconnected.add(weather.pods[1]?.metadata.uid ?? '');
  const { sentence, agents } = await plain.json<AgentsAnswer>('agents');
  assert.equal(sentence, '2 agents and tools, 1 needs you');
  assert.match(agents[0]?.troubles[0]?.remedy ?? '', /^The kind cannot be enrolled/);
  assert.deepEqual(agents[1], {
    namespace: 'team1',
    name: 'weather',
    type: 'agent',
    state: 'ok',
    trust: 'no-card',
    calls: 4,
    refused: 1,
    pods: { total: 3, inForce: 3, silent: 2 },
    troubles: [],
  });
});

test('what the operator cannot read is a gap, not an empty list', async () => {
  const unsynced = () => {
    throw new NotSynced('agentruntimes', 'forbidden');
  };
  const plain = plainFleet(fakeClock(), {
    sources: { watched: ['a', 'b'], reader: { get: unsynced, list: unsynced } },
  });
  assert.match(
    (await plain.json<AgentsAnswer>('agents')).gaps.join(),
    /cannot read agentruntimes in namespace a and 1 more/,
  );
});

const verified = (status: 'True' | 'False', reason: string) => condition('Verified', status, reason, 'The message.');
const trusts: readonly (readonly [AgentCard['status'], RegExp])[] = [
  [
    { conditions: [verified('True', 'SignatureVerified')], signatureSpiffeId: 'spiffe://a/b' },
    /^verified Verified: its card is signed by spiffe:\/\/a\/b\. $/,
  ],
  [
    { conditions: [verified('False', 'PayloadMismatch')] },
    /^not-verified Not verified: The message\. .*Sign exactly the card that the agent serves\.$/,
  ],
  [
    { conditions: [verified('False', 'NotFetched'), condition('Synced', 'False', 'NotJSON', 'HTML.')] },
    /: HTML\. The response is not JSON/,
  ],
  [{}, /^not-verified .*not been checked yet/],
];

test('trust is one sentence with its remedy, and a status counts only where the install verifies', async () => {
  for (const [card, says] of trusts) {
    const [checking, lax] = [plainFleet(fakeClock()), plainFleet(fakeClock(), { sources: { verifiesCards: false } })];
    for (const plain of [checking, lax]) plain.agent('team1', 'weather', { card });
    const { state, sentence, remedy = '' } = (await checking.json<AgentAnswer>('agents/team1/weather')).trust;
    assert.match(`${state} ${sentence} ${remedy}`, says);
    assert.equal((await lax.json<AgentAnswer>('agents/team1/weather')).trust.state, 'unchecked');
  }
});

test('a neighbour is linked by its identity or its Service, in one row whatever its spelling, but only for who sees it', async () => {
  const plain = plainFleet(fakeClock());
  const callers = ['spiffe://cluster.local/ns/team2/sa/planner', 'team1/tool', 'web-ui'];
  const hosts = ['tool', 'planner.team2', 'planner.team2.svc.cluster.local', 'planner.team2.example.com', 'planner'];
  const calls = [...callers.map((peer) => allowed(peer, 1)), ...hosts.map((host) => allowed(host, 1, 'outbound'))];
  plain.agent('team2', 'planner');
  plain.agent('team1', 'tool');
  plain.agent('team1', 'weather').report(activity({ calls }));
  const links = async (token: string) => {
    const answer = await plain.json<AgentAnswer>('agents/team1/weather', token);
    return [...answer.callers, ...answer.callees].map(({ agent }) => agent?.name ?? '-').join(' ');
  };
  assert.equal(await links('all'), 'planner tool - planner tool - -');
  assert.equal(await links('team1'), '- tool - tool - - - -');
});

test('refusals are grouped by reason and target, the most frequent first, with ids only for who may see them', async () => {
  const plain = plainFleet(fakeClock());
  const denied = { direction: 'outbound', reason: 'denied' } as const;
  plain.agent('team1', 'weather').report(
    activity({
      calls: [
        refused('rare', 1),
        refused('often', 4),
        refused('billing', 9, denied),
        refused('', 2, { reason: 'internal_error' }),
      ],
      refusals: [refusal('newest-id'), refusal('older-id'), refusal('denied-id', { ...denied, target: 'billing' })],
    }),
  );
  const groups = async (token: string) =>
    (await plain.json<RefusalsAnswer>('refusals', token)).refusals.map(
      ({ count, reason, target, callers, newest, remedy = '' }) =>
        `${count} ${reason} ${callers.join()}>${target} ${newest?.requestId} ${remedy.slice(0, 9)}`,
    );
  assert.deepEqual(await groups('all'), [
    '9 denied team1/weather>billing denied-id A [route]',
    '5 audience often,rare>team1/weather newest-id Get a tok',
    '2 internal_error >team1/weather undefined This is a',
  ]);
  assert.doesNotMatch((await groups('counts')).join(), /-id/);
});

test('a request is found by eight characters of its id, and only a real trace id makes a link', async () => {
  const plain = plainFleet(fakeClock());
  const refusals = [refusal('req:0001-a', { traceId: '../elsewhere' }), refusal('req:0002-b', { path: '/req:0001' })];
  plain.agent('team1', 'weather').report(activity({ refusals }));
  const [first, second] = [
    await plain.json<RequestAnswer>('requests/req%3A0001'),
    await plain.json<RequestAnswer>('requests/req:0002'),
  ];
  assert.deepEqual([first.hops.map(({ line }) => line.requestId), first.traceUrl], [['req:0001-a'], undefined]);
  assert.equal(second.traceUrl, `https://traces.example/${traceId}`);
});

test('a report that comes after its pod or its AgentRuntime has gone is not kept', () => {
  const { agent, cache, sources } = plainFleet(fakeClock());
  const [first, second] = [agent('team1', 'first'), agent('team1', 'second')];
  for (const { report } of [first, second]) report(activity());
  for (const object of [first.runtime, ...first.pods, ...second.pods]) cache.remove(object);
  for (const { report } of [first, second]) report(activity());
  assert.deepEqual([sources.sums.agents(() => true).map(({ key }) => key.name), sources.sums.pods()], [['second'], []]);
});

test('wrong requests are refused with a sentence, and a stranger learns nothing of the routes', async () => {
  const plain = plainFleet(fakeClock(), { sources: { watched: ['team1'] } });
  const statuses = {
    'requests/short': 400,
    'agents?namespace=No%20such': 400,
    'agents?namespace=team2': 404,
    'agents/team1/none': 404,
    'agents/team1/../x': 404,
    other: 404,
  };
  for (const [route, status] of Object.entries(statuses)) {
    assert.deepEqual([(await plain.get(route)).status, (await plain.get(route, 'none')).status], [status, 401], route);
    assert.match((await plain.json<{ message: string }>(route)).message, /\.$/);
  }
});

test('the ETag changes with the view and not with the time, and gzip goes only to who takes it', async () => {
  const clock = fakeClock();
  const plain = plainFleet(clock);
  const first = await plain.get('agents', 'all', { 'accept-encoding': 'gzip;q=0, br' });
  const zipped = await plain.get('agents', 'all', { 'accept-encoding': 'br, gzip;q=0.5' });
  assert.deepEqual(gunzipSync(zipped.body ?? ''), first.body);
  const again = () => plain.get('agents', 'all', { 'if-none-match': String(first.headers['etag']) });
  await clock.advance(2_000);
  assert.equal((await again()).status, 304);
  plain.agent('team1', 'weather');
  assert.equal((await again()).status, 304);
  await clock.advance(2_000);
  assert.equal((await again()).status, 200);
});

test('checks are made once for all who wait, and a team with too many requests under way holds up no other', async () => {
  const round = Promise.withResolvers<readonly { readonly namespace?: string }[]>();
  let rounds = 0;
  const checks = () => {
    rounds += 1;
    return round.promise;
  };
  const plain = plainFleet(fakeClock(), { checks });
  const waiting = Array.from({ length: 16 }, () => plain.json<ChecksAnswer>('checks', 'team1'));
  const all = plain.json<ChecksAnswer>('checks');
  assert.deepEqual([(await plain.get('agents', 'team1')).status, (await plain.get('agents')).status], [429, 200]);
  round.resolve([{}, { namespace: 'team1' }, { namespace: 'team2' }]);
  assert.deepEqual([(await Promise.all(waiting))[0]?.checks.length, (await all).checks.length, rounds], [2, 3, 1]);
  assert.equal((await plain.get('agents', 'team1')).status, 200);
});

test('a missing right of the operator is named, and any other failure is not passed on to the client', async () => {
  const failing = (cause: Error) =>
    plainFleet(fakeClock(), { access: () => Promise.reject(cause) }).json<{ message: string }>('agents');
  assert.match((await failing(Object.assign(new Error('no'), { status: 403 }))).message, /Apply the roles/);
  assert.doesNotMatch((await failing(new Error('10.0.0.1'))).message, /10\.0/);
});

test('after a view the operator rests three times as long as it has worked', async () => {
  const clock = fakeClock();
  const throttle = createCpuThrottle(clock);
  const begun: number[] = [];
  const work = () => {
    begun.push(clock.monotonicMs());
    clock.stall(10);
    return Promise.resolve();
  };
  const both = Promise.all([throttle.run(work), throttle.run(work)]);
  await clock.advance(100);
  await both;
  assert.deepEqual(begun, [0, 40]);
});
