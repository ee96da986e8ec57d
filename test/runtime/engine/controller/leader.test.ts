import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isObject, member } from '../../../../runtime/encoding/json.ts';
import { createClient } from '../../../../runtime/engine/client/client.ts';
import type { RequestSpec, Transport } from '../../../../runtime/engine/client/transport.ts';
import { createLeaderElection } from '../../../../runtime/engine/controller/leader.ts';
import { ApiUnreachable } from '../../../../runtime/engine/errors.ts';
import { createMetrics } from '../../../../runtime/process/metrics.ts';
import { memoryLog } from '../../../support/engine-bed.ts';
import { type FakeClock, fakeClock } from '../../../support/fake-clock.ts';
import { refused } from '../../../support/scripted-transport.ts';

/** One lease as an API server keeps it: created once, replaced only at its version. */
function leaseServer() {
  let stored: unknown;
  let version = 0;
  const writers: string[] = [];
  const request = (spec: RequestSpec): unknown => {
    if (spec.method === 'GET') {
      if (stored === undefined) throw refused(404);
      return stored;
    }
    const { body } = spec;
    const isStale = member(body, 'metadata', 'resourceVersion') !== member(stored, 'metadata', 'resourceVersion');
    if (!isObject(body) || (spec.method === 'POST' ? stored !== undefined : isStale)) throw refused(409);
    version += 1;
    const metadata = member(body, 'metadata');
    stored = { ...body, metadata: { ...(isObject(metadata) ? metadata : {}), resourceVersion: String(version) } };
    writers.push(String(member(stored, 'spec', 'holderIdentity')));
    return stored;
  };
  /** A write by somebody else that leaves the spec alone. */
  const annotate = (): void => void request({ method: 'PUT', path: '', body: stored });
  return { request, annotate, writers, spec: (name: string) => member(stored, 'spec', name) };
}

type Server = ReturnType<typeof leaseServer>;

interface Contender {
  readonly election: ReturnType<typeof createLeaderElection>;
  readonly events: string[];
  /** `down`: no answer, nothing written. `lossy`: written, but the answer is lost. */
  line: 'good' | 'down' | 'lossy';
}

function contender(server: Server, clock: FakeClock, identity: string, times = {}): Contender {
  const events: string[] = [];
  const transport: Transport = {
    request: (spec) => {
      const unanswered = (why: string) => Promise.reject(new ApiUnreachable('', new Error(why)));
      if (self.line === 'down') return unanswered('down');
      const answer = new Promise((resolve) => resolve(server.request(spec)));
      const lost = () => unanswered('lost');
      return self.line === 'lossy' ? answer.then(lost, lost) : answer;
    },
    stream: () => Promise.reject(new Error('no watches here')),
    proxied: () => Promise.reject(new Error('no proxy here')),
    dropConnections: () => {},
    close: () => Promise.resolve(),
  };
  const election = createLeaderElection({
    client: createClient(transport),
    clock,
    log: memoryLog(),
    metrics: createMetrics({ process: false }),
    lease: { namespace: 'n', name: 'l' },
    identity,
    ...times,
    random: () => 0,
    onHeld: () => void events.push('held'),
    onLost: (reason) => void events.push(`lost: ${reason}`),
  });
  const self: Contender = { election, events, line: 'good' };
  return self;
}

function pair() {
  const clock = fakeClock();
  const server = leaseServer();
  return { clock, server, a: contender(server, clock, 'a'), b: contender(server, clock, 'b') };
}

test('the first takes the lease and renews it every two seconds; the second waits', async () => {
  const { clock, server, a, b } = pair();
  a.election.start();
  await clock.advance(0);
  b.election.start();
  await clock.advance(60_000);
  assert.deepEqual([a.events, b.events], [['held'], []]);
  assert.equal(server.writers.filter((one) => one === 'a').length, 31);
  assert.equal(b.election.holder, 'a');
  a.election.assertHeld();
  assert.throws(() => b.election.assertHeld(), { code: 'LOST_LEASE' });
});

test('one that cannot renew stops at ten seconds, another begins no sooner than fifteen', async () => {
  const { clock, a, b } = pair();
  a.election.start();
  await clock.advance(0);
  b.election.start();
  await clock.advance(10_000);
  a.line = 'down';
  await clock.advance(9_999);
  assert.equal(a.election.isHeld, true);
  await clock.advance(1);
  assert.match(a.events[1] ?? '', /lost: it could not be renewed for 10000 ms: .*down/);
  assert.throws(() => a.election.assertHeld(), { code: 'LOST_LEASE' });
  await clock.advance(4_000);
  assert.deepEqual(b.events, []);
  await clock.advance(4_000);
  assert.deepEqual(b.events, ['held']);
  a.line = 'good';
  await clock.advance(60_000);
  assert.equal(a.events.length, 2, 'it leaves the lease to the other');
  await b.election.stop();
  await clock.advance(2_000);
  assert.equal(a.events[2], 'held');
});

test('one that has missed its deadline takes the lease again at once, but after a second miss lets the other have it', async () => {
  const { clock, a, b } = pair();
  a.election.start();
  await clock.advance(0);
  b.election.start();
  const miss = async () => {
    a.line = 'down';
    await clock.advance(10_000);
    a.line = 'good';
    await clock.advance(2_000);
  };
  await miss();
  assert.deepEqual([a.election.isHeld, a.events.length], [true, 3]);
  await miss();
  await clock.advance(60_000);
  assert.deepEqual([a.election.isHeld, a.events.length, b.events], [false, 4, ['held']]);
});

test("writes by others do not keep a dead leader's lease alive", async () => {
  const { clock, server, a, b } = pair();
  a.election.start();
  await clock.advance(0);
  a.line = 'down';
  b.election.start();
  for (let second = 0; second < 18; second += 1) {
    await clock.advance(1_000);
    server.annotate();
  }
  assert.deepEqual(b.events, ['held']);
});

test('with long times a leader outlasts a minute without the API server, and one with short times waits for it', async () => {
  const { clock, server, b } = pair();
  const a = contender(server, clock, 'a', { durationMs: 137_000, renewDeadlineMs: 107_000, retryMs: 26_000 });
  a.election.start();
  await clock.advance(25_000);
  b.election.start();
  a.line = 'down';
  await clock.advance(60_000);
  a.line = 'good';
  await clock.advance(200_000);
  assert.deepEqual([a.events, b.events], [['held'], []]);
});

test('after a stalled event loop no write passes, before any timer has fired', async () => {
  const { clock, a } = pair();
  a.election.start();
  await clock.advance(1_000);
  clock.stall(10_000);
  assert.equal(a.election.isHeld, false);
  assert.throws(() => a.election.assertHeld(), { code: 'LOST_LEASE' });
  assert.match(a.events[1] ?? '', /lost/);
});

test('a jump of the wall clock changes nothing, at the holder or at the one that waits', async () => {
  const { clock, a, b } = pair();
  a.election.start();
  await clock.advance(0);
  b.election.start();
  await clock.advance(5_000);
  for (const ms of [3_600_000, -7_200_000]) {
    clock.jump(ms);
    await clock.advance(20_000);
  }
  assert.deepEqual([a.events, b.events], [['held'], []]);
  a.election.assertHeld();
});

test('a renewal whose response was lost is recognised as our own', async () => {
  const { clock, a } = pair();
  a.election.start();
  await clock.advance(3_000);
  a.line = 'lossy';
  await clock.advance(4_000);
  a.line = 'good';
  await clock.advance(30_000);
  assert.deepEqual(a.events, ['held']);
  a.election.assertHeld();
});

test('a stop releases the lease at once, and leaves no timer', async () => {
  const { clock, server, a, b } = pair();
  a.election.start();
  await clock.advance(3_000);
  await a.election.stop();
  assert.equal(server.spec('holderIdentity'), '');
  b.election.start();
  await clock.advance(0);
  assert.deepEqual(b.events, ['held']);
  assert.equal(server.spec('leaseTransitions'), 1);
  await b.election.stop();
  assert.equal(clock.timers, 0);
  assert.deepEqual(a.events, ['held']);
});

test('a failure to write the lease is reported, and cleared on success', async () => {
  const { clock, a } = pair();
  a.line = 'down';
  a.election.start();
  await clock.advance(1_000);
  assert.match(a.election.problem ?? '', /down/);
  a.line = 'good';
  await clock.advance(2_000);
  assert.equal(a.election.problem, undefined);
  assert.equal(a.election.isHeld, true);
});
