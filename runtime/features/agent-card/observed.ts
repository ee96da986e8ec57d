/** Defines the input of one reconcile of an AgentCard. `observe` builds it, and `decide` turns it into a plan. */

import type { AgentCard, AgentCardStatus } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { agentCardReasons } from '../../api/conditions.ts';
import type { Service } from '../../api/kubernetes.ts';
import type { Verification } from '../../signature/verify.ts';
import type { Target } from '../../workload/find.ts';
import type { EndpointResult } from './endpoint/endpoint.ts';
import type { FetchStatus } from './fetching/fetch-status.ts';
import type { LabelledObject, LabelledPods } from './labelled-pods.ts';
import type { Assessment } from './verification/assess.ts';
import type { BindingPolicy } from './verification/identity-binding.ts';
import type { TrustBundleState } from './verification/trust-bundle-configmap.ts';

/** Whether and how signatures are verified. The policy is the same for every card of an install. */
export interface Policy {
  readonly isRequired: boolean;
  /** In audit mode, verdicts are reported but not enforced. */
  readonly isAudit: boolean;
  readonly profiles: 'all' | 'jcs';
}

/** The reason why a card cannot be fetched. */
export interface CardObstacle {
  readonly reason: (typeof agentCardReasons.Synced)[number];
  readonly message: string;
  /**
   * True if the target is not this card's agent, so that earlier results no longer apply. False if the agent is only
   * unreachable for now.
   */
  readonly isFinal: boolean;
}

/** The facts from which `obstacleOf` decides whether the card can be fetched. */
export interface Facts {
  readonly card: AgentCard;
  readonly target: Target;
  /** Another AgentCard that takes precedence for this target. */
  readonly winner: AgentCard | undefined;
  /** The protocols in the workload's labels. The status reports the first. */
  readonly protocols: readonly string[];
  /** The AgentRuntime that targets the workload, if there is one and it can be read. */
  readonly runtime?: AgentRuntime | undefined;
  /** Where to fetch the card from. Undefined if there is no workload to fetch from. */
  readonly endpointResult: EndpointResult | undefined;
  /** The Services that select the workload's pods. */
  readonly services?: readonly Service[];
}

export interface Observed extends Facts, LabelledPods {
  readonly policy: Policy;
  /** The previous status for this target. */
  readonly previousStatus: AgentCardStatus;
  /**
   * The result of verifying the card in the previous status. It is set only until the agent first responds to this
   * process.
   */
  readonly previousSignature: Verification | undefined;
  readonly obstacle: CardObstacle | undefined;
  /** The reason for the agent's quarantine, if it is quarantined. */
  readonly quarantine?: string | undefined;
  readonly fetchStatus: FetchStatus;
  /** Advice on NetworkPolicies that block the operator. Set only after a timeout. */
  readonly blockingAdvice: string | undefined;
  readonly binding: BindingPolicy;
  /** Undefined if signature verification is off. */
  readonly bundle: TrustBundleState | undefined;
  /** The assessment of the fetched card. Undefined if no card was fetched, or if its body must be fetched again. */
  readonly assessment: Assessment | undefined;
  /** The card's previous target and its pods, which must lose the label after `spec.targetRef` changes. */
  readonly ofPreviousTarget: readonly LabelledObject[];
}
