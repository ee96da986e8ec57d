/**
 * Defines the input of one reconcile of the network policy controller. `observe` builds it, and `decide` turns it into
 * a plan.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import type { LayerProblem } from '../../config/layers.ts';
import type { CardVerdict } from '../../workload/cards/verdicts.ts';
import type { Target } from '../../workload/find.ts';
import type { PolicySettings } from './policies.ts';

export interface Observed {
  readonly card: AgentCard;
  /** The operator's own verdict on the card. Undefined until this process has reached one. */
  readonly verdict: CardVerdict | undefined;
  /** In audit mode, verdicts are reported but not enforced. */
  readonly isAudit: boolean;
  /** True if the namespace is terminating, so that nothing can be created in it. */
  readonly isTerminating: boolean;
  /** True if this card takes precedence among its workload's cards. */
  readonly takesPrecedence: boolean;
  readonly target: Target;
  /** The settings from the last valid version of each configuration layer. */
  readonly policySettings: PolicySettings;
  /** The problems of invalid layers that have no earlier valid version, so that their values are unknown. */
  readonly problems: readonly LayerProblem[];
  /** The name of this card's policy. */
  readonly name: string;
  /** The existing policy with that name, whether or not the operator wrote it. */
  readonly policy: NetworkPolicy | undefined;
  /** True if the operator wrote `policy`, even if someone has edited it since. */
  readonly isOurs: boolean;
  /** The AgentCard that controls `policy`, if that is another card and it still exists. */
  readonly otherOwner: AgentCard | undefined;
  /** Every policy that this card controls, under any name. */
  readonly own: readonly NetworkPolicy[];
  /** The names of the policies in `own` that another card is about to take over. */
  readonly awaited: ReadonlySet<string>;
  /** All other policies that select the labels of the workload's pod template. */
  readonly others: readonly NetworkPolicy[];
}
