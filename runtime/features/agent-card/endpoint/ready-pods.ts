/** The ready pods of a workload, in polling order, and the few of them that are polled. */

import type { Pod } from '../../../api/kubernetes.ts';
import type { PodEndpoint } from '../../../polling/types.ts';
import { isReady } from '../../../workload/pods.ts';

export interface ReadyPod {
  readonly name: string;
  /** At least one; the first is of the pod's own family. */
  readonly addresses: readonly string[];
  /** As its controller labels it; empty for a kind that has none. */
  readonly revision: string;
  readonly pod: Pod;
}

/** Kubernetes' labels of a pod's revision: of a Deployment, of a StatefulSet or a DaemonSet. */
const revisionLabels = ['pod-template-hash', 'controller-revision-hash'] as const;

/** The newest revision comes first, judged by its oldest pod. Within a revision the oldest pod comes first, so scaling up keeps the order. */
export function readyPods(pods: readonly Pod[]): readonly ReadyPod[] {
  const oldestFirst = pods.flatMap(readyPod).sort((a, b) => inOrder(madeAt(a), madeAt(b)) || inOrder(a.name, b.name));
  return [...Map.groupBy(oldestFirst, ({ revision }) => revision)]
    .sort(([a, [oldestOfA]], [b, [oldestOfB]]) => inOrder(madeAt(oldestOfB), madeAt(oldestOfA)) || inOrder(a, b))
    .flatMap(([, ofRevision]) => ofRevision);
}

function readyPod(pod: Pod): readonly ReadyPod[] {
  const { metadata, status } = pod;
  const addresses = [status?.podIP ?? '', ...(status?.podIPs ?? []).map(({ ip }) => ip)].filter((ip) => ip !== '');
  if (!isReady(pod) || addresses.length === 0) return [];
  const revision = revisionLabels.map((label) => metadata.labels?.[label]).find((value) => value !== undefined) ?? '';
  return [{ name: metadata.name ?? '', addresses, revision, pod }];
}

/** RFC 3339 in UTC, as the API server writes it: text that sorts as the times do. */
function madeAt(ready: ReadyPod | undefined): string {
  return ready?.pod.metadata.creationTimestamp ?? '';
}

export function inOrder(a: string, b: string): number {
  return a < b ? -1 : Number(a !== b);
}

const maxEndpoints = 8;

/**
 * `reached` lists the newest revision first. Older revisions follow after two new pods, so that they still answer during a
 * rollout whose new pods serve no card yet.
 */
export function candidatePods(reached: readonly PodEndpoint[]): readonly PodEndpoint[] {
  const [newest = [], ...older] = Map.groupBy(reached, ({ revision }) => revision).values();
  const early = [...newest.slice(0, 2), ...older.flatMap(([first]) => first ?? [])];
  return [...new Set([...early, ...reached])].slice(0, maxEndpoints);
}
