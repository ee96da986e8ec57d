/**
 * Builds the `kubectl` command that stops all pods of a workload without deleting it. Messages suggest it when a
 * quarantine cannot close the pods, because it works without the operator.
 */

import type { WorkloadKind } from '../api/kinds.ts';
import type { TargetRef } from '../api/target-ref.ts';

const suspend = `-p '{"spec":{"suspend":true}}'`;
/** No node has this label, so a DaemonSet removes its pods from all of them. */
const noNode = `-p '{"spec":{"template":{"spec":{"nodeSelector":{"rossoctl.io/stopped":"true"}}}}}'`;

/**
 * Returns undefined for a kind that cannot be enrolled. Nothing is quoted, because the schema of `targetRef` allows no
 * character that a shell would interpret.
 */
export function stopCommand(namespace: string, { kind, name }: Pick<TargetRef, 'kind' | 'name'>): string | undefined {
  const kubectl = `kubectl -n ${namespace}`;
  const runs = `$(${kubectl} get cronjob ${name} -o jsonpath='{.status.active[*].name}')`;
  const commands: Readonly<Record<WorkloadKind, string>> = {
    Deployment: `${kubectl} scale deployment ${name} --replicas=0`,
    StatefulSet: `${kubectl} scale statefulset ${name} --replicas=0`,
    DaemonSet: `${kubectl} patch daemonset ${name} ${noNode}`,
    Job: `${kubectl} patch job ${name} ${suspend}`,
    CronJob: `${kubectl} patch cronjob ${name} ${suspend} && for job in ${runs}; do ${kubectl} patch job "$job" ${suspend}; done`,
  };
  return Object.hasOwn(commands, kind) ? commands[kind as WorkloadKind] : undefined;
}
