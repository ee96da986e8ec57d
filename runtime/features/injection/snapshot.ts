/** What the injection decision knows and what it concludes: the values that pass between `gather`, `judge` and the command line. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod } from '../../api/kubernetes.ts';
import type { Components } from '../../config/injection/components.ts';
import type { ConflictFacts, ConflictReason } from '../../config/injection/conflicts.ts';
import type { IdRanges } from '../../config/injection/id-ranges.ts';
import type { Effective, Layers } from '../../config/layers.ts';
import type { AdmissionDecision, AdmissionRequest } from '../../engine/types.ts';
import { restrictingLevel } from '../../workload/pod-security.ts';

/** The workload behind a pod, as far as the decision and its messages need it. */
export interface PodOwner {
  readonly kind: string;
  readonly name: string;
}

/** The `kind` of an owner that is guessed from the pod's name because there is no owner reference. */
export const unknownOwner = 'workload';

/** Everything the decision depends on: the pod and the cluster's state at that moment. */
export interface Snapshot {
  readonly operation: AdmissionRequest['operation'];
  /** Absent on DELETE, and when the request is not about a pod. */
  readonly pod: Pod | undefined;
  /** Taken from the request, since the pod often has none. */
  readonly namespace: string;
  readonly namespaceLabels: Readonly<Record<string, string>>;
  readonly namespaceAnnotations?: Readonly<Record<string, string>> | undefined;
  /** The users and groups that the namespace allots, if it does. */
  readonly idRanges?: IdRanges | undefined;
  readonly owner: PodOwner | undefined;
  /** The AgentRuntime that targets the pod's workload; the oldest when there are several. */
  readonly runtime: AgentRuntime | undefined;
  /** There is no AgentRuntime, but the pod's workload is still enrolled, as in the middle of a restore. */
  readonly isStray?: boolean;
  /** Why the pod's workload is closed, if it is. */
  readonly quarantine?: string | undefined;
  readonly layers: Layers;
  /** The SPIFFE CSI driver is installed, and the pod may mount it. */
  readonly csiDriver: boolean;
  /** Why the pod may not mount the installed driver. */
  readonly csiRefusal?: string | undefined;
  /** The Service of the default `trace.endpoint` is known to exist. */
  readonly hasDefaultCollector?: boolean;
  /** The API server knows init containers with `restartPolicy: Always` (1.29 and later). */
  readonly nativeSidecars: boolean;
  readonly operatorNamespace: string;
  /** Where the proxy reaches the operator (`operatorHost`). Undefined rebuilds a pod of a release in which it did not. */
  readonly operatorHost: string | undefined;
  /** Our containers were added earlier in the same request: the pod's template has none of them. */
  readonly isAddedAtAdmission: boolean;
}

/** One step of the decision, for people. */
export interface DecisionStep {
  readonly step: string;
  readonly passed: boolean;
  readonly reason: string;
}

/** The reasons of a decision, a bounded set because they are metric labels. */
export type InjectionReason =
  | 'Injected'
  | 'NotAPod'
  | 'NotACreate'
  | 'SystemNamespace'
  | 'NotLabelled'
  | 'ToolsNotInjected'
  | 'OptedOut'
  | 'InjectionOff'
  | 'NoAgentRuntime'
  | 'AlreadyInjected'
  | 'NothingToInject'
  | 'InvalidPod'
  | 'ConfigInvalid'
  | 'PortConflict'
  | 'Quarantined'
  | ConflictReason;

/** A request refused: the reason and one sentence with the remedy. */
export interface PodRefusal {
  readonly reason: InjectionReason;
  readonly note: string;
}

/** The decision with everything that led to it. */
export interface Judgement {
  readonly decision: AdmissionDecision<Pod>;
  readonly steps: readonly DecisionStep[];
  /** Absent when the decision ended before components were looked at. */
  readonly components?: Components | undefined;
  /** Absent when the decision ended before configuration was looked at. */
  readonly effective?: Effective | undefined;
  /** The SPIFFE ID that the pod will have, derived as in the controller. Absent without SPIFFE. */
  readonly identity?: string | undefined;
  /** For each application container, why it got no `OTEL_*` variables; undefined if it did. */
  readonly untraced?: ReadonlyMap<string, string | undefined>;
}

export interface InjectionFacts {
  readonly snapshot: Snapshot;
  readonly pod: Pod;
  readonly effective: Effective;
  readonly components: Components;
}

/** The input of the conflict rules, which pods share with templates. */
export function conflictFacts({ snapshot, pod, effective, components }: InjectionFacts): ConflictFacts {
  const { namespace, namespaceLabels, idRanges, csiDriver, csiRefusal } = snapshot;
  const where = { namespace, restrictingLevel: restrictingLevel(namespaceLabels, snapshot.runtime), idRanges };
  return { pod, ...where, csiDriver, csiRefusal, effective, components };
}
