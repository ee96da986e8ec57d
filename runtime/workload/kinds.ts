/** How the operator reads each kind of workload. The kinds themselves are listed in `runtime/api/kinds.ts`. */

import { type TargetKind, targetKindOf, targetKinds, type WorkloadKind } from '../api/kinds.ts';
import type { Job, PodTemplate } from '../api/kubernetes.ts';
import { member } from '../encoding/json.ts';
import type { Kind, KubeObject, Watch } from '../engine/types.ts';
import { keepTemplateObject } from './keep-workload.ts';
import { controllerUid } from './owner.ts';
import { daemonSetPods, deploymentPods, jobPods, noPods, type PodCounts, statefulSetPods } from './pod-counts.ts';
import {
  daemonSetRollout,
  daemonSetSurges,
  deploymentRollout,
  deploymentSurges,
  type Rollout,
  statefulSetRollout,
} from './rollout.ts';

/** The functions that differ between kinds. Each one is only ever called with an object of its own kind. */
interface KindBehaviour {
  /** Whether the pods have caught up with the template, as `kubectl rollout status` judges it. */
  rollout(this: void, object: KubeObject): Rollout;
  /** Counts pods from the workload's status. For a CronJob use `podCountsOf`, which adds up its Jobs. */
  pods(this: void, object: KubeObject): PodCounts;
  /** Whether a rollout starts each new pod before it removes the old one, and so needs room for both. */
  addsPodFirst(this: void, object: KubeObject): boolean;
  /** Whether the API server still accepts a change of the template's labels. */
  canLabelTemplate(this: void, object: KubeObject): boolean;
}

const usually = { rollout: (): Rollout => 'finished', addsPodFirst: () => false, canLabelTemplate: () => true };

const behaviours: Readonly<Record<WorkloadKind, KindBehaviour>> = {
  Deployment: { ...usually, rollout: deploymentRollout, pods: deploymentPods, addsPodFirst: deploymentSurges },
  StatefulSet: { ...usually, rollout: statefulSetRollout, pods: statefulSetPods },
  DaemonSet: { ...usually, rollout: daemonSetRollout, pods: daemonSetPods, addsPodFirst: daemonSetSurges },
  Job: { ...usually, pods: jobPods, canLabelTemplate: isNeverStarted },
  CronJob: { ...usually, pods: () => noPods },
};

/** The API server allows a change of a Job's template labels only while the Job is suspended and has never started. */
function isNeverStarted(job: Job): boolean {
  const { startTime, active, succeeded, failed } = job.status ?? {};
  const pods = (active ?? 0) + (succeeded ?? 0) + (failed ?? 0);
  return job.spec?.suspend === true && startTime === undefined && pods === 0;
}

/** Everything that differs between kinds of workload. All other code treats them alike. */
export interface WorkloadRow extends Pick<TargetKind, 'kind' | 'group' | 'shortName' | 'templatePath'>, KindBehaviour {
  /**
   * The cache keeps only the fields that `keepTemplateObject` names. Its index `owner` holds the uid of the controlling
   * object, by which the Jobs of a CronJob are found.
   */
  readonly watch: Watch;
  readonly template: (object: KubeObject) => PodTemplate | undefined;
  /** Whether a change of the template replaces running pods. For a Job or CronJob it only affects later runs. */
  readonly restartsPods: boolean;
}

function rowFor({ kind, group, shortName, object, templatePath, isLongRunning }: TargetKind): WorkloadRow {
  return Object.freeze({
    ...behaviours[kind],
    kind,
    group,
    ...(shortName !== undefined && { shortName }),
    templatePath,
    watch: Object.freeze({
      id: object.plural,
      kind: object,
      keep: (workload: KubeObject) => keepTemplateObject(workload, templatePath),
      indexes: { owner: controllerUid },
    }),
    template: (workload: KubeObject) => member(workload, ...templatePath) as PodTemplate | undefined,
    restartsPods: isLongRunning,
  });
}

export const workloadRows: readonly WorkloadRow[] = Object.freeze(targetKinds.map(rowFor));

/** Says that a kind is not supported, and lists those that are. */
export function unsupportedTarget({ apiVersion, kind }: Pick<Kind, 'apiVersion' | 'kind'>): string {
  const supported = workloadRows.map((row) => `${row.watch.kind.apiVersion} ${row.kind}`).join(', ');
  return `${apiVersion} ${kind} cannot be a target; supported are ${supported}`;
}

/** Returns the row for a reference to a workload, or undefined if its kind is not supported. */
export function rowOf(reference: Pick<Kind, 'apiVersion' | 'kind'>): WorkloadRow | undefined {
  const target = targetKindOf(reference);
  return workloadRows.find(({ kind }) => kind === target?.kind);
}
