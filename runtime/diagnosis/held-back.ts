/**
 * Finds the workloads that wait for an AgentRuntime that does not exist yet, and so have no condition that could say
 * so.
 */

import type { Undelivered } from '../api/carried-resources.ts';
import { protectionGate } from '../api/names.ts';
import { ownerOf } from '../workload/owner.ts';
import { type ClusterView, podsByRuntime } from './agent-states.ts';

export interface HeldBack {
  readonly namespace: string;
  /** The name of the AgentRuntime that is waiting to be applied, or else the name of the workload. */
  readonly name: string;
  /** The severity is `waiting` if the problem is expected to clear by itself. */
  readonly severity: 'error' | 'waiting';
  readonly message: string;
}

/**
 * Lists the resources that the operator has yet to apply, and then the workloads whose pods wait at the scheduling
 * gate.
 */
export function heldBackOf(view: ClusterView, undelivered: readonly Undelivered[]): readonly HeldBack[] {
  const carried = undelivered.map(({ kind, namespace, name, refusal }): HeldBack => {
    const what = `${kind} ${namespace}/${name}`;
    return refusal === undefined
      ? { namespace, name, severity: 'waiting', message: `${what} has not been applied by the operator yet.` }
      : { namespace, name, severity: 'error', message: `The operator could not apply ${what}: ${refusal}` };
  });
  const all = [...carried, ...gatedWorkloads(view)];
  return all.filter(
    ({ namespace, name }, at) =>
      at < carried.length || all.findIndex((each) => each.namespace === namespace && each.name === name) === at,
  );
}

function gatedWorkloads(view: ClusterView): readonly HeldBack[] {
  const { gatedPods: pods = [] } = view;
  const enrolled = new Set([...podsByRuntime({ ...view, pods }).values()].flat());
  return pods
    .filter((pod) => !enrolled.has(pod))
    .map((pod) => {
      const { namespace = '', name: podName = '' } = pod.metadata;
      const owner = ownerOf(pod, () => 'unknown');
      const { kind = 'workload', name } = 'none' in owner ? { kind: 'Pod', name: podName } : owner;
      const message = `${kind} ${namespace}/${name} has no AgentRuntime, so its pods wait at the scheduling gate ${protectionGate} and answer nothing. Apply its manifests again, or run: rossoctl enrol ${name} -n ${namespace} --apply`;
      return { namespace, name, severity: 'error', message };
    });
}
