/** The flags and help text of `rossoctl release`. */

import type { Command } from '../command.ts';
import { quarantineListFlags, quarantinePermissions } from '../quarantine/help.ts';

export const release: Command = {
  name: 'release',
  summary: 'open an agent that is in quarantine, and wait until every pod has confirmed it',
  usage: 'rossoctl release NAME -n NAMESPACE [flags]',
  help: `Takes an AgentRuntime and its workload off the list of closed agents. Pods that are connected to the operator open without a restart.
If a pod has not confirmed after 5 seconds, the workload's pods are replaced. NAME may be an AgentRuntime that was deleted meanwhile.

${quarantinePermissions}

Exit code: 0 every pod has confirmed, 1 not every pod, but the agent is off the list, 2 wrong usage or the list cannot be changed.`,
  argument: 'NAME',
  flags: quarantineListFlags,
  load: () => import('./run.ts'),
};
