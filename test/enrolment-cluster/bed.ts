/** The enrolment controller beside a real API server. Its clock stands still, so what happens without `clock.advance` needed no timer. */

import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds, type WorkloadKind } from '../../runtime/api/kinds.ts';
import { annotations, configMaps, labels } from '../../runtime/api/names.ts';
import { defaultsHash } from '../../runtime/config/config-hash.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Controller, KubeObject } from '../../runtime/engine/types.ts';
import { permissions } from '../../runtime/features/agent-runtime/permissions.ts';
import type { Tracked } from '../../runtime/features/agent-runtime/track.ts';
import { type ControllersBed, installRefusal, startControllersBed } from '../support/controllers-bed.ts';
import { createManagerOn, eventually, metric } from '../support/engine-bed.ts';
import { carriedBy } from '../support/enrolments.ts';
import { fakeClock } from '../support/fake-clock.ts';
import { kindOf } from '../support/operator-platform.ts';
import { createNamespace, runtimeFor, workload } from '../support/workload-objects.ts';

export const clock = fakeClock();
export const refusalMessage = 'agents are not welcome here';
export let bed: ControllersBed;
export let operator: Awaited<ReturnType<ControllersBed['startOperator']>>;
let kubelet: ReturnType<typeof createManagerOn> | undefined;
const kubeletNamespaces = new Set<string | undefined>();

/** Sets `bed` and `operator` for the tests of this file. */
export function useEnrolmentBed(name: string, nodes: readonly string[] = []): void {
  before(async () => {
    bed = await startControllersBed(name, permissions);
    await bed.create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: 'csi.spiffe.io' },
      spec: {},
    });
    for (const node of nodes) await bed.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: node } });
    await installRefusal(bed.client, 'pods', refusalMessage, { matchLabels: { [labels.type]: 'agent' } });
    kubelet = createManagerOn(bed.admin);
    kubelet.addController(fakeKubelet);
    await kubelet.start();
    await restartOperator();
  });
  after(async () => {
    await kubelet?.stop();
    await bed?.stop();
  });
}

export async function restartOperator(): Promise<void> {
  await operator?.stop();
  const select = (all: readonly Controller[]) => all.filter(({ name }) => name === 'agentruntime').map(onFakeClock);
  operator = await bed.startOperator({ clock, select });
}

/** Moves the controller's delayed requeues to `clock`. */
function onFakeClock(controller: Controller): Controller {
  return {
    ...controller,
    decide: (tracked, now) => {
      const plan = controller.decide(tracked, now);
      const { afterMs = 0, ...writes } = plan;
      if (afterMs <= 1) return plan;
      const key = keyOf((tracked as Tracked).observed.runtime);
      clock.after(afterMs, () => operator.manager.wake(controller.name, key));
      return writes;
    },
  };
}

/** Runs the clock at a hundred times its speed until `wait` ends. */
export async function fastForward<T>(wait: Promise<T>): Promise<T> {
  const ticking = setInterval(() => void clock.advance(10_000), 100);
  return await wait.finally(() => clearInterval(ticking));
}

const fakeKubelet: Controller = {
  name: 'kubelet',
  fieldManager: 'kubelet',
  primary: { id: 'pods', kind: kinds.pod },
  triggers: [],
  wakeOn: 'any',
  observe: async ({ metadata }) => kubeletNamespaces.has(metadata.namespace),
  decide: (isStarted) =>
    isStarted ? { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } } : {},
};

type Patch = Readonly<Record<string, unknown>>;

/** There is no webhook here, so templates bring our marker and container themselves. */
const injected = {
  metadata: { annotations: { [annotations.injected]: 'envoy-proxy', [annotations.defaultsHash]: defaultsHash } },
  spec: { initContainers: [{ name: 'envoy-proxy', image: 'example.test/envoy-proxy:1', restartPolicy: 'Always' }] },
};
/** A patch of the template that takes them out. */
export const uninjected = { metadata: { annotations: null }, spec: { initContainers: null } };

export const patch = (object: KubeObject, body: Patch) =>
  bed.client.mergePatch({ kind: kindOf(object), ...keyOf(object) }, body);

export const read = (object: KubeObject) => bed.client.get(kindOf(object), keyOf(object));
/** Our labels and hash, as the workload has them now. */
export const enrolmentOf = async (object: KubeObject) => carriedBy(await read(object));

export async function newNamespace(name: string) {
  return inNamespace(await createNamespace(bed.client, name));
}

/** Workloads and AgentRuntimes are called `weather` by default. */
export function inNamespace(namespace: string) {
  const { client } = bed;
  const status = async (name = 'weather') => (await client.get(kinds.agentRuntime, { namespace, name })).status ?? {};
  const runtimes = async () => (await client.list(kinds.agentRuntime, { namespace })).items;
  const pods = async () => (await client.list(kinds.pod, { namespace })).items;
  /** Creates and deletes an agent's pod. */
  const probe = async () => {
    const metadata = { namespace, generateName: 'probe-', labels: { [labels.type]: 'agent' } };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'probe', image: 'x' }] } };
    await client.remove({ kind: kinds.pod, ...keyOf(await bed.create(pod)) });
  };
  /** Waits for `phase/reason of Ready`, and returns that status. */
  const reports = async (wanted: string, name?: string) => {
    let found: NonNullable<AgentRuntime['status']> = {};
    await eventually(async () => {
      found = await status(name);
      assert.equal(`${found.phase}/${conditionOf(found, 'Ready')?.reason}`, wanted);
    });
    return found;
  };
  return {
    name: namespace,
    status,
    runtimes,
    pods,
    probe,
    reports,
    /** Creates a workload, by default without pods. */
    deploy: (changes: Patch = {}, name = 'weather', kind: WorkloadKind = 'Deployment') => {
      const spec = kind === 'CronJob' ? { jobTemplate: { spec: { template: injected } } } : { template: injected };
      const plain = workload(kind, namespace, name, { pod: { tolerations: [{ operator: 'Exists' }] } });
      return bed.create(mergePatched(mergePatched(plain, { spec }), changes));
    },
    /** Creates the workload's AgentRuntime, and waits for its status. */
    enrol: async (target: KubeObject, wanted = 'Active/Configured', changes: Patch = {}) => {
      await bed.create(mergePatched(runtimeFor(target), changes));
      return await reports(wanted, target.metadata.name);
    },
    /** Deletes an AgentRuntime, and waits for its finalizer. */
    release: async (name = 'weather') => {
      await client.remove({ kind: kinds.agentRuntime, namespace, name });
      await eventually(async () => (await runtimes()).every(({ metadata }) => metadata.name !== name));
    },
    /** Waits until the condition matches as `status/reason: message`. */
    hasCondition: (type: string, wanted: RegExp, name?: string) =>
      eventually(async () => {
        const found = conditionOf(await status(name), type);
        assert.match(`${found?.status}/${found?.reason}: ${found?.message}`, wanted);
      }),
    /** Waits until the status has that many pods, all injected and ready. */
    serves: (configuredPods: number, name?: string) =>
      eventually(async () => {
        const found = await status(name);
        const reasons = ['Ready', 'PodsInjected', 'PodsReady'].map((type) => conditionOf(found, type)?.reason);
        assert.deepEqual([found.configuredPods, ...reasons], [configuredPods, 'Configured', 'AllInjected', 'AllReady']);
      }),
    countsUninjected: (count: number) =>
      untilMetric(`rossoctl_pods_without_sidecars{namespace="${namespace}",agentruntime="weather"}`, count),
    hasSettings: async () => {
      const { items } = await client.list(kinds.configMap, { namespace });
      return items.some(({ metadata }) => metadata.name === configMaps.authBridge.name);
    },
    reconcile: (times = 1, name = 'weather') => operator.reconcile('agentruntime', { namespace, name }, times),
    /** The resources that the operator has written, in order. Dry runs and scaling down first pods depend on timing and are left out. */
    writes: async (only?: string) =>
      (await bed.writes(namespace))
        .toSorted((a, b) => a.requestReceivedTimestamp.localeCompare(b.requestReceivedTimestamp))
        .map(({ objectRef }) => [objectRef?.resource, objectRef?.subresource].filter(Boolean).join('/'))
        .filter((resource) =>
          only === undefined ? !['pods', 'replicasets/scale'].includes(resource) : resource === only,
        ),
    /** From now on every pod of the namespace becomes ready. */
    startKubelet: async () => {
      kubeletNamespaces.add(namespace);
      for (const pod of await pods()) kubelet?.wake('kubelet', keyOf(pod));
    },
    stopKubelet: () => kubeletNamespaces.delete(namespace),
    /** Switches the refusal of agents' pods, and waits until the API server follows. */
    refusePods: async (isRefusing: boolean) => {
      const refuses = isRefusing ? 'pods' : null;
      await client.mergePatch({ kind: kinds.namespace, name: namespace }, { metadata: { labels: { refuses } } });
      await eventually(() => (isRefusing ? assert.rejects(probe, new RegExp(refusalMessage)) : probe()));
    },
  };
}

/** A new namespace with an enrolled Deployment. */
export async function withEnrolledAgent(namespace: string, replicas = 0) {
  const ns = await newNamespace(namespace);
  const agent = await bed.cached(await ns.deploy({ spec: { replicas } }));
  await ns.enrol(agent);
  return { ns, agent };
}

export function untilMetric(series: string, value: number): Promise<void> {
  return eventually(async () => assert.equal(await metric(operator, series), value));
}
