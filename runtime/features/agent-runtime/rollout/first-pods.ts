/**
 * Scales down the pods that a new Deployment started just before it was enrolled, provided that they have never served
 * a call.
 */

import { kinds } from '../../../api/kinds.ts';
import type { Deployment, ReplicaSet } from '../../../api/kubernetes.ts';
import { labels } from '../../../api/names.ts';
import type { LiveReader, MergePatch } from '../../../engine/types.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { controllerUid } from '../../../workload/owner.ts';
import { selectorText } from '../../../workload/selector.ts';
import type { Workload } from '../../../workload/workload.ts';

/**
 * Returns the ReplicaSets to scale to zero. A rollout keeps old pods until new ones are ready, so an agent created just
 * before its AgentRuntime would serve without its proxy. The API server is queried only while such pods may exist.
 */
export async function readFirstPods(
  workload: Workload,
  unseen: number,
  live: LiveReader,
): Promise<readonly ReplicaSet[]> {
  const { status = {} } = workload.object as Deployment;
  const isReplaced = workload.rollout === 'running' && (status.updatedReplicas ?? 0) > 0;
  const mayBeThere = workload.row.kind === 'Deployment' && unseen > 0 && (status.readyReplicas ?? 0) === 0;
  if (!mayBeThere || !isReplaced || !enrolled(workload).complete) return [];
  const { namespace, key, uid } = workload;
  const deployment = await live.get(kinds.deployment, key);
  if (deployment === undefined || hasServed(deployment)) return [];
  // The selector may also match the ReplicaSets of another Deployment.
  const selector = `${selectorText(deployment.spec.selector)},!${labels.type}`;
  const unlabelled = await live.list(kinds.replicaSet, { namespace, labels: selector });
  return unlabelled.filter((each) => controllerUid(each)[0] === uid && each.spec?.replicas !== 0);
}

/** Whether the Deployment was ever available. It was not if `Available` has been False since just after its creation. */
function hasServed({ metadata, status }: Deployment): boolean {
  const available = status?.conditions?.find(({ type }) => type === 'Available');
  const created = Date.parse(metadata.creationTimestamp ?? '');
  return available?.status !== 'False' || !(Date.parse(available.lastTransitionTime ?? '') - created <= firstWrittenMs);
}

/** Kubernetes first writes a new Deployment's `Available` condition within this time. */
const firstWrittenMs = 10_000;

export function scaleToZero({ metadata }: ReplicaSet): MergePatch {
  const { namespace, name = '', uid } = metadata;
  return {
    target: { kind: kinds.replicaSet, namespace, name, uid },
    subresource: 'scale',
    body: { spec: { replicas: 0 } },
  };
}
