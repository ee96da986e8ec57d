/**
 * Tests the ledger against simulated sidecars, whose messages are delayed, cross each other or are lost with their
 * stream.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import type { ApplyOutcome, TopicAnswer } from '../../../../runtime/api/sidecar-stream.ts';
import type { Reader } from '../../../../runtime/engine/types.ts';
import { createLedger, type Ledger } from '../../../../runtime/workload/sidecars/ledger.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import '../../../support/seed.ts';

const runtime = { namespace: 'team1', name: 'weather' };
const fault = { setting: 'JWKS_URL', sentence: 'refuses connections' };
const versions = (settings: string | undefined) => ({ quarantine: undefined, settings });
const outcomeOf = (outcome: ApplyOutcome['outcome']): ApplyOutcome =>
  outcome === 'in-force' ? { outcome } : { outcome, fault };

function connect(ledger: Ledger, uid: string, has: string, wanted: string | undefined): void {
  const hello = { release: '0.1.0', level: 1, has: { settings: has } };
  ledger.connect({ namespace: 'team1', name: uid, uid }, hello, runtime, versions(wanted));
}

/**
 * Builds a ledger with connected pods that have version `a`. `wakes` returns how often the AgentRuntime was woken since
 * the last call.
 */
function following(...uids: readonly string[]) {
  const clock = fakeClock();
  const ledger = createLedger(clock);
  for (const uid of uids) connect(ledger, uid, 'a', 'a');
  const woken: unknown[] = [];
  ledger.source().start((key) => woken.push(key), {} as Reader);
  return {
    clock,
    ledger,
    wakes: () => woken.splice(0).length,
    entry: (uid: string) => ledger.of(uid)?.topics.settings,
    send: (version: string) => {
      for (const uid of uids) ledger.want(uid, runtime, versions(version));
      for (const uid of uids) if (ledger.isDue(uid, 'settings')) ledger.sent(uid, 'settings');
    },
    answer: (uid: string, version: string, outcome: ApplyOutcome['outcome']) =>
      ledger.answer(uid, { topic: 'settings', version, has: 'a', ...outcomeOf(outcome) }),
  };
}

test('an ordinary change wakes the AgentRuntime once, with the last answer', () => {
  const { send, answer, wakes } = following('one', 'two', 'three');
  send('b');
  answer('two', 'b', 'in-force');
  answer('one', 'b', 'in-force');
  assert.equal(wakes(), 0);
  answer('three', 'b', 'in-force');
  assert.equal(wakes(), 1);
  send('b');
  assert.equal(wakes(), 0);
});

test('a fault and a lost stream wake it while others are awaited', () => {
  const { ledger, send, answer, wakes } = following('one', 'two', 'three');
  send('b');
  answer('one', 'b', 'waiting');
  assert.equal(wakes(), 1);
  answer('one', 'b', 'waiting');
  assert.equal(wakes(), 0);
  ledger.disconnect('two');
  assert.notEqual(wakes(), 0);
  answer('three', 'b', 'in-force');
  assert.equal(wakes(), 1);
});

test('a refused version is sent again only after another was wanted', () => {
  const { ledger, send, answer, entry } = following('one');
  send('b');
  answer('one', 'b', 'refused');
  ledger.want('one', runtime, versions(undefined));
  send('b');
  assert.deepEqual([entry('one')?.state, entry('one')?.fault], ['refused', fault]);
  send('a');
  assert.deepEqual([entry('one')?.state, entry('one')?.fault], ['in-force', undefined]);
  ledger.want('one', runtime, versions('b'));
  assert.equal(ledger.isDue('one', 'settings'), true);
});

test('a revert is sent to a pod that still tries the change', () => {
  const { ledger, send, answer } = following('one');
  send('b');
  answer('one', 'b', 'waiting');
  ledger.want('one', runtime, versions('a'));
  assert.equal(ledger.isDue('one', 'settings'), true);
});

test('a change that came into force late is taken back, though its successor was refused', () => {
  const { ledger, send, answer, entry } = following('one');
  send('b');
  answer('one', 'b', 'waiting');
  send('c');
  ledger.answer('one', { topic: 'settings', version: 'c', has: 'b', outcome: 'refused', fault });
  ledger.want('one', runtime, versions('a'));
  assert.deepEqual(
    [entry('one')?.inForce, entry('one')?.state, ledger.isDue('one', 'settings')],
    ['b', 'behind', true],
  );
});

test('a pod without a stream falls behind with the next change, since that moment', async () => {
  const { clock, ledger, send, entry } = following('one');
  ledger.disconnect('one');
  const lostMs = clock.now().getTime();
  await clock.advance(1_000);
  send('b');
  await clock.advance(1_000);
  send('b');
  assert.deepEqual([ledger.of('one')?.isConnected, ledger.of('one')?.sinceMs], [false, lostMs]);
  assert.deepEqual([entry('one')?.state, entry('one')?.sinceMs], ['behind', lostMs + 1_000]);
  assert.equal(ledger.of('one')?.topics.quarantine, undefined);
});

test('the port counts as open for a controller that starts before the first attempt, and not after a failed one', () => {
  const { clock, ledger } = following('one');
  assert.equal(createLedger(clock).openedMs(), undefined);
  assert.equal(ledger.openedMs(), clock.now().getTime());
  ledger.close();
  ledger.source().start(() => {}, {} as Reader);
  assert.deepEqual([ledger.openedMs(), ledger.list()], [undefined, []]);
});

/** Simulates one sidecar, its connection, and a leader that sends every document that is due. */
function simulation() {
  const ledger = createLedger(fakeClock());
  const pod: { has: string; trying?: string | undefined } = { has: 'a' };
  const down: string[] = [];
  const up: TopicAnswer[] = [];
  let wanted: string | undefined = 'a';
  const conclude = (version: string, outcome: ApplyOutcome['outcome']): void => {
    if (outcome === 'in-force') pod.has = version;
    pod.trying = outcome === 'waiting' ? version : undefined;
    if (ledger.of('one')?.isConnected) up.push({ topic: 'settings', version, has: pod.has, ...outcomeOf(outcome) });
  };
  const lose = (): void => {
    ledger.disconnect('one');
    down.length = up.length = 0;
  };
  const steps = {
    want: (version: string | undefined) => ledger.want('one', runtime, versions((wanted = version))),
    send: () => {
      if (wanted === undefined || !ledger.isDue('one', 'settings')) return;
      ledger.sent('one', 'settings');
      down.push(wanted);
    },
    receive: (outcome: ApplyOutcome['outcome']) => down.splice(0, 1).forEach((version) => conclude(version, outcome)),
    succeed: () => pod.trying !== undefined && conclude(pod.trying, 'in-force'),
    hear: () => up.splice(0, 1).forEach((answer) => ledger.answer('one', answer)),
    lose,
    connect: () => {
      lose();
      pod.trying = undefined;
      connect(ledger, 'one', pod.has, wanted);
    },
  };
  steps.connect();
  return { steps, pod, down, entry: () => ledger.of('one')?.topics.settings };
}

type Steps = ReturnType<typeof simulation>['steps'];

const step = (name: string, take: (steps: Steps) => unknown) => ({ take, [fc.toStringMethod]: () => name });
const anyStep = fc.constantFrom(
  ...['a', 'b', 'c', undefined].map((version) => step(`want ${version}`, ({ want }) => want(version))),
  ...(['in-force', 'waiting', 'refused'] as const).map((outcome) => step(outcome, ({ receive }) => receive(outcome))),
  ...(['send', 'send', 'send', 'hear', 'hear', 'succeed', 'succeed', 'lose', 'connect'] as const).map((name) =>
    step(name, (steps) => steps[name]()),
  ),
);

test('in any order of events it says in-force only of a pod that has the wanted version and will keep it', () => {
  const property = fc.property(fc.array(anyStep, { maxLength: 60, size: 'max' }), (order) => {
    const { steps, pod, down, entry } = simulation();
    for (const { take } of order) {
      take(steps);
      assert.ok(down.length <= 1, 'one document at a time');
      if (entry()?.state === 'in-force')
        assert.deepEqual([pod.has, pod.trying, down], [entry()?.wanted, undefined, []]);
    }
    steps.want('last');
    if (order.some((one) => fc.stringify(one) === 'lose')) steps.connect();
    for (let round = 0; round < 4; round += 1) {
      steps.send();
      steps.receive('in-force');
      steps.hear();
    }
    assert.deepEqual([pod.has, entry()?.state], ['last', 'in-force']);
  });
  fc.assert(property, { numRuns: 1_000 });
});
