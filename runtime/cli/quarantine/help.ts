/** The flags and help text of `rossoctl quarantine`. */

import { configMaps, install } from '../../api/names.ts';
import type { Flag } from '../arguments.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

/** `rossoctl release` has these flags too. */
export const quarantineListFlags: readonly Flag[] = [
  { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the AgentRuntime' },
  { name: 'wait', value: 'DURATION', help: 'how long to wait for the pods (default 2m)' },
  {
    name: 'operator-namespace',
    value: 'NAME',
    help: `default: of the install that watches the namespace, or ${install.namespace} if you may not look`,
  },
  ...clusterFlags,
];

export const quarantinePermissions = `You need the Role ${configMaps.quarantine.name} in the operator's namespace, and get and list on AgentRuntimes in the agent's.`;

export const quarantine: Command = {
  name: 'quarantine',
  summary: 'close an agent in both directions, and wait until every pod has confirmed it',
  usage: 'rossoctl quarantine NAME -n NAMESPACE --reason TEXT [flags]',
  help: `Puts an AgentRuntime and its workload on the list of closed agents. Their sidecars refuse every call and end open connections.
The pods keep running, and new ones start closed. If a pod has not confirmed after 5 seconds, the workload's pods are replaced.
If no operator is at work, or pods do not confirm, standard error says so and names a command that stops the agent at once.
Not closed: probes, excluded ports, UDP, calls inside the pod, and tokens that others hold. See docs/quarantine.md.

${quarantinePermissions}

Exit code: 0 every pod has confirmed, 1 not every pod, but the agent stays on the list, 2 wrong usage or the list cannot be changed.`,
  argument: 'NAME',
  flags: [{ name: 'reason', value: 'TEXT', help: "why; the agent's owners can read it" }, ...quarantineListFlags],
  load: () => import('./run.ts'),
};
