/**
 * The input (`Snapshot`) and output (`Judgement`) of the injection decision. Both the webhook and the CLI use these
 * types.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod } from '../../api/kubernetes.ts';
import type { Components } from '../../config/injection/components.ts';
import type { ConflictFacts, ConflictReason } from '../../config/injection/conflicts.ts';
import type { IdRanges } from '../../config/injection/id-ranges.ts';
import type { Effective, Layers } from '../../config/layers.ts';
import type { AdmissionDecision, AdmissionRequest } from '../../engine/types.ts';
import { restrictingLevel } from '../../workload/pod-security.ts';

/** The workload that owns a pod. */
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
  /** The ranges of user and group IDs that the namespace assigns, as on OpenShift. */
  readonly idRanges?: IdRanges | undefined;
  readonly owner: PodOwner | undefined;
  /** The AgentRuntime that targets the pod's workload; the oldest when there are several. */
  readonly runtime: AgentRuntime | undefined;
  /**
   * True if no AgentRuntime targets the pod's workload although the workload is still enrolled, for example during a
   * restore.
   */
  readonly isStray?: boolean;
  /** The reason for the quarantine, if the pod's workload is quarantined. */
  readonly quarantine?: string | undefined;
  readonly layers: Layers;
  /** The SPIFFE CSI driver is installed, and the pod may mount it. */
  readonly csiDriver: boolean;
  /** Why the pod may not mount the installed driver. */
  readonly csiRefusal?: string | undefined;
  /** The Service of the default `trace.endpoint` is known to exist. */
  readonly hasDefaultCollector?: boolean;
  /** Whether the API server supports init containers with `restartPolicy: Always` (1.29 and later). */
  readonly nativeSidecars: boolean;
  readonly operatorNamespace: string;
  /**
   * The host at which the proxy reaches the operator. Undefined when rebuilding a pod of a release whose proxy did not
   * connect to the operator.
   */
  readonly operatorHost: string | undefined;
  /**
   * Whether the webhook added the injected containers earlier in the same request, so that they did not come from the
   * pod's template.
   */
  readonly isAddedAtAdmission: boolean;
}

/** One step of the decision, as it is shown to the user. */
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

/** Why a pod is denied. `note` is the message for the user, including the remedy. */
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
  /** Maps each application container to the reason why it got no `OTEL_*` variables, or to undefined if it got them. */
  readonly untraced?: ReadonlyMap<string, string | undefined>;
}

export interface InjectionFacts {
  readonly snapshot: Snapshot;
  readonly pod: Pod;
  readonly effective: Effective;
  readonly components: Components;
}

/** Builds the input of the conflict checks, which are used for both pods and pod templates. */
export function conflictFacts({ snapshot, pod, effective, components }: InjectionFacts): ConflictFacts {
  const { namespace, namespaceLabels, idRanges, csiDriver, csiRefusal } = snapshot;
  const where = { namespace, restrictingLevel: restrictingLevel(namespaceLabels, snapshot.runtime), idRanges };
  return { pod, ...where, csiDriver, csiRefusal, effective, components };
}
