/** The values that pass from `observe` through `track` to `decide`. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap, Pod, ReplicaSet, Service } from '../../api/kubernetes.ts';
import type { Follows } from '../../config/injection/follows.ts';
import type { IdRanges } from '../../config/injection/id-ranges.ts';
import type { PodSettings } from '../../config/injection/pod-settings.ts';
import type { WantedSettings } from '../../config/injection/wanted-settings.ts';
import type { Effective, LayerProblem, Layers } from '../../config/layers.ts';
import type { Registrar } from '../../config/registrars.ts';
import type { ObjectMeta, OwnerReference } from '../../engine/types.ts';
import type { Target } from '../../workload/find.ts';
import type { PodCounts } from '../../workload/pod-counts.ts';
import type { Quarantine } from '../../workload/quarantine.ts';
import type { PodTrouble } from '../../workload/readiness/pod-trouble.ts';
import type { ServiceTarget } from '../../workload/services.ts';
import type { PodEntry } from '../../workload/sidecars/ledger-types.ts';
import type { Workload } from '../../workload/workload.ts';
import type { ConflictState } from './field-conflicts.ts';
import type { EnrolmentObstacle } from './obstacles.ts';
import type { Progress } from './quarantine/progress.ts';
import type { RolloutSlot } from './rollout/slots.ts';
import type { PodObstacle } from './rollout/stuck-pods.ts';
import type { SidecarHealth } from './sidecar-health/poller.ts';

/** A running pod of the target, reduced to what status reports. */
export interface PodFacts {
  readonly name: string;
  /** It carries our marker and our containers: it was injected. */
  readonly isInjected: boolean;
  /** It waits at our scheduling gate, so it is not open even without sidecars. */
  readonly isGated?: boolean;
  /** The hash it was built from. */
  readonly hash: string | undefined;
  /** It was built with the compiled defaults of this release. */
  readonly hasOurDefaults: boolean;
  /** What it was built from; undefined for a pod that an earlier release injected. */
  readonly settings: PodSettings | undefined;
  /** For a pod without `settings`, the variables that an AgentRuntime can set: a literal, or null for a reference. Empty if unknown. */
  readonly variables: Readonly<Record<string, string | null>>;
  readonly createdAt: string;
  /** Why the pod is not ready, or may soon fail again. */
  readonly troubles: readonly PodTrouble[];
  readonly hasProxy?: boolean;
  /** Absent if its sidecar takes no settings while it runs. */
  readonly follows?: Follows | undefined;
  /** The revision of the template that it was made from, as its controller labels it. */
  readonly revision?: string | undefined;
  /** Its containers have been started. */
  readonly isStarted?: boolean;
  /** The epoch time since which it is ready; absent while it is not. */
  readonly readyMs?: number | undefined;
  /** Absent if it has not connected to this holder of the Lease. */
  readonly entry?: PodEntry | undefined;
  /** What it is to have in force; absent if it does not follow, or nothing can be sent. */
  readonly wanted?: WantedSettings | undefined;
  /** What it would be sent from the last good layers, while one is broken. */
  readonly fallback?: WantedSettings | undefined;
  /** It was created open and is to be closed, or the reverse. */
  readonly hasOtherQuarantine?: boolean;
  /** The health report of its sidecar. */
  readonly sidecar?: SidecarHealth | undefined;
  /** Where Services send its callers. Absent while it is not ready, or Services cannot be read. */
  readonly targets?: readonly ServiceTarget[] | undefined;
}

/** The configuration of the namespace with the AgentRuntime on top. */
export interface Usable {
  readonly kind: 'usable';
  /** The hash of all layers except the AgentRuntime, of which only the sidecar's resources count (`workloadHash`). */
  readonly hash: string;
  readonly layers: Layers;
  /** The configuration without the AgentRuntime, as written to the namespace's ConfigMap. */
  readonly shared: Effective;
  readonly effective: Effective;
  readonly registrars: readonly Registrar[];
  /** The text stored as a fallback for when a layer breaks (`namespaceText`). */
  readonly lastGood: string;
  readonly warnings: readonly string[];
}

export interface Broken {
  readonly kind: 'broken';
  readonly problems: readonly LayerProblem[];
  /** The fallback that new pods are built from; absent if they are refused. */
  readonly fallback?: Usable | undefined;
  /** See `Layers.fallbacks`. */
  readonly fallbacks?: readonly string[] | undefined;
}

export type Configuration = Usable | Broken;

export interface NamespaceFacts {
  readonly labels: Readonly<Record<string, string>>;
  readonly idRanges?: IdRanges | undefined;
  /** Nothing can be created in it any more. */
  readonly isTerminating: boolean;
}

/** What `track` knows of the running pods. Times are epoch milliseconds. */
export interface RunningPods {
  readonly pods: readonly PodFacts[];
  /** See `LedgerReader.openedMs`. Without it every change restarts pods. */
  readonly portOpenedMs?: number | undefined;
  /** When pods that follow were first missed; absent if there are some, or were none. */
  readonly podsGoneMs?: number | undefined;
  readonly nowMs: number;
}

/** The input of `enrolmentStepOf`. */
export interface Facts extends Partial<RunningPods> {
  readonly runtime: AgentRuntime;
  readonly target: Target;
  /** The other AgentRuntimes with this target that are not being deleted, in order of precedence. */
  readonly siblings: readonly AgentRuntime[];
  readonly configuration: Configuration;
  readonly namespace: NamespaceFacts;
  /** The install injects only in namespaces labelled `rossoctl-enabled: "true"`. */
  readonly needsEnabledNamespace: boolean;
  /** Pods in this namespace are never injected. */
  readonly operatorNamespace: string;
  /** The SPIFFE CSI driver is installed, and pods of the namespace may mount it. */
  readonly hasCsiDriver: boolean;
  /** Why they may not mount the installed driver. */
  readonly csiRefusal?: string | undefined;
}

/** What `observe` reads from the cache. */
export interface ClusterState extends Facts {
  /** The Namespace, if the install enrols it in Istio's ambient mesh unless it opts out. */
  readonly meshNamespace?: ObjectMeta | undefined;
  readonly quarantine?: Quarantine;
  /** With terminating ones. Listed only for a quarantine. */
  readonly existingPods?: readonly Pod[];
  /** The previous target, if it has to be released. */
  readonly previousTarget: Workload | undefined;
  /** From the workload's own status, so they include pods outside our watch. */
  readonly counts: PodCounts;
  /** Pods from before the enrolment: they exist, and the watch does not see them. */
  readonly unseen: number;
  /** Another controller that runs pods from the target's template. */
  readonly borrower?: OwnerReference | undefined;
  /** False when the template names a ServiceAccount that does not exist. */
  readonly hasServiceAccount: boolean;
  readonly authBridge: ConfigMap | undefined;
  /** PEM; absent while it is not known. */
  readonly operatorCa?: string | undefined;
  /** The target's AgentCard with the highest precedence, if cards can be read. */
  readonly card: AgentCard | undefined;
  /** The Services that select the target's pods; absent if Services cannot be read. */
  readonly services?: readonly Service[];
  /** The Service that has the target's name. */
  readonly sameNameService?: Service | undefined;
  /** Why the API server cannot call the webhooks, if that is known. */
  readonly webhookProblem?: string | undefined;
  /** Another AgentRuntime still needs the namespace's ConfigMap. Computed only on deletion. */
  readonly hasNeighbours: boolean;
}

/** The cached objects that `PodFacts` are made from. */
export interface PodObjects {
  readonly runningPods: readonly Pod[];
}

/** What the dry run of a new pod means for the step. There is none if the step simply goes ahead. */
export type DryRunOutcome =
  /** The step goes ahead unchecked. */
  | { readonly kind: 'unavailable'; readonly why: string }
  /** `retryMs` is absent while the next dry run waits for a rollout slot. */
  | { readonly kind: 'held'; readonly obstacle: EnrolmentObstacle; readonly retryMs: number | undefined };

/** The cluster state plus what the tracker adds. This is the input of `decide`. */
export interface Observed extends ClusterState {
  readonly pods: readonly PodFacts[];
  /** ReplicaSets from before the enrolment that can be scaled down at once. */
  readonly firstPods: readonly ReplicaSet[];
  readonly podObstacle: PodObstacle | undefined;
  /** For how long answers of sidecars have been awaited; absent if none is. */
  readonly answersAwaitedMs?: number | undefined;
  readonly slot: RolloutSlot;
  readonly dryRun?: DryRunOutcome | undefined;
  readonly conflict: ConflictState;
  readonly quarantineProgress?: Progress | undefined;
}
