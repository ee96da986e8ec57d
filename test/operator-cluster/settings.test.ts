/** Pods through the whole operator: which changes replace them, which do not, and that an edit which has not reached them is reported. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, labels } from '../../runtime/api/names.ts';
import { screen as statusScreen } from '../../runtime/cli/status/screen.ts';
import { agentStates } from '../../runtime/diagnosis/agent-states.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilSays } from '../support/enrolments.ts';
import { untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import { kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  runtimeFor,
  workload,
} from '../support/workload-objects.ts';

const bed = await useOperatorBed('settings');
const { client } = bed;

const namespace = 'settings';

describe('settings and pods', () => {
  let operator: OperatorProcess;
  before(async () => {
    operator = await bed.startWorking('op');
    await createNamespace(client, namespace);
    const optedOut = { [labels.inject]: 'disabled' };
    const objects = [
      [workload('Deployment', namespace, 'plain', { replicas: 1 }), {}],
      [workload('Deployment', namespace, 'own', { replicas: 1 }), { mtlsMode: 'permissive' }],
      [workload('Deployment', namespace, 'opted-out', { replicas: 1, labels: optedOut }), {}],
      [workload('DaemonSet', namespace, 'daemon', { labels: optedOut }), {}],
    ] as const;
    for (const [object, spec] of objects) {
      await client.create(kinds.agentRuntime, runtimeFor(object, spec));
      await client.create(kindOf(object), object);
      await untilSays(client, runtimeFor(object), 'Active/Configured');
    }
  });

  const names = ['plain', 'own', 'opted-out', 'daemon'];
  /** Workload → generation of its spec, which a new hash on the template raises. */
  async function generations(): Promise<Readonly<Record<string, number | undefined>>> {
    await untilIdle(operator);
    const all = await Promise.all(
      names.map((name) => client.get(name === 'daemon' ? kinds.daemonSet : kinds.deployment, { namespace, name })),
    );
    return Object.fromEntries(all.map(({ metadata }) => [metadata.name ?? '', metadata.generation]));
  }

  async function rolledBy(change: () => Promise<void>): Promise<readonly string[]> {
    const old = await generations();
    const layersHashes = async () =>
      (await client.list(kinds.agentRuntime, { namespace })).items.map(({ status }) => status?.layersHash);
    const previous = await layersHashes();
    await change();
    await eventually(async () => (await layersHashes()).every((hash) => !previous.includes(hash)));
    const now = await generations();
    return names.filter((name) => now[name] !== old[name]);
  }

  const changes: readonly (readonly [string, () => Promise<void>, readonly string[]])[] = [
    [
      'a trace endpoint',
      () => putConfigMap(client, platformConfig('trace: {endpoint: "new:4317"}\n')),
      ['plain', 'own'],
    ],
    [
      'the default, written out in the namespace',
      () => putConfigMap(client, namespaceDefaults(namespace, 'identity: {clockSkewSeconds: 30}\n')),
      [],
    ],
    [
      'mtls.mode of the namespace',
      () => putConfigMap(client, namespaceDefaults(namespace, 'mtls: {mode: disabled}\n')),
      // The other has its own; without SPIFFE in the cluster it is off for both.
      [],
    ],
    [
      'the realm of the namespace',
      () => putConfigMap(client, namespaceDefaults(namespace, 'identity: {realm: other}\n')),
      ['plain', 'own'],
    ],
  ];
  for (const [what, change, rolled] of changes) {
    test(`${what} restarts ${rolled.join(' and ') || 'nothing'}`, async () => {
      assert.deepEqual(await rolledBy(change), rolled);
    });
  }

  const podsOf = async (app: string): Promise<readonly Pod[]> =>
    (await client.list<Pod>(kinds.pod, { namespace, labels: `app=${app}` })).items.filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    );

  async function screen(name: string): Promise<string> {
    const [runtimes, pods, between] = await Promise.all([
      client.list(kinds.agentRuntime, { namespace }),
      client.list<Pod>(kinds.pod, { namespace, labels: `app=${name}` }),
      client.list(kinds.replicaSet, { namespace }),
    ]);
    const view = { runtimes: runtimes.items, pods: pods.items, between: between.items, workloads: [], unread: [] };
    const now = new Date();
    const lines = statusScreen(agentStates(view, now), { unread: [], now });
    const at = lines.findIndex((line) => line.split(/\s+/)[1] === name);
    const end = lines.findIndex((line, index) => index > at && !line.startsWith(' '));
    return lines.slice(at, end).join('\n');
  }

  test('a withdrawn audience never looks current: the status names the command that fixes it', async () => {
    const key = { namespace, name: 'plain' };
    const runtime = { kind: kinds.agentRuntime, ...key };
    await eventually(async () => assert.ok((await podsOf('plain')).length > 0));
    const old = await generations();
    await client.mergePatch(runtime, { spec: { identity: { allowedAudiences: ['only-this'] } } });
    const outdated = async () =>
      (await client.get(kinds.agentRuntime, key)).status?.conditions?.find(({ type }) => type === 'PodsInjected');
    await eventually(async () => {
      const { status, reason, message } = (await outdated()) ?? {};
      assert.deepEqual([status, reason], ['False', 'PodsOutdated']);
      assert.match(message ?? '', /identity\.allowedAudiences.*kubectl rollout restart deployment\/plain -n settings$/);
    });
    assert.deepEqual(await generations(), old, 'the edit restarts nothing by itself');
    await eventually(async () =>
      assert.match(await screen('plain'), / 0 +\d+ +0 +- +error\n.*! PodsInjected \(PodsOutdated\)/s),
    );
    // As `kubectl rollout restart` does it. No node runs pods here, so that the old ones are taken away by hand.
    const restarted = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
    await client.mergePatch(
      { kind: kinds.deployment, ...key },
      { spec: { template: { metadata: { annotations: restarted } } } },
    );
    await eventually(async () => {
      for (const pod of await podsOf('plain')) {
        const settings = JSON.parse(pod.metadata.annotations?.[annotations.settings] ?? '{}');
        if (settings['identity.allowedAudiences'] === '["only-this"]') continue;
        await client.remove({ kind: kinds.pod, namespace, name: pod.metadata.name ?? '' }).catch(() => {});
      }
      assert.equal((await outdated())?.reason, 'AllInjected');
    });
    await eventually(async () => assert.doesNotMatch(await screen('plain'), /PodsOutdated/));
  });

  test('no restart is advised while admission would refuse the new pods', async () => {
    const key = { namespace, name: 'own' };
    const limits = [{ type: 'Container', max: { memory: '100Mi' } }];
    const range = { apiVersion: 'v1', kind: 'LimitRange', metadata: { namespace, name: 'small' }, spec: { limits } };
    await client.create(kindOf(range), range);
    let edits = 0;
    // The API server may learn of the range late. Each edit repeats the dry run.
    await eventually(async () => {
      const { status } = await client.get(kinds.agentRuntime, key);
      edits += 1;
      await client.mergePatch(
        { kind: kinds.agentRuntime, ...key },
        { spec: { authBridgeMode: 'proxy-sidecar', skills: [`s${edits}`] } },
      );
      const { message = '' } = status?.conditions?.find(({ type }) => type === 'PodsInjected') ?? {};
      assert.match(
        message,
        /New pods would be refused: .*maximum memory usage.*LimitRange.* Do not restart them yet\.$/,
      );
    });
  });
});
