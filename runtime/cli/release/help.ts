/** The flags and help text of `rossoctl release`. */

import type { Command } from '../command.ts';
import { quarantineListFlags, quarantinePermissions } from '../quarantine/help.ts';

export const release: Command = {
  name: 'release',
  summary: 'lift the quarantine of an agent, and wait until every pod has confirmed it',
  usage: 'rossoctl release NAME -n NAMESPACE [flags]',
  help: `Takes an AgentRuntime and its workload off the quarantine list. Pods that are connected to the operator accept calls
again without a restart. If a pod has not confirmed the change after 5 seconds, the workload's pods are replaced. NAME
may be an AgentRuntime that has since been deleted.

${quarantinePermissions}

Exit codes:
  0  Every pod has confirmed the release.
  1  Not every pod has confirmed it. The agent is off the list.
  2  The usage is wrong, or the list cannot be changed.`,
  argument: 'NAME',
  flags: quarantineListFlags,
  load: () => import('./run.ts'),
};
