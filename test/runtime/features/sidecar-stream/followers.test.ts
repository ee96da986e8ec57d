/** How documents go out to many pods and what is made of their words, with streams that are lists and a clock that the test advances. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { type TopicBodies, versionOf } from '../../../../runtime/api/sidecar-stream.ts';
import { createDebouncer } from '../../../../runtime/features/sidecar-stream/debounce.ts';
import { createFanOut } from '../../../../runtime/features/sidecar-stream/fan-out.ts';
import { createFollowers } from '../../../../runtime/features/sidecar-stream/followers.ts';
import { createLedger } from '../../../../runtime/workload/sidecars/ledger.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { runtimeFor, workload } from '../../../support/workload-objects.ts';

const runtime = runtimeFor(workload('Deployment', 'team1', 'weather'));
const first = { ISSUER: 'first' };
const has = { quarantine: versionOf(null), settings: versionOf(first) };

function holder() {
  const clock = fakeClock();
  const ledger = createLedger(clock);
  const world = {
    isLeading: true,
    settings: first as TopicBodies['settings'],
    quarantine: null as TopicBodies['quarantine'],
  };
  const documentOf = (body: TopicBodies[keyof TopicBodies]) => ({ body, version: versionOf(body) });
  const documentsNow = () => ({ quarantine: documentOf(world.quarantine), settings: documentOf(world.settings) });
  let documents = documentsNow();
  const propagated: number[] = [];
  const followers = createFollowers({
    ledger,
    clock,
    fanOut: createFanOut({ ledger, clock, isLeading: () => world.isLeading }),
    observe: () => ({ runtime, documents }),
    onPropagated: (_, seconds) => propagated.push(seconds),
  });

  function connect(uid: string, hello: object = {}) {
    const begin = followers.accept(
      { namespace: 'team1', name: uid, uid },
      { release: '1.0.0', level: 1, has, ...hello },
    );
    assert.ok(typeof begin === 'function');
    const got: { readonly topic: string; readonly version: string; readonly body: unknown }[] = [];
    const pod = { got, isEnded: false };
    const { message, closed } = begin({
      send: (line) => got.push(JSON.parse(Buffer.from(line).toString())),
      end: () => {
        pod.isEnded = true;
        queueMicrotask(closed);
      },
    });
    const answer = (more: object = {}) => message({ ...got.at(-1), has: has.settings, outcome: 'in-force', ...more });
    return Object.assign(pod, { message, answer });
  }

  return {
    clock,
    ledger,
    followers,
    connect,
    propagated,
    fleet: (count: number) => Array.from({ length: count }, (_, at) => connect(`pod-${at}`)),
    change: async (changed: Partial<typeof world>) => {
      Object.assign(world, changed);
      documents = documentsNow();
      for (const follower of followers.in()) followers.refresh(follower, clock.monotonicMs());
      await clock.advance(0);
    },
  };
}

const told = (pods: readonly { readonly got: readonly { readonly topic: string }[] }[], topic = 'settings') =>
  pods.filter(({ got }) => got.some((document) => document.topic === topic)).length;

test('what changes while a document is unanswered is sent after the answer: the newest, not each', async () => {
  const { connect, change, clock, propagated } = holder();
  const pod = connect('one');
  for (const ISSUER of ['second', 'third', 'fourth']) await change({ settings: { ISSUER } });
  pod.answer({ version: '0123456789abcdef' });
  await clock.advance(100);
  assert.equal(pod.got.length, 1);
  pod.answer();
  await clock.advance(400);
  pod.answer();
  assert.deepEqual(
    pod.got.map(({ body }) => body),
    [{ ISSUER: 'second' }, { ISSUER: 'fourth' }],
  );
  assert.deepEqual(propagated, [0.5]);
});

test('256 settings are unanswered at a time, and a quarantine does not wait for a place', async () => {
  const { fleet, change, clock } = holder();
  const pods = fleet(300);
  await change({ settings: { ISSUER: 'second' } });
  assert.equal(told(pods), 256);
  for (const pod of pods.slice(0, 10)) pod.answer();
  await clock.advance(0);
  assert.equal(told(pods), 266);
  await change({ quarantine: { reason: 'leaks data' } });
  assert.deepEqual([told(pods, 'quarantine'), told(pods)], [300, 266]);
});

test('a pod that does not answer holds its place for a second, and its stream for fifteen', async () => {
  const { fleet, change, clock, ledger } = holder();
  const pods = fleet(300);
  await change({ settings: { ISSUER: 'second' } });
  await clock.advance(1_000);
  assert.equal(told(pods), 300);
  pods[1]?.answer({ outcome: 'waiting', fault: { sentence: 'no keys yet' } });
  await clock.advance(14_000);
  assert.deepEqual([pods[0]?.isEnded, pods[1]?.isEnded, pods[299]?.isEnded], [true, false, false]);
  assert.deepEqual([ledger.of('pod-0')?.isConnected, ledger.of('pod-0')?.topics.settings?.state], [false, 'behind']);
});

test('large documents take more places, and one that no pod would read is reported instead of sent', async () => {
  const { fleet, change, ledger } = holder();
  const pods = fleet(40);
  await change({ settings: { ROUTES: 'x'.repeat(1_100_000) } });
  assert.equal(told(pods), 0);
  assert.match(ledger.of('pod-0')?.topics.settings?.fault?.sentence ?? '', /at most 1048576 can be sent/);
  await change({ settings: { ROUTES: 'x'.repeat(500_000) } });
  assert.equal(told(pods), 32);
});

test('nothing is sent without the Lease', async () => {
  const { fleet, change } = holder();
  const pods = fleet(1);
  await change({ isLeading: false, settings: { ISSUER: 'second' } });
  assert.equal(told(pods), 0);
});

test('a second stream of a pod ends the first, whose end and late words then count for nothing', async () => {
  const { connect, change, clock, ledger } = holder();
  const old = connect('one');
  await change({ settings: { ISSUER: 'second' } });
  const young = connect('one');
  await clock.advance(0);
  old.answer();
  assert.deepEqual([old.isEnded, young.got.length], [true, 1]);
  assert.deepEqual([ledger.of('one')?.isConnected, ledger.of('one')?.topics.settings?.state], [true, 'behind']);
});

test('a pod gets only the topics that it named; unknown topics, members and reports are passed over', async () => {
  const { connect, change, ledger } = holder();
  const pod = connect('one', { has: { settings: has.settings, access: 1 }, later: true });
  await change({ quarantine: { reason: 'leaks data' } });
  const before = ledger.of('one');
  const answer = { version: has.quarantine, has: has.quarantine, outcome: 'in-force' };
  const ignored = [
    { topic: 'settings', report: { decisions: 3 } },
    { ...answer, topic: 'access' },
    { ...answer, topic: '__proto__' },
    { ...answer, topic: 'quarantine' },
    { ...answer, topic: 'settings', outcome: 'later' },
    { ...answer, topic: 'settings', version: '\u001b[2J' },
    null,
    7,
    'text',
    [],
  ];
  ignored.forEach(pod.message);
  assert.deepEqual([pod.got, pod.isEnded, ledger.of('one')], [[], false, before]);
  assert.deepEqual(Object.keys(before?.topics ?? {}), ['settings']);
});

test('a pod’s words are cleaned and cut before anybody sees them', async () => {
  const { connect, change, ledger } = holder();
  const pod = connect('one', { release: `1.0\n${'0'.repeat(100)}` });
  await change({ settings: { ISSUER: 'second' } });
  pod.answer({ outcome: 'refused', fault: { setting: 'no\nvariable', sentence: `\u001b[2Jbad\n${'x'.repeat(400)}` } });
  const { release = '', topics } = ledger.of('one') ?? {};
  assert.deepEqual(topics?.settings?.fault, { setting: undefined, sentence: `bad ${'x'.repeat(295)}…` });
  assert.match(release, /^1\.0 0{59}…$/);
});

for (const hello of [{ level: 0 }, { level: '1' }, { release: 1 }, { has: null }, { has: { settings: 'new' } }]) {
  test(`a hello with ${JSON.stringify(hello)} is refused`, () => {
    const pod = { namespace: 'team1', name: 'one', uid: 'one' };
    const answer = holder().followers.accept(pod, { release: '1.0.0', level: 1, has, ...hello });
    assert.equal(typeof answer === 'function' ? 'accepted' : answer.cause, 'hello');
  });
}

test('marks are worked off after 50 ms of quiet and within 200 ms, and `done` comes only after the last', async () => {
  const clock = fakeClock();
  const seen: string[] = [];
  const debouncer = createDebouncer<string>({
    clock,
    refresh: (name, sinceMs) => seen.push(`${name} of ${sinceMs} at ${clock.monotonicMs()}`),
    done: () => seen.push('done'),
  });
  debouncer.mark(['a']);
  await clock.advance(100);
  for (let count = 0; count < 5; count += 1) {
    debouncer.mark(['b']);
    await clock.advance(40);
  }
  assert.deepEqual(seen.splice(0), ['a of 0 at 50', 'done', 'b of 100 at 300', 'done']);
  debouncer.mark(Array.from({ length: 600 }, (_, at) => `pod-${at}`));
  await clock.advance(50);
  assert.deepEqual([seen.length, seen.indexOf('done')], [601, 600]);
});
