/** Reads the inputs of the injection decision from the cache, and confirms cache misses with a live read. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap, Pod } from '../../api/kubernetes.ts';
import { known } from '../../api/readable.ts';
import { operatorHost } from '../../api/sidecar-stream.ts';
import { groupOf } from '../../api/target-ref.ts';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import { csiRefusalOf } from '../../config/injection/csi-driver.ts';
import { idRangesOf, sccAnnotation } from '../../config/injection/id-ranges.ts';
import { markerOf } from '../../config/injection/marker.ts';
import type { LayerReader } from '../../config/read.ts';
import { defaultCollector } from '../../config/schema/telemetry.ts';
import type { AdmissionRequest, KubeObject, LiveReader, OwnerReference, Reader, Watch } from '../../engine/types.ts';
import { readIsEnrolled } from '../../workload/find.ts';
import { declaredController, matches, type Owner, ownerOf } from '../../workload/owner.ts';
import { firstRuntime } from '../../workload/precedence.ts';
import { closesAnyIn, quarantineReasonOf } from '../../workload/quarantine.ts';
import {
  agentRuntimes,
  csiDrivers,
  enrolledReplicaSets,
  namespaces,
  services,
  targetIndex,
} from '../../workload/watches.ts';
import { templateOf, templateOfDryRun, wasAddedAtAdmission } from './already-injected/reinvocation.ts';
import { type Basics, basicEligibility } from './eligibility.ts';
import { malformation } from './shape.ts';
import { type PodOwner, type Snapshot, unknownOwner } from './snapshot.ts';

export interface Sources {
  readonly reader: Reader;
  readonly live: LiveReader;
  readonly layers: LayerReader;
  /** Whether the API server is 1.29 or later. */
  readonly nativeSidecars: () => boolean;
  readonly operatorNamespace: string;
  /** The name of the operator's Service, if it is not the default. */
  readonly webhookService?: string;
  readonly quarantine: Watch<ConfigMap>;
}

/**
 * Collects the snapshot that `judge` decides on. A failed read throws, which denies the pod.
 *
 * With a warm cache, the API server is called only for a pod that claims to be injected or belongs to a Job. Pods that
 * labels or feature gates rule out need no request, so the kill switch works even without the API server. The exception
 * is a namespace with a quarantined agent, where the owner of every new pod is looked up.
 */
export async function gather(request: AdmissionRequest<Pod>, sources: Sources): Promise<Snapshot> {
  const { reader, layers, nativeSidecars, operatorNamespace } = sources;
  const { operation, object: pod, namespace } = request;
  const basics = { operation, pod, namespace, operatorNamespace, layers: layers.lastGood(reader, namespace) };
  const nothing = {
    operatorHost: undefined,
    namespaceLabels: {},
    owner: undefined,
    runtime: undefined,
    csiDriver: false,
    isAddedAtAdmission: false,
  };
  if (pod === undefined || malformation(pod) !== undefined || isRuledOut(basics, sources)) {
    return { ...basics, ...nothing, nativeSidecars: nativeSidecars() };
  }
  // `ownerOf` is pure, so the ReplicaSet or Job between the pod and its workload is read first.
  const controller = declaredController(pod);
  const intermediate = controller && (await readIntermediateOwner(controller, namespace, sources));
  const owner = ownerOf(pod, () => intermediate ?? 'unknown');
  const runtime = await readRuntime(owner, namespace, sources);
  const found = await readNamespace(pod, namespace, sources);
  const driver = reader.get(csiDrivers, { name: spiffeCsiDriver });
  const csiRefusal = csiRefusalOf(driver, found);
  return {
    ...basics,
    namespaceLabels: found?.metadata.labels ?? {},
    namespaceAnnotations: found?.metadata.annotations,
    idRanges: idRangesOf(found?.metadata.annotations),
    owner: podOwner(owner),
    runtime,
    isStray: runtime === undefined && (await readIsEnrolled(pod, podOwner(owner), namespace, sources.live)),
    quarantine: quarantineReasonOf(reader, sources.quarantine, { namespace, runtime, workload: podOwner(owner) }),
    csiDriver: driver !== undefined && csiRefusal === undefined,
    csiRefusal,
    // An install that does not watch the collector's namespace cannot tell. It adds tracing variables only if
    // `trace.endpoint` is set.
    hasDefaultCollector: known(() => reader.get(services, defaultCollector)) !== undefined,
    nativeSidecars: nativeSidecars(),
    operatorHost: operatorHost({ namespace: operatorNamespace, webhookService: sources.webhookService }),
    isAddedAtAdmission: await readIsAddedAtAdmission(pod, owner, request, sources),
  };
}

function isRuledOut(basics: Basics, { reader, quarantine }: Sources): boolean {
  const mayBeQuarantined = basics.operation === 'CREATE' && closesAnyIn(reader, quarantine, basics.namespace);
  return !mayBeQuarantined && basicEligibility(basics).settled !== undefined;
}

/**
 * Reads the Namespace, from the API server if the cache lacks it or is out of date. Its Pod Security level and user ID
 * range must not be guessed. OpenShift adds the range shortly after the namespace is created and before it admits any
 * pod there, so a pod with an SCC annotation means that the range exists.
 */
async function readNamespace({ metadata }: Pod, name: string, { reader, live }: Sources) {
  const cached = reader.get(namespaces, { name });
  const isBehind = metadata.annotations?.[sccAnnotation] !== undefined && !idRangesOf(cached?.metadata.annotations);
  return cached === undefined || isBehind ? await live.get(kinds.namespace, { name }) : cached;
}

/**
 * Whether this webhook added the pod's injected containers earlier in the same request. To find out, it reads the pod's
 * template from the API server.
 */
async function readIsAddedAtAdmission(
  pod: Pod,
  owner: Owner,
  request: AdmissionRequest<Pod>,
  sources: Sources,
): Promise<boolean> {
  if (markerOf(pod).state !== 'claimed') return false;
  const { user, namespace, dryRun } = request;
  const isOurDryRun = dryRun && user.startsWith(`system:serviceaccount:${sources.operatorNamespace}:`);
  const template = isOurDryRun ? templateOfDryRun(owner) : templateOf(pod, user);
  const found = template && (await sources.live.get(template.kind, { namespace, name: template.name }));
  return found !== undefined && wasAddedAtAdmission(pod, found);
}

/** The AgentRuntime with the highest precedence among those that target the owner. */
export function runtimeOf(owner: Owner, runtimes: readonly AgentRuntime[]): AgentRuntime | undefined {
  return firstRuntime(runtimes.filter(({ spec }) => matches(owner, spec.targetRef)));
}

/**
 * Finds the AgentRuntime that targets the owner. If the cache has none, that is confirmed with one request to the API
 * server.
 */
async function readRuntime(
  owner: Owner,
  namespace: string,
  { reader, live }: Sources,
): Promise<AgentRuntime | undefined> {
  if ('none' in owner) return undefined;
  const { kind, group, name } = owner;
  const index =
    kind === undefined || group === undefined
      ? { name: 'targetName', value: name }
      : { name: 'target', value: targetIndex({ apiVersion: `${group}/v1`, kind, name }) };
  const cached = runtimeOf(owner, reader.list(agentRuntimes, { namespace, index }));
  return cached ?? runtimeOf(owner, await live.list(kinds.agentRuntime, { namespace }));
}

async function readIntermediateOwner(
  owner: OwnerReference,
  namespace: string,
  { reader, live }: Sources,
): Promise<KubeObject | undefined> {
  const key = { namespace, name: owner.name };
  switch (`${groupOf(owner.apiVersion)}/${owner.kind}`) {
    case 'apps/ReplicaSet': {
      const cached = reader.get(enrolledReplicaSets, key);
      return cached?.metadata.uid === owner.uid ? cached : await live.get(kinds.replicaSet, key);
    }
    case 'batch/Job':
      return await live.get(kinds.job, key);
    default:
      return undefined;
  }
}

/** Converts the owner to the kind and name that messages show. */
export function podOwner(owner: Owner): PodOwner | undefined {
  return 'none' in owner ? undefined : { kind: owner.kind ?? unknownOwner, name: owner.name };
}
