/**
 * Defines the watches that several features use. Features that pass the same constant to the engine share one informer
 * and one cache.
 */

import { type AgentRuntime, agentTypes } from '../api/agent-runtime.ts';
import { ambientLabelsOf } from '../api/istio.ts';
import { kinds } from '../api/kinds.ts';
import type { EndpointSlice, Pod, Service } from '../api/kubernetes.ts';
import { labels } from '../api/names.ts';
import { groupOf, type TargetRef } from '../api/target-ref.ts';
import type { KubeObject, Reader, Watch } from '../engine/types.ts';
import { keepPod } from './keep-pod.ts';
import { keepEndpointSlice, keepService, serviceLabel } from './keep-service.ts';
import { controllerUid, declaredController } from './owner.ts';

const enrolled = `${labels.type} in (${agentTypes.join(',')})`;

/**
 * The pods of enrolled workloads, stripped down by `keepPod`. The index `owner` finds them by their controller's uid.
 */
export const enrolledPods: Watch<Pod> = Object.freeze({
  id: 'enrolled-pods',
  kind: kinds.pod,
  labels: enrolled,
  keep: keepPod,
  indexes: { owner: controllerUid },
});

/**
 * The ReplicaSets of enrolled Deployments, which inherit the template's labels. The index `owner` finds them by their
 * controller's uid. The index `foreign` has the value `true` for those that no Deployment controls.
 */
export const enrolledReplicaSets: Watch = Object.freeze({
  id: 'enrolled-replicasets',
  kind: kinds.replicaSet,
  labels: enrolled,
  metadataOnly: true,
  indexes: { owner: controllerUid, foreign: (replicaSet: KubeObject) => (isForeign(replicaSet) ? ['true'] : []) },
});

/** Whether something other than a Deployment controls the ReplicaSet. */
export function isForeign(replicaSet: KubeObject): boolean {
  return (declaredController(replicaSet)?.kind ?? 'Deployment') !== 'Deployment';
}

/**
 * The index `selector` holds one label of each Service's selector (`selectorIndex`). Querying it for every label of a
 * pod therefore finds each candidate Service exactly once.
 */
export const services: Watch<Service> = Object.freeze({
  id: 'services',
  kind: kinds.service,
  keep: keepService,
  indexes: { selector: selectorPair },
});

/** Only the slices of headless Services are watched. The index `service` finds them by the Service's name. */
export const endpointSlices: Watch<EndpointSlice> = Object.freeze({
  id: 'endpointslices',
  kind: kinds.endpointSlice,
  labels: 'service.kubernetes.io/headless',
  keep: keepEndpointSlice,
  indexes: { service: serviceName },
});

/** From `managedFields`, only the entries that own Istio's ambient labels are cached. */
export const namespaces: Watch = Object.freeze({
  id: 'namespaces',
  kind: kinds.namespace,
  metadataOnly: true,
  keep: ({ apiVersion, kind, metadata: { managedFields = [], ...metadata } }: KubeObject) => {
    const owners = managedFields.filter((entry) => ambientLabelsOf(entry).length > 0);
    return { apiVersion, kind, metadata: owners.length === 0 ? metadata : { ...metadata, managedFields: owners } };
  },
});

export const serviceAccounts: Watch = Object.freeze({
  id: 'serviceaccounts',
  kind: kinds.serviceAccount,
  metadataOnly: true,
});

/** The SPIFFE CSI driver, when the cluster has one. */
export const csiDrivers: Watch = Object.freeze({
  id: 'csidrivers',
  kind: kinds.csiDriver,
  name: 'csi.spiffe.io',
  metadataOnly: true,
});

/**
 * The index `target` finds AgentRuntimes by `targetIndex(ref)`. `targetName` finds them by the target's name alone, for
 * a pod whose owner's kind is unknown. `namespace` is for queries that may name a namespace that is not watched.
 */
export const agentRuntimes: Watch<AgentRuntime> = Object.freeze({
  id: 'agentruntimes',
  kind: kinds.agentRuntime,
  indexes: {
    target: (runtime: AgentRuntime) => (runtime.spec?.targetRef ? [targetIndex(runtime.spec.targetRef)] : []),
    namespace: ({ metadata }: AgentRuntime) => [metadata.namespace ?? ''],
    targetName: (runtime: AgentRuntime) => (runtime.spec?.targetRef ? [runtime.spec.targetRef.name] : []),
  },
});

/**
 * Returns a workload's value in the index `target`, such as `apps/Deployment/weather`. Query it together with the
 * namespace.
 */
export function targetIndex(ref: TargetRef): string {
  return workloadIndex({ group: groupOf(ref.apiVersion), kind: ref.kind }, ref.name);
}

/** Works like `targetIndex` for a workload that is known by its group and kind. */
export function workloadIndex(
  { group, kind }: { readonly group: string; readonly kind: string },
  name: string,
): string {
  return `${group}/${kind}/${name}`;
}

/** The AgentRuntimes that target a workload, including those being deleted. */
export function runtimesTargeting(reader: Reader, namespace: string | undefined, ref: TargetRef) {
  return reader.list(agentRuntimes, { namespace, index: { name: 'target', value: targetIndex(ref) } });
}

/** Returns a label's value in the index `selector`. */
export function selectorIndex(key: string, value: string): string {
  return `${key}=${value}`;
}

/** Picks the selector's first label in key order. Any one label would do. */
function selectorPair({ spec }: Service): readonly string[] {
  const [first] = Object.entries(spec?.selector ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return first === undefined ? [] : [selectorIndex(...first)];
}

function serviceName({ metadata }: EndpointSlice): readonly string[] {
  const name = metadata.labels?.[serviceLabel];
  return name === undefined ? [] : [name];
}
