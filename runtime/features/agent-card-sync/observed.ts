/** Defines the input of one reconcile of a workload. `observe` builds it, and `decide` turns it into a plan. */

import type { AgentCard } from '../../api/agent-card.ts';
import type { Workload } from '../../workload/workload.ts';

/** The part of the input that comes from the cache. */
export interface Facts {
  readonly workload: Workload;
  /** True if the namespace is terminating, so that nothing can be created in it. */
  readonly isTerminating: boolean;
  /** The cards that target the workload, including cards that are being deleted. */
  readonly cards: readonly AgentCard[];
  /** The card that has the name of this workload's generated card, whatever it targets. */
  readonly named: AgentCard | undefined;
}

export interface Observed extends Facts {
  /**
   * Another field manager that has written the generated card's spec. It is looked up only when the card is due for
   * deletion.
   */
  readonly specWrittenBy: string | undefined;
}
