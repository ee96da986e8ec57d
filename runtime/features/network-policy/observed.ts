/** What the network policy controller sees of one AgentCard's world: one value, gathered by `observe`, judged by `decide`. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import type { LayerProblem } from '../../config/layers.ts';
import type { CardVerdict } from '../../workload/cards/verdicts.ts';
import type { Target } from '../../workload/find.ts';
import type { PolicySettings } from './policies.ts';

export interface Observed {
  readonly card: AgentCard;
  /** The operator's own verdict. Undefined until the card is judged. */
  readonly verdict: CardVerdict | undefined;
  /** Verdicts are reported and not acted on. */
  readonly isAudit: boolean;
  /** Nothing can be created in the namespace any more. */
  readonly isTerminating: boolean;
  /** This card takes precedence among its workload's cards. */
  readonly counts: boolean;
  readonly target: Target;
  /** From the last valid version of each configuration layer. */
  readonly policySettings: PolicySettings;
  /** Invalid layers without an earlier valid version. Their values are unknown. */
  readonly problems: readonly LayerProblem[];
  /** The name of this card's policy. */
  readonly name: string;
  /** The existing policy of that name, ours or not. */
  readonly policy: NetworkPolicy | undefined;
  /** The operator wrote that policy, even if it was edited since. */
  readonly isOurs: boolean;
  /** Another AgentCard, which exists, that controls that policy. */
  readonly holder: AgentCard | undefined;
  /** Every policy that this card controls, under whatever name. */
  readonly own: readonly NetworkPolicy[];
  /** The names of those in `own` that another card is about to take over. */
  readonly awaited: ReadonlySet<string>;
  /** All other policies that select the labels of the workload's pod template. */
  readonly others: readonly NetworkPolicy[];
}
