/** Sorts the ready pods of a workload into polling order, and picks the few from which the card is fetched. */

import type { Pod } from '../../../api/kubernetes.ts';
import type { PodEndpoint } from '../../../polling/types.ts';
import { isReady } from '../../../workload/pods.ts';

export interface ReadyPod {
  readonly name: string;
  /** The pod's IP addresses, with the primary address first. Never empty. */
  readonly addresses: readonly string[];
  /** The value of the pod's revision label, or an empty string if its kind of workload has no revisions. */
  readonly revision: string;
  readonly pod: Pod;
}

/**
 * The labels in which Kubernetes records a pod's revision. Deployments use the first, StatefulSets and DaemonSets the
 * second.
 */
const revisionLabels = ['pod-template-hash', 'controller-revision-hash'] as const;

/**
 * Returns the ready pods with the newest revision first. A revision's age is the age of its oldest pod. Within a
 * revision the oldest pod comes first, so that scaling up does not change the order.
 */
export function readyPods(pods: readonly Pod[]): readonly ReadyPod[] {
  const oldestFirst = pods
    .flatMap(readyPod)
    .sort((a, b) => inOrder(createdAt(a), createdAt(b)) || inOrder(a.name, b.name));
  return [...Map.groupBy(oldestFirst, ({ revision }) => revision)]
    .sort(([a, [oldestOfA]], [b, [oldestOfB]]) => inOrder(createdAt(oldestOfB), createdAt(oldestOfA)) || inOrder(a, b))
    .flatMap(([, ofRevision]) => ofRevision);
}

function readyPod(pod: Pod): readonly ReadyPod[] {
  const { metadata, status } = pod;
  const addresses = [status?.podIP ?? '', ...(status?.podIPs ?? []).map(({ ip }) => ip)].filter((ip) => ip !== '');
  if (!isReady(pod) || addresses.length === 0) return [];
  const revision = revisionLabels.map((label) => metadata.labels?.[label]).find((value) => value !== undefined) ?? '';
  return [{ name: metadata.name ?? '', addresses, revision, pod }];
}

/** The API server writes timestamps as RFC 3339 in UTC, so they can be sorted as strings. */
function createdAt(ready: ReadyPod | undefined): string {
  return ready?.pod.metadata.creationTimestamp ?? '';
}

export function inOrder(a: string, b: string): number {
  return a < b ? -1 : Number(a !== b);
}

const maxEndpoints = 8;

/**
 * Picks at most eight endpoints from `reached`, which lists the newest revision first. Two pods of the newest revision
 * are followed by one pod of each older revision, so that the card can still be fetched during a rollout whose new pods
 * do not serve it yet.
 */
export function candidatePods(reached: readonly PodEndpoint[]): readonly PodEndpoint[] {
  const [newest = [], ...older] = Map.groupBy(reached, ({ revision }) => revision).values();
  const early = [...newest.slice(0, 2), ...older.flatMap(([first]) => first ?? [])];
  return [...new Set([...early, ...reached])].slice(0, maxEndpoints);
}
