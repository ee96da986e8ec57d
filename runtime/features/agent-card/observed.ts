/** What the AgentCard controller sees of one card's world: one value, gathered by `observe`, judged by `decide`. */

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

/** Whether and how signatures are verified: the same for every card of an install. */
export interface Policy {
  readonly isRequired: boolean;
  /** Verdicts are reported but not enforced. */
  readonly isAudit: boolean;
  readonly profiles: 'all' | 'jcs';
}

/** Why the card is not fetched. */
export interface CardObstacle {
  readonly reason: (typeof agentCardReasons.Synced)[number];
  readonly message: string;
  /** True: the target is not this card's agent, and earlier results are void. False: it is only unreachable for now. */
  readonly isFinal: boolean;
}

/** Everything `obstacleOf` looks at. */
export interface Facts {
  readonly card: AgentCard;
  readonly target: Target;
  /** Another AgentCard that takes precedence for this target. */
  readonly winner: AgentCard | undefined;
  /** The protocols in the workload's labels. The status reports the first. */
  readonly protocols: readonly string[];
  /** The AgentRuntime that names the workload, where there is one and it can be read. */
  readonly runtime?: AgentRuntime | undefined;
  /** Where the card is asked for; undefined while there is no workload to ask. */
  readonly endpointResult: EndpointResult | undefined;
  /** The Services that select the workload's pods. */
  readonly services?: readonly Service[];
}

export interface Observed extends Facts, LabelledPods {
  readonly policy: Policy;
  /** The previous status for this target. */
  readonly previousStatus: AgentCardStatus;
  /** The verification of the card in the previous status. Set only until the agent has answered in this process. */
  readonly previousSignature: Verification | undefined;
  readonly obstacle: CardObstacle | undefined;
  /** Why the agent is closed, if it is. */
  readonly quarantine?: string | undefined;
  readonly fetchStatus: FetchStatus;
  /** Advice on NetworkPolicies that block the operator. Set only after a timeout. */
  readonly blockingAdvice: string | undefined;
  readonly binding: BindingPolicy;
  /** Undefined where signatures are not verified. */
  readonly bundle: TrustBundleState | undefined;
  /** The assessment of the received card. Undefined when there is none, or its body must be fetched again. */
  readonly assessment: Assessment | undefined;
  /** The labelled objects of the card's previous target. */
  readonly ofPreviousTarget: readonly LabelledObject[];
}
