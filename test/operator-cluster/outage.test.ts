/** The operator killed or restarted, the API server away, everything at once: it converges, and nothing is written or restarted without need. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds, type WorkloadKind } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { isWrite, textOf } from '../support/audit-log.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';
import { carriedBy, standingOf, untilDeleted, untilGone, untilSays } from '../support/enrolments.ts';
import type { Recorded } from '../support/http-proxy.ts';
import { startOutageBed, untilIdle, untilLeading } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { type Supervised, supervise } from '../support/supervised-operator.ts';
import {
  createNamespace,
  platformConfig,
  putConfigMap,
  runtimeFor,
  workload,
  workloadKinds,
} from '../support/workload-objects.ts';
import { createWithRuntime } from './objects.ts';

const bed = await startOutageBed('outage');
after(() => bed.stop());
const { client } = bed;

/** `ROSSOCTL_TEST_LONG=1` runs these tests at full size: an outage of two minutes and a burst of 2,000 AgentRuntimes. */
const isLong = process.env['ROSSOCTL_TEST_LONG'] === '1';
const burst = isLong ? 2_000 : 80;

/** Of the controller: what a process does for its own certificate and lease is no part of an enrolment. */
function isControllerWrite({ method, url }: Recorded): boolean {
  return method !== 'GET' && !/\/(leases|secrets|mutatingwebhook|validatingwebhook)/.test(url);
}

test('killed -9 before any write of an enrolment, a platform change and a deletion: the end is as if nothing had been', async (t) => {
  const proxy = await bed.httpProxy();
  let operator: Supervised | undefined;
  let countdown = Number.POSITIVE_INFINITY;
  proxy.rule((request) => {
    if (!isControllerWrite(request)) return undefined;
    countdown -= 1;
    if (countdown !== 0) return undefined;
    operator?.current.signal('SIGKILL');
    return { status: 503 };
  });
  operator = await supervise(bed, 'start', { port: proxy.port, flags: { 'leader-elect': 'false' } });
  t.after(() => operator.end());

  await untilLeading(operator.current);
  const undisturbed = await life(0);
  // The number of writes varies with the events, so go on until a life ends before the countdown does.
  let at = 0;
  do {
    at += 1;
    countdown = at;
    assert.deepEqual(await life(at), undisturbed, `killed before write ${at}`);
  } while (countdown <= 0);
  assert.ok(at > 6, `${at - 1} kills`);
});

/** One AgentRuntime from its creation to its end; returns what was there at each stage. */
async function life(number: number): Promise<readonly unknown[]> {
  const namespace = await createNamespace(client, `life-${number}`);
  await putConfigMap(client, platformConfig('trace:\n  endpoint: before:4317\n'));
  await eventually(async () => {
    const { data } = await client.get(kinds.configMap, {
      namespace: install.namespace,
      name: configMaps.lastGood.name,
    });
    assert.match(JSON.stringify(data), /before:4317/, 'the operator has seen it');
  });
  const object = workload('Deployment', namespace, 'weather', { pod: { serviceAccountName: 'agents' } });
  await client.create(kindOf(object), object);
  const runtime = runtimeFor(object);
  await applyAll(client, [runtime]);
  await untilSays(client, runtime, 'Active/Configured');
  const stages = [await seen(namespace)];
  const { configHash } = (await client.get(kinds.agentRuntime, { namespace, name: 'weather' })).status ?? {};
  await putConfigMap(client, platformConfig('trace:\n  endpoint: after:4317\n'));
  await eventually(async () => {
    const { status } = await client.get(kinds.agentRuntime, { namespace, name: 'weather' });
    assert.notEqual(status?.configHash, configHash);
  });
  stages.push(await seen(namespace));
  await untilDeleted(client, runtime);
  await untilGone(client, { kind: kinds.configMap, namespace, name: 'rossoctl-authbridge-config' });
  return [...stages, await seen(namespace)];
}

/** The workload, its AgentRuntime and what stands around them, without what differs from life to life. */
async function seen(namespace: string): Promise<unknown> {
  const [deployments, runtimes, accounts, configs] = await Promise.all([
    client.list(kinds.deployment, { namespace }),
    client.list(kinds.agentRuntime, { namespace }),
    client.list(kinds.serviceAccount, { namespace }),
    client.list(kinds.configMap, { namespace }),
  ]);
  const named = ({ metadata }: KubeObject): string => metadata.name ?? '';
  return {
    deployments: deployments.items.map((deployment) => ({
      carried: carriedBy(deployment),
      labels: deployment.metadata.labels,
      generation: deployment.metadata.generation,
    })),
    runtimes: runtimes.items.map((runtime) => ({
      says: standingOf(runtime),
      finalizers: runtime.metadata.finalizers,
      conditions: runtime.status?.conditions?.map(({ type, status, reason }) => `${type} ${status} ${reason}`),
      hash: runtime.status?.configHash,
    })),
    accounts: accounts.items.map(named).filter((name) => name !== 'default'),
    configs: configs.items.map((map) => [named(map), map.data]).filter(([name]) => name !== 'kube-root-ca.crt'),
  };
}

describe('the operator and an API server that is away', () => {
  let operator: OperatorProcess;
  before(async () => {
    operator = await bed.startWorking('first');
  });

  /** Sixteen at a time. */
  async function createAll(namespace: string, names: readonly string[], kind: WorkloadKind = 'Deployment') {
    const waiting = names.values();
    const worker = async (): Promise<void> => {
      for (const name of waiting) await createWithRuntime(client, workload(kind, namespace, name));
    };
    await Promise.all(Array.from({ length: 16 }, worker));
  }

  /** Every AgentRuntime of the namespace is Active and shows one hash, other than `former`, which every workload carries. */
  async function settled(
    namespace: string,
    kind: WorkloadKind,
    former = '',
    withinMs = waitTimeoutMs,
  ): Promise<string> {
    let hash = '';
    await eventually(async () => {
      // Each look lists everything, so none is taken while the operator has work.
      await untilIdle(operator, withinMs);
      const { items } = await client.list(kinds.agentRuntime, { namespace });
      assert.deepEqual([...new Set(items.map(standingOf))], ['Active/Configured']);
      const found = new Set(items.map(({ status }) => status?.configHash));
      for (const { hash: carried } of (await generations(namespace, kind)).values()) found.add(carried);
      assert.equal(found.size, 1, `${found.size} hashes`);
      [hash = ''] = [...found].map((one) => one ?? '');
      assert.notEqual(hash, former);
    }, withinMs);
    return hash;
  }

  async function generations(namespace: string, kind: WorkloadKind) {
    const { items } = await client.list(workloadKinds[kind], { namespace, limit: 5_000 });
    return new Map(
      items.map((object) => {
        const { hash } = carriedBy(object);
        return [object.metadata.name ?? '', { generation: object.metadata.generation ?? 0, hash }];
      }),
    );
  }

  test('a restart with everything enrolled writes nothing', async () => {
    const namespace = await createNamespace(client, 'restarted');
    await createAll(namespace, ['a', 'b', 'c', 'd', 'e']);
    await createAll(namespace, ['f', 'g'], 'CronJob');
    await settled(namespace, 'Deployment');
    await untilIdle(operator);
    assert.equal((await operator.stop()).code, 0);
    operator = await bed.startWorking('second');
    await untilIdle(operator);
    assert.deepEqual(bed.requestsOf(operator).filter(isWrite).map(textOf), []);
  });

  test('the API server goes in the middle of enrolments and of a platform change: nothing lost, doubled or restarted twice', async () => {
    const namespace = await createNamespace(client, 'away');
    const before = Array.from({ length: 15 }, (_, at) => `before-${at}`);
    const amid = Array.from({ length: 10 }, (_, at) => `amid-${at}`);
    await createAll(namespace, before);
    const former = await settled(namespace, 'Deployment');
    await putConfigMap(client, platformConfig('trace:\n  endpoint: away:4317\n'));
    await createAll(namespace, amid);
    await bed.plane.stopApiServer();
    await eventually(async () => (await operator.metric('watch_synced{watch="deployments"}')) === 0);
    if (isLong) await sleep(120_000);
    const from = bed.audit.position;
    await bed.plane.startApiServer();
    await settled(namespace, 'Deployment', former);
    for (const [name, { generation }] of await generations(namespace, 'Deployment')) {
      assert.ok(generation <= 3, `${name} has generation ${generation}: more than created, enrolled, changed`);
    }
    await untilIdle(operator);
    const requests = bed.audit.since(from);
    assert.ok(requests.length < 400, `${requests.length} requests after the return`);
  });

  test(`${burst} AgentRuntimes in a burst and ten platform changes within a second: a bounded number of writes each`, async () => {
    const namespace = await createNamespace(client, 'burst');
    await createAll(
      namespace,
      Array.from({ length: burst }, (_, at) => `w${at}`),
      'CronJob',
    );
    const { status } = await untilSays(client, workload('CronJob', namespace, 'w0'), 'Active/Configured');
    // Paused, it gets the ten changes in quick succession however long they take to write.
    operator.signal('SIGSTOP');
    for (let at = 0; at < 10; at += 1) {
      await putConfigMap(client, platformConfig(`trace:\n  endpoint: burst-${at}:4317\n`));
    }
    operator.signal('SIGCONT');
    await settled(namespace, 'CronJob', status?.configHash, 300_000);
    await untilIdle(operator);
    const found = [...(await generations(namespace, 'CronJob')).values()];
    assert.equal(found.length, burst);
    const writes = found.reduce((sum, { generation }) => sum + generation - 1, 0);
    // One enrolment and one change each; those whose turn came amid the ten changes have one or two more.
    assert.ok(writes <= burst * 3, `${writes} writes on ${burst} workloads`);
    assert.ok(Math.max(...found.map(({ generation }) => generation)) <= 12);
  });
});
