/** Builds the restrictive NetworkPolicy that covers the pods of a deleted workload until the last of them is gone. */

import type { AgentCard } from '../../../api/agent-card.ts';
import { kinds } from '../../../api/kinds.ts';
import type { LabelSelector, Pod } from '../../../api/kubernetes.ts';
import { networkPolicyName } from '../../../api/names.ts';
import { canonicalJson } from '../../../encoding/canonical-json.ts';
import { sha256Hex } from '../../../encoding/digest.ts';
import type { KubeObject, Plan } from '../../../engine/types.ts';
import { declaredController, ownerOf } from '../../../workload/owner.ts';
import { listed } from '../other-policies.ts';
import { type PolicyRules, policyLabels } from '../policies.ts';

/** Each owner makes the object larger and costs the garbage collector one more check. */
const maxOwners = 100;

interface SelectedPods {
  readonly outliving: readonly Pod[];
  /** Other workloads whose pods have the same labels, each written as `KIND NAME`. */
  readonly others: readonly string[];
}

/**
 * Separates the pods that outlive the workload from the pods of other workloads. Pods of another workload, or of a
 * `successor` with the same name, must not own the policy, because it would then last as long as they do.
 */
export function classifyPods(card: AgentCard, pods: readonly Pod[], successor: KubeObject | undefined): SelectedPods {
  const target = `${card.spec.targetRef.kind} ${card.spec.targetRef.name}`;
  const replacedAt = successor?.metadata.creationTimestamp;
  const outliving: Pod[] = [];
  const others = new Set<string>();
  for (const pod of pods) {
    const { deletionTimestamp, creationTimestamp = '' } = pod.metadata;
    const workload = workloadNameOf(pod) ?? target;
    // Ignore the phase of a terminating pod. Controllers other than its kubelet set it, so the pod may still be
    // running.
    if (deletionTimestamp !== undefined) outliving.push(pod);
    else if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') continue;
    else if (workload !== target) others.add(workload);
    else if (replacedAt === undefined || creationTimestamp < replacedAt) outliving.push(pod);
  }
  return { outliving, others: [...others].toSorted() };
}

function workloadNameOf(pod: Pod): string | undefined {
  const controller = declaredController(pod);
  const owner = ownerOf(pod, () => 'unknown');
  const workload = controller === undefined || 'none' in owner ? controller : owner;
  return workload && `${workload.kind} ${workload.name}`;
}

/**
 * Returns the plan that creates the policy. The pods own the policy, so Kubernetes deletes it even if no operator runs.
 * Its name is unique, so a later workload cannot take it over.
 */
export function closePods(
  card: AgentCard,
  podSelector: LabelSelector,
  pods: SelectedPods,
  rules: PolicyRules,
): Plan<never> {
  if (pods.outliving.length === 0) return {};
  const { namespace = '', uid = '' } = card.metadata;
  const { targetRef } = card.spec;
  const name = networkPolicyName(targetRef.name, sha256Hex(canonicalJson({ uid, podSelector })).slice(0, 8));
  const ownerReferences = pods.outliving
    .toSorted((a, b) => endOf(b) - endOf(a))
    .slice(0, maxOwners)
    .map(({ metadata }) => ({ apiVersion: 'v1', kind: 'Pod', name: metadata.name ?? '', uid: metadata.uid ?? '' }));
  const { apiVersion, kind } = kinds.networkPolicy;
  const metadata = { namespace, name, labels: policyLabels(card), ownerReferences };
  const spec = { podSelector, policyTypes: ['Ingress', 'Egress'], ...rules };
  const create = [{ kind: kinds.networkPolicy, body: { apiVersion, kind, metadata, spec } }];
  if (pods.others.length === 0) return { create };
  const note = `NetworkPolicy ${name} closes the pods that outlive ${targetRef.kind} ${targetRef.name} until the last of them has ended. Until then it also closes the pods of ${listed(pods.others)}, which it selects as well. Give the pods of different workloads different labels.`;
  return {
    create,
    events: [{ type: 'Warning', reason: 'NetworkPolicySelectsOthers', action: 'EnforceNetworkPolicy', note }],
  };
}

/** Returns the end of the pod's grace period. A pod that is not terminating counts as ending last. */
function endOf({ metadata: { deletionTimestamp } }: Pod): number {
  return deletionTimestamp === undefined ? Number.MAX_SAFE_INTEGER : Date.parse(deletionTimestamp);
}
