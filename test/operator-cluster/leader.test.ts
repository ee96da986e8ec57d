/** Leader election of the whole process: one writes, whatever happens to it, and what it leaves undone the next one does. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { startOperator } from '../../runtime/operator/operator.ts';
import { parseSettings } from '../../runtime/operator/settings.ts';
import { type Clock, systemClock } from '../../runtime/process/clock.ts';
import { isWrite } from '../support/audit-log.ts';
import { eventually, memoryLog } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import type { FaultProxy } from '../support/fault-proxy.ts';
import { dryRunPod, untilIdle, untilLeading, untilReady, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { createNamespace, runtimeFor, workload } from '../support/workload-objects.ts';
import { revoke } from './objects.ts';

const bed = await useOperatorBed('leader');
const { client } = bed;

describe('one operator process writes', () => {
  let leader: OperatorProcess;
  /** The third's way to the API server. */
  let way: FaultProxy;
  const namespace = 'led';
  let enrolments = 0;
  before(async () => {
    await createNamespace(client, namespace);
  });

  /** Three more workloads with their AgentRuntimes, whoever serves the webhooks at the moment. */
  async function enrolThree(): Promise<readonly AgentRuntime[]> {
    const objects = Array.from({ length: 3 }, () => workload('Deployment', namespace, `w${++enrolments}`));
    for (const object of objects) await client.create(kindOf(object), object);
    const runtimes = objects.map((object) => runtimeFor(object));
    await applyAll(client, runtimes);
    return runtimes;
  }

  async function allActive(runtimes: readonly AgentRuntime[]): Promise<void> {
    for (const runtime of runtimes) await untilSays(client, runtime, 'Active/Configured');
  }

  /** The writers of workloads, statuses and events, each once, in the order of the API server's clock; an overlap names one twice. */
  function writers(): readonly string[] {
    const writes = bed.audit
      .requests()
      .filter((request) => isWrite(request) && request.objectRef?.namespace === namespace)
      .sort((a, b) => (a.requestReceivedTimestamp < b.requestReceivedTimestamp ? -1 : 1))
      .map(({ userAgent = '' }) => userAgent.replace('rossoctl-operator/', ''));
    return writes.filter((agent, at) => agent !== writes[at - 1]);
  }

  const losses = ({ lines }: OperatorProcess) => lines.filter(({ msg }) => msg === 'lease lost');

  /** It has stopped its controllers, and is ready. */
  async function untilStandby(operator: OperatorProcess): Promise<void> {
    await eventually(() => losses(operator).length > 0);
    assert.equal(await operator.metric('controller_running{controller="agentruntime"}'), 0);
    assert.equal(await operator.metric('leader_election_master_status{name="rossoctl-operator"}'), 0);
    assert.equal(await operator.metric('rossoctl_agentruntimes{phase="Active",overrides="none"}'), 0);
    await untilReady(operator);
  }

  test('without rights on Leases nobody is ready, readiness says why, and it starts when they are given', async () => {
    const grantAgain = await revoke(bed, kinds.lease, install.lease);
    leader = await bed.start('first');
    await eventually(async () =>
      assert.match(await leader.problem('lease'), /leases.* 403 .*cannot get resource "leases"/),
    );
    assert.equal((await leader.readiness())?.ok, false);
    assert.equal(await leader.metric('leader_election_master_status{name="rossoctl-operator"}'), 0);
    await eventually(() =>
      leader.lines.some(({ level, msg }) => level === 'warn' && msg === 'lease cannot be created or renewed'),
    );

    await grantAgain();
    await untilReady(leader);
    await untilLeading(leader);
    await allActive(await enrolThree());
  });

  test('the leader is killed: the other takes over, nothing is lost, no write of one falls among those of the other', async () => {
    const first = leader;
    leader = await bed.startReady('second');
    const before = await enrolThree();
    await first.kill();
    const after = await enrolThree();
    await untilLeading(leader);
    await allActive([...before, ...after]);
    await eventually(() => assert.deepEqual(writers(), ['first', 'second']));
  });

  test('the leader stands still for longer than the lease: when it wakes it writes nothing and is a standby', async () => {
    const still = leader;
    way = await bed.faultProxy();
    leader = await bed.startReady('third', { port: way.port });
    const before = await enrolThree();
    // What it has checked and not yet sent when it is stopped goes out when it wakes: nobody can take that back, so it is idle here.
    await allActive(before);
    await untilIdle(still);
    still.signal('SIGSTOP');
    const after = await enrolThree();
    await untilLeading(leader);
    await allActive(after);
    still.signal('SIGCONT');
    await untilStandby(still);
    await allActive(await enrolThree());
    await eventually(() => assert.deepEqual(writers(), ['first', 'second', 'third']));
    assert.equal((await still.stop()).code, 0);
  });

  test('the leader loses its network: it stops before the lease ends, and the next one has all of the work', async () => {
    const cut = leader;
    leader = await bed.startReady('fourth');
    const last = await enrolThree();
    way.set({ mode: 'black-hole' });
    await untilStandby(cut);
    assert.match(String(losses(cut)[0]?.['reason']), /not be renewed for 10000 ms/);
    await untilLeading(leader);
    way.set({ mode: 'pass' });
    way.reset();
    await allActive([...last, ...(await enrolThree())]);
    await eventually(() => assert.deepEqual(writers(), ['first', 'second', 'third', 'fourth']));
    assert.equal((await client.list(kinds.agentRuntime)).items.length, enrolments);
    await Promise.all([cut.stop(), leader.stop()]);
  });

  test('the only replica cannot renew: it admits pods throughout, writes nothing, and then leads again', async () => {
    const api = await bed.httpProxy();
    const flags = {
      'require-a2a-signature': 'true',
    };
    const only = await bed.startReady('only', { port: api.port, flags });
    await untilLeading(only);
    await allActive(await enrolThree());
    const mend = api.rule(({ url }) => (url.includes('/leases') ? { status: 500 } : undefined));
    const admit = async () => assert.ok((await dryRunPod(client, namespace, 'w1')).spec.containers.length > 0);
    const leads = async () => (await only.metric('leader_election_master_status{name="rossoctl-operator"}')) === 1;
    while (await leads()) await Promise.all([admit(), sleep(200)]);
    await eventually(async () => assert.match(await only.problem('lease-renewal'), /500/));
    await untilStandby(only);

    const waiting = await enrolThree();
    const tries = () => api.requests.filter(({ url }) => url.includes('/leases')).length;
    const wanted = tries() + 2;
    while (tries() < wanted) await Promise.all([admit(), sleep(200)]);
    for (const { metadata } of waiting) {
      const { status } = await client.get(kinds.agentRuntime, { namespace, name: metadata.name ?? '' });
      assert.equal(status, undefined);
    }

    mend();
    await allActive(waiting);
    await eventually(async () =>
      assert.equal(await only.metric('rossoctl_agentruntimes{phase="Active",overrides="none"}'), enrolments),
    );
    const errors = only.lines.filter(({ level, msg }) => level === 'error' && msg !== 'lease lost');
    assert.deepEqual(errors, []);
    assert.equal((await only.stop()).code, 0);
  });
});

const dayMs = 86_400_000;

test('the leader’s wall clock jumps: nobody takes the lease, nothing waits', async (t) => {
  await client.remove({ kind: kinds.lease, namespace: install.namespace, name: install.lease });
  let offsetMs = 0;
  const clock: Clock = { ...systemClock, now: () => new Date(Date.now() + offsetMs) };
  const settings = parseSettings(
    ['--pod-name=jumps', '--webhook-port=0', '--health-port=0', '--metrics-port=0', '--drain-seconds=0'],
    { ROSSOCTL_STREAM_PORT: '0' },
  );
  const log = memoryLog();
  const connection = await kubeconfigConnection({ path: bed.kubeconfigOf(bed.token) }, clock);
  const operator = await startOperator({ settings, connection, log, clock });
  t.after(() => operator.stop());
  const isLeading = () => operator.manager.health().controllers[0]?.state === 'running';
  await eventually(isLeading);
  // The webhooks are served by a process whose clock is right; it stands for the lease as well.
  const other = await bed.startReady('other');

  const namespace = await createNamespace(client, 'clock');
  const lease = () => client.get(kinds.lease, { namespace: install.namespace, name: install.lease });
  for (const [at, jump] of [dayMs, -dayMs, -dayMs, dayMs].entries()) {
    const before = (await lease()).spec?.renewTime;
    offsetMs += jump;
    const object = workload('Deployment', namespace, `w${at}`);
    await client.create(kindOf(object), object);
    await applyAll(client, [runtimeFor(object)]);
    await untilSays(client, runtimeFor(object), 'Active/Configured');
    await eventually(async () => {
      const { spec } = await lease();
      assert.notEqual(spec?.renewTime, before);
      assert.match(spec?.holderIdentity ?? '', /^jumps_/);
    });
  }
  assert.ok(!log.lines.some(({ message }) => message === 'lease lost'));
  assert.equal(await other.metric('leader_election_master_status{name="rossoctl-operator"}'), 0);
  assert.equal((await lease()).spec?.leaseTransitions, 0);
});
