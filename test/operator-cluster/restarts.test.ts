/** Which changes restart pods, from the upgrade to the way back. An operator without the port for sidecars stands for the release before. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, configMaps } from '../../runtime/api/names.ts';
import { operatorAccess } from '../../runtime/api/sidecar-stream.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy } from '../support/enrolments.ts';
import { operatorAuthority, startStreamService } from '../support/followers.ts';
import { untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { startSimulatedNode } from '../support/simulated-node.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  runtimeFor,
  workload,
} from '../support/workload-objects.ts';
import { stored } from './objects.ts';

const bed = await useOperatorBed('restarts');
const { client } = bed;
const service = await startStreamService();

/** Each has one Deployment. The network keeps the pods of `blocked` from the operator. */
const namespaces = ['changed', 'untouched', 'blocked'] as const;
type Namespace = (typeof namespaces)[number];
const agentIn = (namespace: Namespace) => workload('Deployment', namespace, 'agent', { replicas: 1 });

let isUpgraded = false;
const node = startSimulatedNode(bed, {
  namespaces,
  portFor: ({ metadata }) => (isUpgraded && metadata.namespace !== 'blocked' ? service.port : undefined),
});
after(() => node.stop().then(service.close));

/** The one pod, once the rollout has ended. */
async function podIn(namespace: Namespace): Promise<Pod> {
  const [pod, other] = (await client.list(kinds.pod, { namespace })).items;
  assert.ok(pod !== undefined && other === undefined && isReady(pod));
  return pod;
}

const generations = () =>
  Promise.all(namespaces.map(async (namespace) => (await stored(client, agentIn(namespace))).metadata.generation));

const setAudience = (namespace: Namespace, value: string) =>
  putConfigMap(client, namespaceDefaults(namespace, `tokenExchange: { audience: ${value} }\n`));

const untilFollows = (namespace: Namespace, variable: string, value: string) =>
  eventually(async () => {
    const sidecar = node.sidecarOf(await podIn(namespace));
    assert.deepEqual([sidecar?.problem(), sidecar?.settings.inForce()[variable]], [undefined, value]);
  });

const untilStartedWith = (namespace: Namespace, text: RegExp) =>
  eventually(async () =>
    assert.match((await podIn(namespace)).metadata.annotations?.[annotations.settings] ?? '', text),
  );

describe('restarts for a changed configuration', () => {
  let operator: OperatorProcess;
  const replace = async (name: string, flags = {}): Promise<void> => {
    await operator.stop();
    operator = await bed.startWorking(name, { flags });
  };
  const untilGenerations = async (...expected: readonly number[]): Promise<void> => {
    await eventually(async () => assert.deepEqual(await generations(), expected));
    await untilIdle(operator);
    assert.deepEqual(await generations(), expected);
  };

  before(async () => {
    operator = await bed.startWorking('before');
    for (const namespace of namespaces) {
      await createNamespace(client, namespace);
      await applyAll(client, [runtimeFor(agentIn(namespace)), agentIn(namespace)]);
    }
    for (const namespace of namespaces) {
      await untilStartedWith(namespace, /^\{/);
      const older = { metadata: { annotations: { [annotations.follows]: null } } };
      await client.mergePatch({ kind: kinds.pod, ...keyOf(await podIn(namespace)) }, older);
    }
  });

  test('the upgrade gives each namespace the operator’s CA, and writes no template', async () => {
    const key = { namespace: 'changed', name: configMaps.authBridge.name };
    await operator.stop();
    await client.mergePatch({ kind: kinds.configMap, ...key }, { data: { [operatorAccess.caKey]: null } });
    isUpgraded = true;
    await replace('upgraded', await service.newReplica());
    const ca = await operatorAuthority(client);
    await eventually(async () =>
      assert.equal((await client.get(kinds.configMap, key)).data?.[operatorAccess.caKey], ca),
    );
    await untilGenerations(1, 1, 1);
  });

  test('the first change restarts the older pods', async () => {
    await putConfigMap(client, platformConfig('identity: { clockSkewSeconds: 7 }\n'));
    for (const namespace of namespaces) await untilStartedWith(namespace, /clockSkewSeconds/);
    await untilFollows('changed', 'CLOCK_SKEW_SECONDS', '7');
    await untilGenerations(2, 2, 2);
  });

  test('the next restarts only the pod that has never connected', async () => {
    await Promise.all([setAudience('changed', 'second'), setAudience('blocked', 'second')]);
    await untilFollows('changed', 'TARGET_AUDIENCE', 'second');
    await untilStartedWith('blocked', /second/);
    await untilGenerations(2, 2, 3);
  });

  test('neither a manifest that is applied again, nor a lost pod, nor another operator process restarts followers', async () => {
    const { hash } = carriedBy(await stored(client, agentIn('changed')));
    await applyAll(client, [agentIn('changed')]);
    await client.replace(kindOf(agentIn('changed')), agentIn('changed'));
    await client.remove({ kind: kinds.pod, ...keyOf(await podIn('changed')) });
    await untilStartedWith('changed', /second/);
    await untilFollows('changed', 'TARGET_AUDIENCE', 'second');
    await setAudience('changed', 'third');
    await untilFollows('changed', 'TARGET_AUDIENCE', 'third');
    assert.equal(carriedBy(await stored(client, agentIn('changed'))).hash, hash);
    await replace('next', await service.newReplica());
    await untilFollows('changed', 'TARGET_AUDIENCE', 'third');
    await untilIdle(operator);
    assert.equal(carriedBy(await stored(client, agentIn('changed'))).hash, hash);
  });

  test('the way back restarts the workload that has taken a change live, and no other', async () => {
    const [changed = 0, ...others] = await generations();
    await replace('back');
    await untilStartedWith('changed', /third/);
    await untilGenerations(changed + 1, ...others.map(Number));
  });
});
