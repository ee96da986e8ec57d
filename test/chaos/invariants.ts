/** What must hold when the harm is over: each complaint is one sentence, and no complaint means converged. */

import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, finalizer, install, labels, managedBy } from '../../runtime/api/names.ts';
import { sidecarLevel } from '../../runtime/api/sidecar-stream.ts';
import { configHash } from '../../runtime/config/config-hash.ts';
import { followsAnnotation, shapeOf } from '../../runtime/config/injection/follows.ts';
import { wantedSettingsIn } from '../../runtime/config/injection/wanted-settings.ts';
import type { Layers } from '../../runtime/config/layers.ts';
import { configWatches, createLayerReader, type FileText } from '../../runtime/config/read.ts';
import { type Client, liveReader } from '../../runtime/engine/client/client.ts';
import type { KubeObject, Live, LiveReader, Reader } from '../../runtime/engine/types.ts';
import { carriedBy, nothingCarried, standingOf } from '../support/enrolments.ts';
import type { SimulatedNode } from '../support/simulated-node.ts';
import { workloadKinds } from '../support/workload-objects.ts';
import type { Subject, Users } from './users.ts';

const noFile: Live<FileText> = { current: { text: undefined, path: '-' }, subscribe: () => () => {} };

interface World {
  readonly runtimes: readonly AgentRuntime[];
  readonly workloads: ReadonlyMap<string, KubeObject>;
  readonly pods: readonly Pod[];
  readonly layersOf: (namespace: string) => Layers;
}

/** Everything that is wrong now, in the namespaces of the run. */
export async function complaints(
  client: Client,
  { namespaces, subjects }: Pick<Users, 'namespaces' | 'subjects'>,
  node: SimulatedNode,
): Promise<readonly string[]> {
  const world = await read(liveReader(client), namespaces);
  const byTarget = new Map(
    world.runtimes.map((runtime) => [keyOf(runtime.metadata.namespace, runtime.spec.targetRef), runtime]),
  );
  return [
    ...subjects.flatMap((subject) => ofWorkload(subject, world, byTarget)),
    ...world.runtimes.flatMap((runtime) => ofRuntime(runtime)),
    ...subjects
      .filter(({ object, hasRuntime }) => hasRuntime !== byTarget.has(keyOf(object.metadata.namespace, nameOf(object))))
      .map(({ object }) => `${textOf(object)}: its AgentRuntime is not as its user left it`),
    ...world.pods.flatMap((pod) => ofPod(pod, world, node)),
  ];
}

const nameOf = ({ kind, metadata }: KubeObject) => ({ kind, name: metadata.name ?? '' });
const keyOf = (
  namespace: string | undefined,
  { kind, name }: { readonly kind: string; readonly name: string },
): string => `${namespace ?? ''}/${kind}/${name}`;
const textOf = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.namespace ?? ''}/${metadata.name ?? ''}`;

async function read(live: LiveReader, namespaces: readonly string[]): Promise<World> {
  const isOurs = ({ metadata }: KubeObject): boolean => namespaces.includes(metadata.namespace ?? '');
  const runtimes = (await live.list(kinds.agentRuntime)).filter(isOurs);
  const lists = await Promise.all(Object.values(workloadKinds).map((kind) => live.list(kind)));
  const workloads = new Map(lists.flat().map((object) => [keyOf(object.metadata.namespace, nameOf(object)), object]));
  const watches = configWatches(install.namespace);
  const maps = await live.list(kinds.configMap);
  const reader = {
    get: (watch: { readonly namespace?: string; readonly name?: string }) =>
      maps.find(({ metadata }) => metadata.namespace === watch.namespace && metadata.name === watch.name),
    list: (_: unknown, where: { readonly namespace?: string } = {}) =>
      maps.filter(
        ({ metadata }) =>
          metadata.labels?.[labels.defaults] === 'true' &&
          (where.namespace === undefined || metadata.namespace === where.namespace),
      ),
  } as unknown as Reader;
  const layers = createLayerReader({
    watches,
    operatorNamespace: install.namespace,
    configFile: noFile,
    gatesFile: noFile,
  });
  const pods = (await live.list(kinds.pod)).filter(
    (pod) => isOurs(pod) && pod.metadata.labels?.[labels.type] === 'agent',
  );
  return { runtimes, workloads, pods, layersOf: (namespace) => layers.read(reader, namespace) };
}

function ofWorkload(
  { object, causes }: Subject,
  { workloads, pods, layersOf }: World,
  byTarget: ReadonlyMap<string, AgentRuntime>,
): readonly string[] {
  const { namespace = '' } = object.metadata;
  const live = workloads.get(keyOf(namespace, nameOf(object)));
  if (live === undefined) return [`${textOf(object)} is gone`];
  const runtime = byTarget.get(keyOf(namespace, nameOf(object)));
  const carried = carriedBy(live);
  // With pods any hash will do: `ofPod` looks at what they have.
  const wanted =
    runtime === undefined
      ? nothingCarried
      : {
          label: runtime.spec.type,
          templateLabel: runtime.spec.type,
          hash: pods.some((pod) => isPodOf(pod, runtime))
            ? runtime.status?.configHash
            : hashFor(runtime, configHash(layersOf(namespace), runtime.spec.type)),
          managedBy,
        };
  const generation = live.metadata.generation ?? 0;
  return [
    ...(isRolledOut(live) ? [] : [`${textOf(live)} is still being rolled out`]),
    ...(JSON.stringify(carried) === JSON.stringify(wanted)
      ? []
      : [`${textOf(live)} carries ${JSON.stringify(carried)}, wanted is ${JSON.stringify(wanted)}`]),
    ...(generation <= 1 + causes
      ? []
      : [`${textOf(live)} has generation ${generation} after ${causes} causes: it was restarted without need`]),
  ];
}

/** That of the layers, or the one from before where new pods come out as they did: status then says against which layers they were held. */
function hashFor({ status }: AgentRuntime, ofLayers: string): string {
  return (status?.layersHash === ofLayers ? status.configHash : undefined) ?? ofLayers;
}

/** Until then its pods change, and what is said of it with them. Of a Deployment alone: the others of the run have no pods. */
function isRolledOut(live: KubeObject): boolean {
  if (live.kind !== 'Deployment') return true;
  const { spec, status = {}, metadata } = live as KubeObject & Deployment;
  const { replicas = 1 } = spec;
  const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
  return status.observedGeneration === metadata.generation && counts.every((count = 0) => count === replicas);
}

interface Deployment {
  readonly spec: { readonly replicas?: number };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly updatedReplicas?: number;
    readonly availableReplicas?: number;
  };
}

function ofRuntime(runtime: AgentRuntime): readonly string[] {
  const { metadata, status } = runtime;
  const standing = standingOf(runtime);
  return [
    ...(metadata.deletionTimestamp === undefined
      ? []
      : [`${textOf(runtime)} is deleted and still has finalizers ${JSON.stringify(metadata.finalizers ?? [])}`]),
    ...(metadata.finalizers?.filter((one) => one === finalizer).length === 1
      ? []
      : [`${textOf(runtime)} has finalizers ${JSON.stringify(metadata.finalizers ?? [])}`]),
    ...(standing === 'Active/Configured' ? [] : [`${textOf(runtime)} says ${standing}: ${status?.message ?? ''}`]),
    ...(status?.observedGeneration === metadata.generation
      ? []
      : [
          `${textOf(runtime)}: its status is of generation ${status?.observedGeneration ?? 0}, not ${metadata.generation ?? 0}`,
        ]),
  ];
}

const isPodOf = ({ metadata }: Pod, runtime: AgentRuntime): boolean =>
  metadata.namespace === runtime.metadata.namespace && metadata.labels?.['app'] === runtime.spec.targetRef.name;

/** Whatever got in while webhooks came and went is injected, has the shape of now, and has the settings of now in force. */
function ofPod(pod: Pod, { runtimes, layersOf }: World, node: SimulatedNode): readonly string[] {
  const { namespace = '', annotations: own = {} } = pod.metadata;
  if (own[annotations.injected] === undefined) return [`${textOf(pod)} has the label and was not injected`];
  const runtime = runtimes.find((each) => isPodOf(pod, each));
  const sidecar = node.sidecarOf(pod);
  if (runtime === undefined || sidecar === undefined) return [`${textOf(pod)} has no AgentRuntime, or has not started`];
  const [layers, level] = [layersOf(namespace), sidecarLevel];
  const wanted = wantedSettingsIn(layers, runtime, { pod, level });
  const version = sidecar.settings.version();
  const { reason, message = '' } = conditionOf(runtime.status, 'ConfigPropagated') ?? {};
  const has = {
    shape: own[annotations.follows],
    stream: sidecar.problem() ?? 'open',
    version,
    said: message.includes(version) ? reason : message,
  };
  const should = {
    shape: followsAnnotation({ level, shape: shapeOf(layers, 'agent', level) }),
    stream: 'open',
    version: 'why' in wanted ? wanted.why : wanted.version,
    said: 'InForce',
  };
  const [is, ought] = [has, should].map((each) => JSON.stringify(each));
  return is === ought ? [] : [`${textOf(pod)} has ${is}, wanted is ${ought}`];
}
