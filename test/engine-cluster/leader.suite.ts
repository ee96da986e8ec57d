import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { leaseKind } from '../../runtime/engine/controller/lease-record.ts';
import type { Clock } from '../../runtime/process/clock.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { configMaps, eventually, metric } from '../support/engine-bed.ts';
import { widgetController } from '../support/widget.ts';
import {
  bed,
  connect,
  direct,
  electionOf,
  faultProxy,
  kind,
  make,
  namespace,
  newManager,
  proxy,
  put,
  stopLeader,
  writes,
} from './bed.ts';

const renewDeadlineMs = 10_000;
const durationMs = 15_000;
const lease = () => direct.client.get(leaseKind, { namespace, name: 'lease' });
const leaderGauge = () => metric(bed, 'leader_election_master_status{name="lease"}');
const writesOf = (agent: string) => writes().filter(({ userAgent }) => userAgent === agent);

/** A manager that writes all the time. Its election's clock moves only when the test sets `time`. */
async function startReplica(name: string, onObserve: () => void = () => {}) {
  /** `skipMs` passes between two attempts, `nowMs` at any moment. */
  const time = { nowMs: 0, skipMs: 0 };
  const tick = (then: () => void): void => {
    time.nowMs += time.skipMs;
    time.skipMs = 0;
    then();
  };
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => time.nowMs,
    after: (_, fn) => systemClock.after(100, () => tick(fn)),
  };
  const network = await faultProxy(proxy.port);
  const lost: string[] = [];
  const election = electionOf(name, clock, network.port);
  const manager = newManager(
    { election, onLost: (reason) => lost.push(reason) },
    connect(network, { userAgent: name }),
  );
  let value = 0;
  const patch = () => ({
    target: { kind: configMaps, namespace, name: 't' },
    body: { data: { [name]: `${++value}` } },
  });
  manager.addController(
    widgetController({ kind, namespace, onObserve, plan: () => ({ apply: [], patch: [patch()] }) }),
  );
  await manager.start();
  const attempts = () => proxy.requests.filter(({ userAgent }) => userAgent === `${name}-lease`).length;
  return {
    manager,
    network,
    time,
    lost,
    untilWriting: () => eventually(() => writesOf(name).length > 5),
    /** Waits for three more requests for the Lease. */
    untilRetried: () => {
      const wanted = attempts() + 3;
      return eventually(() => attempts() >= wanted);
    },
  };
}

type Replica = Awaited<ReturnType<typeof startReplica>>;

describe('leader election', () => {
  beforeEach(async () => {
    await put('t');
    await make('w', 't');
  });

  test('every time in every lease body has six fractional digits, and the API server takes it', async () => {
    await startReplica('one');
    await eventually(() => writesOf('one-lease').length >= 3);
    for (const { body } of writesOf('one-lease')) {
      assert.equal(body.match(/"(acquire|renew)Time":"[^"]*T\d\d:\d\d:\d\d\.\d{6}Z"/g)?.length, 2, body);
    }
    const { spec } = await lease();
    assert.deepEqual([spec?.holderIdentity, spec?.leaseDurationSeconds], ['one', 15]);
    assert.equal(await leaderGauge(), 1);
  });

  test('a lease that cannot be written is reported in log, metric and health, and nothing runs', async () => {
    const end = proxy.rule(({ url, method }) =>
      url.includes('/leases') && method !== 'GET' ? { status: 403 } : undefined,
    );
    const { manager, untilWriting } = await startReplica('one');
    await eventually(() => assert.match(manager.health().lease.problem ?? '', /403/));
    assert.equal(bed.log.lines.find(({ level }) => level === 'warn')?.message, 'lease cannot be created or renewed');
    assert.equal(await leaderGauge(), 0);
    assert.equal(manager.health().controllers[0]?.state, 'standby');
    assert.deepEqual(writesOf('one'), []);
    end();
    await untilWriting();
    assert.equal(manager.health().lease.problem, undefined);
  });

  /** Each returns the function that ends it. */
  const faults: Readonly<Record<string, (leader: Replica) => () => void>> = {
    'whose renewals fail while its other requests pass': () =>
      proxy.rule(({ userAgent }) => (userAgent === 'one-lease' ? { status: 500 } : undefined)),
    'that is cut off with a write in flight': ({ network }) => {
      network.set({ mode: 'black-hole' });
      return () => network.set({ mode: 'pass' });
    },
  };
  for (const [which, inject] of Object.entries(faults)) {
    test(`a leader ${which} stops at its deadline, and the other begins only after the lease's duration`, async () => {
      const one = await startReplica('one');
      await one.untilWriting();
      const two = await startReplica('two');
      const end = inject(one);
      one.time.skipMs = renewDeadlineMs;
      await eventually(() => assert.match(one.lost.join(), /could not be renewed/));
      assert.equal(one.manager.health().lease.isHeld, false);
      two.time.skipMs = durationMs;
      await two.untilRetried();
      assert.deepEqual(writesOf('two-lease'), []);

      const written = writesOf('one').length;
      // Otherwise it would take the lease again, which still names it.
      proxy.rule(({ userAgent }) => (userAgent === 'one-lease' ? { status: 500 } : undefined));
      end();
      two.time.skipMs = durationMs + 1;
      await two.untilWriting();
      assert.equal(writesOf('one').length, written, 'the old leader stays silent after its access is back');
      assert.equal((await lease()).spec?.leaseTransitions, 1);
    });
  }

  test('a long queue of reconciles that need no request leaves the event loop to others', async () => {
    const manager = newManager();
    const keys = Array.from({ length: 40 }, (_, at) => `busy${at}`);
    await Promise.all(keys.map((name) => make(name, 't')));
    const turns = new Set<number>();
    let [turn, observed] = [0, 0];
    const count = (): NodeJS.Immediate => setImmediate(() => void ([turn, counting] = [turn + 1, count()]));
    let counting = count();
    const observe = () => {
      const untilMs = performance.now() + 5;
      while (performance.now() < untilMs);
      turns.add(turn);
      return Promise.resolve((observed += 1));
    };
    const primary = { id: 'busy-widgets', kind, namespace };
    manager.addController({
      name: 'busy',
      fieldManager: 'busy',
      primary,
      triggers: [],
      wakeOn: 'any',
      observe,
      decide: () => ({}),
    });
    await manager.start();
    await eventually(() => observed > keys.length).finally(() => clearImmediate(counting));
    assert.ok(turns.size >= 5, `they took ${turns.size} turns`);
  });

  test('a reconcile that stalls the event loop beyond the deadline writes nothing afterwards', async () => {
    let written = 0;
    const one: Replica = await startReplica('one', () => {
      written = writesOf('one').length;
      if (written <= 5) return;
      one.time.nowMs += renewDeadlineMs;
      // Otherwise it would take the lease again, which still names it.
      proxy.rule(({ userAgent }) => (userAgent === 'one-lease' ? { status: 500 } : undefined));
    });
    await eventually(() => one.lost.length === 1);
    await one.manager.stop();
    assert.equal(writesOf('one').length, written);
  });

  test('a stop releases the lease, so the other need not wait; an edit of the lease by hand loses nothing', async () => {
    const one = await startReplica('one');
    await one.untilWriting();
    const two = await startReplica('two');
    const annotations = { note: 'by hand' };
    await direct.client.mergePatch({ kind: leaseKind, namespace, name: 'lease' }, { metadata: { annotations } });
    await one.untilRetried();
    assert.ok(one.manager.health().lease.isHeld);
    await stopLeader(one.manager, 'one');
    await two.untilWriting();
    assert.deepEqual(one.lost, []);
    assert.deepEqual((await lease()).metadata.annotations, annotations);
  });
});
