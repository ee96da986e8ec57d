/** The types of the values that a reconcile passes from `observe` through `track` to `decide`. */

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
import type { QuarantineProgress } from './quarantine/progress.ts';
import type { RolloutSlot } from './rollout/slots.ts';
import type { PodObstacle } from './rollout/stuck-pods.ts';
import type { SidecarHealth } from './sidecar-health/poller.ts';

/** A running pod of the target, reduced to the facts that the controller needs. */
export interface PodFacts {
  readonly name: string;
  /** The pod has the injection marker and the injected containers. */
  readonly isInjected: boolean;
  /** The pod waits at the scheduling gate, so it serves no calls even though it has no sidecars. */
  readonly isGated?: boolean;
  /** The hash of the configuration that the pod was built from. */
  readonly hash: string | undefined;
  /** The pod was built with the compiled defaults of this release. */
  readonly hasOurDefaults: boolean;
  /** The settings that the pod was built from. Pods that an earlier release injected do not record them. */
  readonly settings: PodSettings | undefined;
  /**
   * For a pod without `settings`, the environment variables that an AgentRuntime can set. A value is null if the
   * variable refers to a ConfigMap or Secret. The record is empty if the variables are unknown.
   */
  readonly variables: Readonly<Record<string, string | null>>;
  readonly createdAt: string;
  /** Why the pod is not ready, or may soon fail again. */
  readonly troubles: readonly PodTrouble[];
  readonly hasProxy?: boolean;
  /** Present if the pod's sidecar "follows" the operator, which means that it accepts new settings while it runs. */
  readonly follows?: Follows | undefined;
  /** The revision of the template that the pod was created from, as its controller labels it. */
  readonly revision?: string | undefined;
  /** The pod's containers have been started. */
  readonly isStarted?: boolean;
  /** When the pod became ready, in epoch milliseconds. Absent while it is not ready. */
  readonly readyMs?: number | undefined;
  /** The pod's entry in the ledger. Absent if the pod has not connected to this leader. */
  readonly entry?: PodEntry | undefined;
  /**
   * The settings that the sidecar should have in effect. Absent if it does not follow the operator, or if nothing can
   * be sent.
   */
  readonly wanted?: WantedSettings | undefined;
  /** Replaces `wanted` while a layer is broken. It is computed from the last good layers. */
  readonly fallback?: WantedSettings | undefined;
  /** The pod was created with a different quarantine state or reason than its agent has now. */
  readonly hasOtherQuarantine?: boolean;
  /** The health report of the pod's sidecar. */
  readonly sidecar?: SidecarHealth | undefined;
  /** The ports of this pod that Services route to. Absent while the pod is not ready or Services cannot be read. */
  readonly targets?: readonly ServiceTarget[] | undefined;
}

/** A valid configuration, merged from the layers of the namespace and the AgentRuntime. */
export interface UsableConfiguration {
  readonly kind: 'usable';
  /**
   * The hash for the pod template (`workloadHash`). It covers all layers, but of the AgentRuntime only the sidecar's
   * resources.
   */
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

/** A configuration with an invalid or unreadable layer. */
export interface BrokenConfiguration {
  readonly kind: 'broken';
  readonly problems: readonly LayerProblem[];
  /** The last good configuration, which new pods are built from. If it is absent, new pods are refused. */
  readonly fallback?: UsableConfiguration | undefined;
  /** Sentences that say which values stand in for each broken layer (`Layers.fallbacks`). */
  readonly fallbacks?: readonly string[] | undefined;
}

export type Configuration = UsableConfiguration | BrokenConfiguration;

export interface NamespaceFacts {
  readonly labels: Readonly<Record<string, string>>;
  readonly idRanges?: IdRanges | undefined;
  /** The namespace is being deleted, so nothing can be created in it. */
  readonly isTerminating: boolean;
}

/** The facts about running pods that `track` adds. Times are epoch milliseconds. */
export interface RunningPods {
  readonly pods: readonly PodFacts[];
  /** When the leader opened its port for sidecars. While the port is closed, every change restarts pods. */
  readonly portOpenedMs?: number | undefined;
  /** When the workload lost its last pod, if its pods followed the operator. Absent while it has pods. */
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
  /** Why pods of the namespace may not mount the driver, although it is installed. */
  readonly csiRefusal?: string | undefined;
}

/** What `observe` reads from the cache. */
export interface ClusterState extends Facts {
  /** The Namespace, if the install enrols it in Istio's ambient mesh unless it opts out. */
  readonly meshNamespace?: ObjectMeta | undefined;
  readonly quarantine?: Quarantine;
  /** The workload's pods, including terminating ones. They are listed only during a quarantine and its release. */
  readonly existingPods?: readonly Pod[];
  /** The previous target, if its enrolment has to be removed. */
  readonly previousTarget: Workload | undefined;
  /** These counts come from the workload's own status, so they include pods that the operator does not watch. */
  readonly counts: PodCounts;
  /**
   * The number of pods from before the enrolment. They lack the type label, so the operator's watch does not see them.
   */
  readonly unseen: number;
  /** Another controller that runs pods from the target's template. */
  readonly borrower?: OwnerReference | undefined;
  /** False when the template names a ServiceAccount that does not exist. */
  readonly hasServiceAccount: boolean;
  readonly authBridge: ConfigMap | undefined;
  /** The operator's CA certificate as PEM, if it is known. */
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

/** How the dry run of a new pod affects the step. There is no outcome if the step simply goes ahead. */
export type DryRunOutcome =
  /** No dry run is possible, so the step goes ahead unchecked. */
  | { readonly kind: 'unavailable'; readonly why: string }
  /** The step is held back. `retryMs` is absent while the next dry run waits for a rollout slot. */
  | { readonly kind: 'held'; readonly obstacle: EnrolmentObstacle; readonly retryMs: number | undefined };

/** The cluster state plus what the tracker adds. This is the input of `decide`. */
export interface Observed extends ClusterState {
  readonly pods: readonly PodFacts[];
  /** ReplicaSets from before the enrolment that can be scaled down at once. */
  readonly firstPods: readonly ReplicaSet[];
  readonly podObstacle: PodObstacle | undefined;
  /** How long the controller has been waiting for sidecars to confirm a change. Absent if it is not waiting. */
  readonly answersAwaitedMs?: number | undefined;
  readonly slot: RolloutSlot;
  readonly dryRun?: DryRunOutcome | undefined;
  readonly conflict: ConflictState;
  readonly quarantineProgress?: QuarantineProgress | undefined;
}
