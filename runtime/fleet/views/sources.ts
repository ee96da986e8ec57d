/** The data sources from which the leader builds the views of the fleet API. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { SidecarRow } from '../../api/sidecars-page.ts';
import type { RemedyView } from '../../diagnosis/remedies/view.ts';
import type { Clock } from '../../engine/types.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import type { Reading } from '../read.ts';
import type { SumsReader } from '../reports/sums.ts';

export interface Sources extends Reading {
  readonly sums: SumsReader;
  readonly ledger: Pick<LedgerReader, 'of'>;
  /** Returns the state of each sidecar, as `rossoctl proxy-status` shows it. */
  readonly sidecarsOf: (runtime: AgentRuntime) => readonly SidecarRow[];
  readonly configOf: RemedyView['configOf'];
  readonly clock: Pick<Clock, 'now' | 'monotonicMs'>;
  /** The namespaces that the install watches. An empty list means all. */
  readonly watched: readonly string[];
  readonly verifiesCards: boolean;
  /** The URL template for links to traces, with the placeholder `{traceId}`. */
  readonly traceUrl: string | undefined;
}
