/**
 * Manages the scheduling gate that keeps a pod from starting unprotected. The gate is removed from a pod that gets its
 * sidecars or is meant to run without them. It is added to a pod whose workload is enrolled but has no AgentRuntime.
 */

import type { Pod } from '../../api/kubernetes.ts';
import { protectionGate } from '../../api/names.ts';
import { member } from '../../encoding/json.ts';
import { mergePatched } from '../../encoding/merge-patch.ts';
import type { AdmissionDecision } from '../../engine/types.ts';
import { gateRemoval, isGated } from '../../workload/scheduling-gate.ts';
import type { InjectionReason, Snapshot } from './snapshot.ts';

/** The reasons that mean that a pod runs without sidecars on purpose. */
const deliberate: readonly string[] = [
  'ToolsNotInjected',
  'OptedOut',
  'InjectionOff',
  'NothingToInject',
] satisfies readonly InjectionReason[];

/**
 * Returns the decision with the gate removed or added. A pod that keeps the gate never starts, and the controller
 * replaces it once its workload is enrolled.
 */
export function withGateDecided(decision: AdmissionDecision<Pod>, snapshot: Snapshot): AdmissionDecision<Pod> {
  const pod = decision.kind === 'mutate' ? decision.object : snapshot.pod;
  if (decision.kind === 'deny' || pod === undefined) return decision;
  if (!isGated(pod.spec))
    return snapshot.isStray && decision.reason === 'NoAgentRuntime' ? withGateAdded(pod) : decision;
  const isProtected =
    decision.kind === 'mutate' || (decision.reason === 'AlreadyInjected' && snapshot.runtime !== undefined);
  if (isProtected || deliberate.includes(decision.reason)) {
    return { ...decision, kind: 'mutate', object: mergePatched(pod, { spec: gateRemoval(pod.spec) }) };
  }
  if (decision.reason !== 'NoAgentRuntime') return decision;
  const warning = `no AgentRuntime targets the workload of this pod, so the pod keeps the scheduling gate ${protectionGate} and does not start; create one`;
  return { ...decision, warnings: [warning] };
}

/**
 * Adds the gate to the pod. Kubernetes allows no gate on a pod that sets `nodeName`, so such a pod is denied instead.
 */
function withGateAdded(pod: Pod): AdmissionDecision<Pod> {
  const reason = 'NoAgentRuntime' satisfies InjectionReason;
  const note =
    'the workload of this pod is enrolled, but no AgentRuntime targets it, so the pod does not start; create one';
  if (member(pod.spec, 'nodeName')) return { kind: 'deny', reason, note };
  const schedulingGates = [...(pod.spec.schedulingGates ?? []), { name: protectionGate }];
  return { kind: 'mutate', reason, note, object: mergePatched(pod, { spec: { schedulingGates } }), warnings: [note] };
}
