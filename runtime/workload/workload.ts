/**
 * Defines `Workload`, a uniform view of a Deployment, StatefulSet, DaemonSet, Job or CronJob. Whatever differs between
 * the kinds is in its `row`, from `kinds.ts`.
 */

import type { PodTemplate } from '../api/kubernetes.ts';
import type { TargetRef } from '../api/target-ref.ts';
import type { KubeObject, ObjectKey } from '../engine/types.ts';
import type { WorkloadRow } from './kinds.ts';
import type { Rollout } from './rollout.ts';

type StringMap = Readonly<Record<string, string>>;

export interface Workload {
  readonly row: WorkloadRow;
  /** The Kubernetes object from which all other fields are derived. */
  readonly object: KubeObject;
  readonly key: ObjectKey;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** A reference with the API version that the operator reads, for example `apps/v1`. */
  readonly ref: TargetRef;
  readonly labels: StringMap;
  readonly templateLabels: StringMap;
  readonly templateAnnotations: StringMap;
  /** The ServiceAccount that the template names. Undefined means the namespace's default ServiceAccount. */
  readonly serviceAccount: string | undefined;
  readonly rollout: Rollout;
}

/** Never throws, even for an object without a template. */
export function workloadOf(row: WorkloadRow, object: KubeObject): Workload {
  const { namespace = '', name = '', uid = '', labels = {} } = object.metadata;
  return {
    row,
    object,
    key: { namespace, name },
    namespace,
    name,
    uid,
    ref: { apiVersion: row.watch.kind.apiVersion, kind: row.kind, name },
    labels,
    ...templateFacts(row.template(object)),
    rollout: row.rollout(object),
  };
}

function templateFacts(template: PodTemplate | undefined) {
  const { metadata, spec } = template ?? {};
  return {
    templateLabels: metadata?.labels ?? {},
    templateAnnotations: metadata?.annotations ?? {},
    serviceAccount: spec?.serviceAccountName || undefined,
  };
}
