/** Removes the scheduling gate from a pod that gets its sidecars, or that is meant to run without them. */

import type { Pod } from '../api/kubernetes.ts';
import { protectionGate } from '../api/names.ts';
import { mergePatched } from '../encoding/merge-patch.ts';
import type { AdmissionDecision } from '../engine/types.ts';
import { gateRemoval, isGated } from '../workload/scheduling-gate.ts';
import type { InjectionReason, Snapshot } from './snapshot.ts';

/** The reasons for which a pod gets no sidecars because somebody chose so. */
const deliberate: readonly string[] = [
  'ToolsNotInjected',
  'OptedOut',
  'InjectionOff',
  'NothingToInject',
] satisfies readonly InjectionReason[];

/** Any other pod keeps the gate, so it never starts. The controller replaces it when its workload is enrolled. */
export function withGateDecided(decision: AdmissionDecision<Pod>, snapshot: Snapshot): AdmissionDecision<Pod> {
  const pod = decision.kind === 'mutate' ? decision.object : snapshot.pod;
  if (decision.kind === 'deny' || pod === undefined || !isGated(pod.spec)) return decision;
  const isProtected =
    decision.kind === 'mutate' || (decision.reason === 'AlreadyInjected' && snapshot.runtime !== undefined);
  if (isProtected || deliberate.includes(decision.reason)) {
    return { ...decision, kind: 'mutate', object: mergePatched(pod, { spec: gateRemoval(pod.spec) }) };
  }
  if (decision.reason !== 'NoAgentRuntime') return decision;
  const warning = `no AgentRuntime targets the workload of this pod, so the pod keeps the scheduling gate ${protectionGate} and does not start; create one`;
  return { ...decision, warnings: [warning] };
}
