/** Decides whether a workload's pods have caught up with its template, in the same way as `kubectl rollout status`. */

import type { DaemonSet, Deployment, StatefulSet } from '../api/kubernetes.ts';
import { member } from '../encoding/json.ts';
import type { KubeObject } from '../engine/types.ts';

/** A stuck rollout is also `running`. The caller decides how long to wait. */
export type Rollout = 'finished' | 'running';

/** A paused Deployment counts as `finished`, because none of its pods restarts until a person resumes it. */
export function deploymentRollout(deployment: Deployment): Rollout {
  if (!isObserved(deployment, deployment.status?.observedGeneration)) return 'running';
  if (deployment.spec?.paused === true) return 'finished';
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = deployment.status ?? {};
  const wanted = deployment.spec?.replicas ?? 1;
  const done = updatedReplicas >= wanted && replicas <= updatedReplicas && availableReplicas >= updatedReplicas;
  return done ? 'finished' : 'running';
}

/**
 * With a partition, only the pods at or above it are expected to be updated. With `OnDelete` none is, because a person
 * has to replace them.
 */
export function statefulSetRollout(set: StatefulSet): Rollout {
  if (!isObserved(set, set.status?.observedGeneration)) return 'running';
  if (!isRolling(set.spec?.updateStrategy)) return 'finished';
  const wanted = set.spec?.replicas ?? 1;
  const areReady = (set.status?.readyReplicas ?? 0) >= wanted;
  return areReady && isUpdated(set, wanted) ? 'finished' : 'running';
}

function isUpdated(set: StatefulSet, wanted: number): boolean {
  const { updatedReplicas = 0, currentRevision, updateRevision } = set.status ?? {};
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition;
  if (partition !== undefined) return updatedReplicas >= wanted - partition;
  return wanted === 0 || updateRevision === currentRevision;
}

/** With `OnDelete` the rollout counts as `finished`, because no pod restarts by itself. */
export function daemonSetRollout(set: DaemonSet): Rollout {
  if (!isObserved(set, set.status?.observedGeneration)) return 'running';
  if (!isRolling(set.spec?.updateStrategy)) return 'finished';
  const { desiredNumberScheduled = 0, updatedNumberScheduled = 0, numberAvailable = 0 } = set.status ?? {};
  return updatedNumberScheduled >= desiredNumberScheduled && numberAvailable >= desiredNumberScheduled
    ? 'finished'
    : 'running';
}

/** Whether the strategy is `RollingUpdate`, which is the default. */
export function isRolling(strategy: { readonly type?: string | undefined } | undefined): boolean {
  return (strategy?.type ?? 'RollingUpdate') === 'RollingUpdate';
}

/** Whether the workload's controller has seen the current spec. Until then, the status describes an older spec. */
export function isObserved(object: KubeObject, observed: number | undefined): boolean {
  return (object.metadata.generation ?? 0) <= (observed ?? 0);
}

/** Whether a Deployment's rollout removes no pod before its replacement runs. Kubernetes defaults both bounds to 25%. */
export function deploymentSurges(deployment: KubeObject): boolean {
  const spec = member(deployment, 'spec');
  if (member(spec, 'strategy', 'type') === 'Recreate') return false;
  const maxSurge = member(spec, 'strategy', 'rollingUpdate', 'maxSurge') ?? '25%';
  const maxUnavailable = member(spec, 'strategy', 'rollingUpdate', 'maxUnavailable') ?? '25%';
  return isAboveZero(maxSurge) && podsIn(maxUnavailable, Number(member(spec, 'replicas') ?? 1)) === 0;
}

/** Whether a DaemonSet's rollout starts the new pod on a node before it removes the old one. */
export function daemonSetSurges(set: KubeObject): boolean {
  return isAboveZero(member(set, 'spec', 'updateStrategy', 'rollingUpdate', 'maxSurge') ?? 0);
}

/** Kubernetes rounds `maxSurge` up, so any percentage above zero allows an extra pod. */
function isAboveZero(bound: unknown): boolean {
  return podsIn(bound, 100) > 0;
}

/** Converts a bound, which is a number of pods or a percentage of `all`, to a number of pods. It rounds down. */
function podsIn(bound: unknown, all: number): number {
  return typeof bound === 'string' ? Math.floor((Number.parseInt(bound, 10) * all) / 100) : Number(bound);
}
