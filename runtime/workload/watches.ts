/** The watches that several features share: passing the same constant shares one informer. */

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

/** Pods of enrolled workloads: labels, owners, our annotations, container names and ports (`keepPod`), phase, conditions and addresses. Index `owner`: the controller's uid. */
export const enrolledPods: Watch<Pod> = Object.freeze({
  id: 'enrolled-pods',
  kind: kinds.pod,
  labels: enrolled,
  keep: keepPod,
  indexes: { owner: controllerUid },
});

/**
 * ReplicaSets of enrolled Deployments (they inherit the template's labels). Indexes: `owner`, the controller's uid; `foreign`, `true`
 * if the controller is no Deployment.
 */
export const enrolledReplicaSets: Watch = Object.freeze({
  id: 'enrolled-replicasets',
  kind: kinds.replicaSet,
  labels: enrolled,
  metadataOnly: true,
  indexes: { owner: controllerUid, foreign: (replicaSet: KubeObject) => (isForeign(replicaSet) ? ['true'] : []) },
});

/** Whether something else than a Deployment controls the ReplicaSet. */
export function isForeign(replicaSet: KubeObject): boolean {
  return (declaredController(replicaSet)?.kind ?? 'Deployment') !== 'Deployment';
}

/** Index `selector` has one pair of each selector (`selectorIndex`). Querying every label of a pod thus finds each candidate Service once. */
export const services: Watch<Service> = Object.freeze({
  id: 'services',
  kind: kinds.service,
  keep: keepService,
  indexes: { selector: selectorPair },
});

/** Only the slices of headless Services. Index `service`: the Service's name. */
export const endpointSlices: Watch<EndpointSlice> = Object.freeze({
  id: 'endpointslices',
  kind: kinds.endpointSlice,
  labels: 'service.kubernetes.io/headless',
  keep: keepEndpointSlice,
  indexes: { service: serviceName },
});

/** Of `managedFields` it keeps the owners of Istio's ambient labels. */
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
 * Indexes: `target` by `targetIndex(ref)`; `targetName` for a pod whose owner's kind is unknown; `namespace` for queries that may
 * name an unwatched namespace.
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

/** The value under which index `target` finds the AgentRuntimes of a workload: `apps/Deployment/weather`. Combine with the namespace. */
export function targetIndex(ref: TargetRef): string {
  return workloadIndex({ group: groupOf(ref.apiVersion), kind: ref.kind }, ref.name);
}

/** The same value for a workload that is known by its group and kind, such as a row of the table of kinds. */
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

/** The value of index `selector` for one pair of labels. */
export function selectorIndex(key: string, value: string): string {
  return `${key}=${value}`;
}

/** The first pair by key: any one would do. */
function selectorPair({ spec }: Service): readonly string[] {
  const [first] = Object.entries(spec?.selector ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return first === undefined ? [] : [selectorIndex(...first)];
}

function serviceName({ metadata }: EndpointSlice): readonly string[] {
  const name = metadata.labels?.[serviceLabel];
  return name === undefined ? [] : [name];
}
