/** When sidecars are polled and which keys are enqueued, on a fake clock. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../../../runtime/api/kubernetes.ts';
import type { Reader } from '../../../../../runtime/engine/types.ts';
import { createSidecars } from '../../../../../runtime/features/agent-runtime/sidecar-health/poller.ts';
import { type FailedCheck, readReport } from '../../../../../runtime/features/agent-runtime/sidecar-health/report.ts';
import { createPoller } from '../../../../../runtime/polling/poller.ts';
import type { FetchResult } from '../../../../../runtime/polling/types.ts';
import { keepPod } from '../../../../../runtime/workload/keep-pod.ts';
import { createLedger } from '../../../../../runtime/workload/sidecars/ledger.ts';
import { fakeClock } from '../../../../support/fake-clock.ts';

const key = { namespace: 'team1', name: 'weather' };
const noKeys: FailedCheck = { check: 'issuer-keys', says: 'no token can be checked: x', isBlocking: false };
const document = (failedChecks: readonly FailedCheck[]): FetchResult => ({
  kind: 'document',
  body: Buffer.from(JSON.stringify({ failedChecks })),
  path: '/readyz',
});

function bed(answer: () => FetchResult) {
  const clock = fakeClock();
  const asked: string[] = [];
  const woken: string[] = [];
  const poller = createPoller({
    time: clock,
    ask: ({ host }) => {
      asked.push(`${host} ${clock.monotonicMs() / 1000}`);
      return Promise.resolve(answer());
    },
  });
  const ledger = createLedger(clock);
  const sidecars = createSidecars(poller, () => clock.now(), ledger);
  const stop = sidecars.source.start(({ name }) => woken.push(name), undefined as unknown as Reader);
  return { clock, ledger, poller, sidecars, stop, asked: () => asked.splice(0), woken: () => woken.splice(0) };
}

/** Returns a pod as it is cached. */
function pod(createdAt: Date, { ready = true, port = 15_125, podIP = '10.0.0.1' } = {}): Pod {
  const ports = [
    { name: 'rossoctl-in', containerPort: 15_124 },
    { name: 'rossoctl-health', containerPort: port },
  ];
  return keepPod({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'team1', name: 'weather-1', uid: 'u1', creationTimestamp: createdAt.toISOString() },
    spec: {
      initContainers: [{ name: 'envoy-proxy', restartPolicy: 'Always', ports }],
      containers: [{ name: 'agent' }],
    },
    status: { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] },
  });
}

test('a new pod is polled after its startup delay, again while it is degraded, then every five minutes', async () => {
  let failedChecks: readonly FailedCheck[] = [noKeys];
  const { clock, sidecars, asked, woken } = bed(() => document(failedChecks));
  const mine = pod(clock.now());
  assert.deepEqual(sidecars.of(mine, key), { kind: 'new' });
  await clock.advance(14_000);
  assert.deepEqual(asked(), []);
  await clock.advance(1_000);
  assert.deepEqual(asked(), ['10.0.0.1:15125 15']);
  assert.deepEqual(woken(), ['weather']);
  assert.deepEqual(sidecars.of(mine, key), { kind: 'reported', failedChecks: [noKeys] });

  failedChecks = [];
  await clock.advance(34_000);
  assert.equal(asked().length, 1);
  assert.deepEqual(woken(), ['weather']);
  assert.deepEqual(sidecars.of(mine, key), { kind: 'reported', failedChecks: [] });

  await clock.advance(3_600_000);
  const count = asked().length;
  assert.ok(count >= 10 && count <= 14, `${count} times in an hour`);
  assert.deepEqual(woken(), [], 'the same answer wakes nobody');
});

test('a pod that becomes unready is polled at once', async () => {
  const { clock, sidecars, asked } = bed(() => document([]));
  sidecars.of(pod(clock.now()), key);
  await clock.advance(16_000);
  sidecars.of(pod(clock.now()), key);
  assert.equal(asked().length, 1);
  sidecars.of(pod(clock.now(), { ready: false }), key);
  await clock.advance(1);
  assert.equal(asked().length, 1);
});

test('a new leader spreads the polls of existing pods over five minutes, and stops polling a finished pod', async () => {
  const { clock, sidecars, asked } = bed(() => document([]));
  const old = pod(new Date(clock.now().getTime() - 3_600_000));
  sidecars.of(old, key);
  await clock.advance(300_000);
  assert.ok(asked().length >= 1);
  sidecars.forget('u1');
  await clock.advance(3_600_000);
  assert.deepEqual(asked(), []);
});

test('an unreachable sidecar is silent, with the cause; its last report stays valid for 90 seconds after the first failure', async () => {
  const failed: FetchResult = { kind: 'failed', reason: 'Timeout', message: 'it does not answer' };
  let answer: FetchResult = failed;
  const { clock, sidecars } = bed(() => answer);
  const mine = pod(clock.now());
  sidecars.of(mine, key);
  await clock.advance(20_000);
  assert.deepEqual(sidecars.of(mine, key), { kind: 'silent', why: 'it does not answer' });
  answer = document([]);
  await clock.advance(120_000);
  sidecars.of(mine, key);
  answer = failed;
  await clock.advance(330_000);
  assert.deepEqual(sidecars.of(mine, key), { kind: 'reported', failedChecks: [] });
  await clock.advance(91_000);
  assert.deepEqual(sidecars.of(mine, key), { kind: 'silent', why: 'it does not answer' });
});

test('a pod without a sidecar, or without an address yet, is not polled', async () => {
  const { clock, sidecars, asked } = bed(() => document([]));
  const bare = pod(clock.now());
  sidecars.of({ ...bare, spec: { containers: [{ name: 'agent' }] } }, key);
  sidecars.of(pod(clock.now(), { podIP: '' }), key);
  await clock.advance(600_000);
  assert.deepEqual(asked(), []);
});

test('with very many pods each is polled less often', (t) => {
  const { clock, poller, sidecars } = bed(() => document([]));
  const keep = t.mock.method(poller, 'keep', () => {});
  const mine = pod(clock.now());
  for (let i = 0; i < 3_100; i += 1) sidecars.of({ ...mine, metadata: { ...mine.metadata, uid: `u${i}` } }, key);
  const periods = keep.mock.calls.map((call) => call.arguments[2]?.periodMs);
  assert.deepEqual([periods[1_500], periods[1_501], periods[3_099]], [300_000, 600_000, 900_000]);
});

test('a report from before the pod became ready is marked as such, and the pod is polled again at once', async () => {
  const { clock, sidecars } = bed(() => document([]));
  const created = clock.now();
  sidecars.of(pod(created, { ready: false }), key);
  await clock.advance(20_000);
  assert.deepEqual(sidecars.of(pod(created), key), { kind: 'reported', failedChecks: [], predatesReady: true });
  await clock.advance(1);
  assert.deepEqual(sidecars.of(pod(created), key), { kind: 'reported', failedChecks: [] });
});

test('a sidecar reads the next secret only if its last report says so, and the question starts no poll', async () => {
  let said: object = { readsNextSecret: true };
  const { clock, sidecars, asked } = bed(() => {
    const report = readReport(Buffer.from(JSON.stringify({ checks: [], ...said })));
    return { kind: 'document', body: Buffer.from(JSON.stringify(report)), path: '/readyz' };
  });
  assert.equal(sidecars.readsNextSecret('u1'), false);
  await clock.advance(600_000);
  assert.deepEqual(asked(), []);
  sidecars.of(pod(clock.now()), key);
  await clock.advance(16_000);
  assert.equal(sidecars.readsNextSecret('u1'), true);
  said = {};
  await clock.advance(600_000);
  assert.equal(sidecars.readsNextSecret('u1'), false);
});

function streaming(answer: () => FetchResult) {
  const made = bed(answer);
  const { ledger, sidecars, clock } = made;
  const hello = { release: 'r', level: 2, has: {} };
  ledger.connect({ ...key, uid: 'u1' }, hello, key, { quarantine: undefined, settings: undefined });
  const mine = pod(clock.now());
  return { ...made, health: () => sidecars.of(mine, key) };
}

test('what a pod says on its stream counts at once, and a trouble there causes no further polls', async () => {
  const { clock, ledger, health, asked } = streaming(() => document([noKeys]));
  ledger.noteHealth('u1', [noKeys]);
  assert.deepEqual(health(), { kind: 'reported', failedChecks: [noKeys], unpolled: 'new' });
  await clock.advance(15_000);
  health();
  await clock.advance(200_000);
  assert.equal(asked().length, 1);
  ledger.noteHealth('u1', []);
  assert.deepEqual(health(), { kind: 'reported', failedChecks: [] });
});

test('after the stream is lost its last word holds until the next poll, which comes soon', async () => {
  const { clock, ledger, health } = streaming(() => document([]));
  health();
  await clock.advance(20_000);
  ledger.noteHealth('u1', [noKeys]);
  ledger.disconnect('u1');
  assert.deepEqual(health(), { kind: 'reported', failedChecks: [noKeys] });
  await clock.advance(34_000);
  assert.deepEqual(health(), { kind: 'reported', failedChecks: [] });
});

test('a pod that cannot be polled is known for as long as its stream is open', async () => {
  const { clock, ledger, health } = streaming(() => ({ kind: 'failed', reason: 'Timeout', message: 'blocked' }));
  ledger.noteHealth('u1', [noKeys]);
  health();
  await clock.advance(3_600_000);
  assert.deepEqual(health(), { kind: 'reported', failedChecks: [noKeys], unpolled: 'silent' });
  ledger.disconnect('u1');
  assert.deepEqual(health(), { kind: 'silent', why: 'blocked' });
});
