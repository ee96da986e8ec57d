/**
 * Reads pod counts from the status of each kind of workload. Unlike the operator's watch, that status also covers pods
 * from before the enrolment.
 */

import type { DaemonSet, Deployment, Job, StatefulSet, WorkloadCondition } from '../api/kubernetes.ts';
import { plainText, truncated } from '../encoding/plain-text.ts';
import type { KubeObject } from '../engine/types.ts';
import { daemonSetRollout, deploymentRollout, isObserved, isRolling, statefulSetRollout } from './rollout.ts';

export interface PodCounts {
  /** The desired number of pods. For a Job, it is 1 while the Job should be running. */
  readonly wanted: number;
  /** Pods of any template revision that have not ended. */
  readonly existing: number;
  /** How many of the existing pods are ready. */
  readonly ready: number;
  /** The object that should have created a pod by now and has not. Its events say why. */
  readonly lacking: { readonly kind: string; readonly name: string } | undefined;
  /** The API server's reason for refusing the next pod. Only a Deployment reports it. */
  readonly refusal: string | undefined;
}

export const noPods: PodCounts = Object.freeze({
  wanted: 0,
  existing: 0,
  ready: 0,
  lacking: undefined,
  refusal: undefined,
});

/** Sets `refusal` only while pods of the current template are missing, since the failure may concern an older template. */
export function deploymentPods(deployment: Deployment): PodCounts {
  const { spec, status = {} } = deployment;
  const wanted = spec?.replicas ?? 1;
  const isSeen = isObserved(deployment, status.observedGeneration);
  const fresh = isSeen ? (status.updatedReplicas ?? 0) : 0;
  const isDue = deploymentRollout(deployment) === 'running' && fresh < wanted;
  const failure = isDue && isSeen ? trueCondition(status.conditions, 'ReplicaFailure') : undefined;
  const refusal = failure === undefined ? undefined : plainRefusal(failure.message ?? '', deployment);
  const lacking = isDue && fresh === 0 ? kindAndName(deployment) : undefined;
  const { replicas: existing = 0, readyReplicas: ready = 0 } = status;
  return { wanted, existing, ready, lacking, refusal };
}

export function statefulSetPods(set: StatefulSet): PodCounts {
  const { replicas = 0, readyReplicas: ready = 0, availableReplicas = 0, observedGeneration } = set.status ?? {};
  const wanted = set.spec?.replicas ?? 1;
  // With ordered starts, only an unavailable earlier pod is a valid reason for the next one to be missing.
  const isShort = isObserved(set, observedGeneration) && replicas < wanted && availableReplicas >= replicas;
  const lacks = wanted > 0 && (isShort || lacksRenewed(set, wanted));
  return { wanted, existing: replicas, ready, lacking: lacks ? kindAndName(set) : undefined, refusal: undefined };
}

/** Whether the rollout should have created pods from the new template and has created none. */
function lacksRenewed(set: StatefulSet, wanted: number): boolean {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (!isRolling({ type }) || wanted <= (rollingUpdate?.partition ?? 0)) return false;
  const { updatedReplicas = 0, observedGeneration } = set.status ?? {};
  const isSeen = isObserved(set, observedGeneration);
  return statefulSetRollout(set) === 'running' && (!isSeen || updatedReplicas === 0);
}

export function daemonSetPods(set: DaemonSet): PodCounts {
  const { spec, status = {} } = set;
  const { desiredNumberScheduled: wanted = 0, currentNumberScheduled: existing = 0 } = status;
  const isRenewed = isRolling(spec?.updateStrategy) && daemonSetRollout(set) === 'running';
  const isSeen = isObserved(set, status.observedGeneration);
  const lacksNew = isRenewed && (!isSeen || (status.updatedNumberScheduled ?? 0) === 0);
  const lacks = wanted > 0 && (lacksNew || existing < wanted);
  const { numberReady: ready = 0 } = status;
  return { wanted, existing, ready, lacking: lacks ? kindAndName(set) : undefined, refusal: undefined };
}

/** A Job between retries does not count as lacking pods. */
export function jobPods(job: Job): PodCounts {
  const { startTime, active = 0, ready = 0, succeeded = 0, failed = 0, conditions } = job.status ?? {};
  const hasEnded = ['Complete', 'Failed'].some((type) => trueCondition(conditions, type) !== undefined);
  const isDue = job.spec?.suspend !== true && startTime !== undefined && !hasEnded;
  const hadNone = active + succeeded + failed === 0;
  return {
    wanted: isDue ? 1 : 0,
    existing: hasEnded ? 0 : active,
    ready: hasEnded ? 0 : ready,
    lacking: isDue && hadNone ? kindAndName(job) : undefined,
    refusal: undefined,
  };
}

export function sumOf(counts: readonly PodCounts[]): PodCounts {
  return {
    wanted: counts.reduce((sum, { wanted }) => sum + wanted, 0),
    existing: counts.reduce((sum, { existing }) => sum + existing, 0),
    ready: counts.reduce((sum, { ready }) => sum + ready, 0),
    lacking: counts.find(({ lacking }) => lacking !== undefined)?.lacking,
    refusal: undefined,
  };
}

function kindAndName({ kind, metadata }: KubeObject): NonNullable<PodCounts['lacking']> {
  return { kind, name: metadata.name ?? '' };
}

function trueCondition(
  conditions: readonly WorkloadCondition[] | undefined,
  type: string,
): WorkloadCondition | undefined {
  return conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

const maxRefusalLength = 600;

/**
 * Reduces the message to one line and removes the random suffix of the pod's name, so that the message stays the same
 * across retries.
 */
function plainRefusal(message: string, { metadata }: KubeObject): string {
  const name = (metadata.name ?? '').replaceAll(/[^a-z0-9-]/g, '.');
  const generated = new RegExp(`\\b${name}-[a-z0-9]{1,10}(-[a-z0-9]{1,5}|-)?(?![a-z0-9-])`, 'g');
  const line = plainText(message).replaceAll(/\s+/g, ' ');
  return truncated(line.replaceAll(generated, metadata.name ?? ''), maxRefusalLength) || 'no reason is given';
}
