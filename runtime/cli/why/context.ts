/** The connection and options that all parts of `rossoctl why` share. */

import type { Api } from '../cluster/connection.ts';
import type { Terminal } from '../command.ts';
import type { FleetChoice } from '../fleet/client.ts';

export interface WhyContext extends FleetChoice {
  readonly api: Api;
  readonly terminal: Terminal;
  readonly sinceMs: number;
  /** Set by `--logs`: read the logs however many pods there are. */
  readonly wantsLogs: boolean;
}
