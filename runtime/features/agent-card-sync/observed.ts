/** What one reconcile of a workload reads. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { Workload } from '../../workload/workload.ts';

/** From the cache alone. */
export interface Facts {
  readonly workload: Workload;
  /** The namespace is terminating, so nothing can be created in it. */
  readonly isTerminating: boolean;
  /** The cards that target the workload, those that are being deleted included. */
  readonly cards: readonly AgentCard[];
  /** The card of the generated name, whatever it targets. */
  readonly named: AgentCard | undefined;
}

export interface Observed extends Facts {
  /** Another field manager of the generated card's spec. Read only before the card is deleted. */
  readonly appliedOverBy: string | undefined;
}
