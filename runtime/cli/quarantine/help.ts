/** The flags and help text of `rossoctl quarantine`. */

import { configMaps, install } from '../../api/names.ts';
import type { Flag } from '../arguments.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

/** `rossoctl release` has these flags too. */
export const quarantineListFlags: readonly Flag[] = [
  { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the AgentRuntime' },
  { name: 'wait', value: 'DURATION', help: 'how long to wait for the pods (default: 2m)' },
  {
    name: 'operator-namespace',
    value: 'NAME',
    help: `namespace of the operator (default: detected, or ${install.namespace} if you may not list installs)`,
  },
  ...clusterFlags,
];

export const quarantinePermissions = `You need the Role ${configMaps.quarantine.name} in the operator's namespace, and permission to get and list AgentRuntimes in the
agent's namespace.`;

export const quarantine: Command = {
  name: 'quarantine',
  summary: 'block all calls to and from an agent, and wait until every pod has confirmed it',
  usage: 'rossoctl quarantine NAME -n NAMESPACE --reason TEXT [flags]',
  help: `Puts an AgentRuntime and its workload on the quarantine list. The agent's sidecars then refuse every call and end open
connections. Its pods keep running, and new pods start in quarantine. If a pod has not confirmed the change after 5
seconds, the workload's pods are replaced.

Example:
  rossoctl quarantine weather -n team1 --reason "leaked API key"

If no operator is running or the pods do not confirm, standard error says so and gives a command that stops the agent
immediately.

A quarantine does not block probes, excluded ports, UDP or calls inside the pod, and does not revoke tokens that others
already hold. See docs/quarantine.md.

${quarantinePermissions}

Exit codes:
  0  Every pod has confirmed the quarantine.
  1  Not every pod has confirmed it. The agent stays on the list.
  2  The usage is wrong, or the list cannot be changed.`,
  argument: 'NAME',
  flags: [
    { name: 'reason', value: 'TEXT', help: "why the agent is quarantined; the agent's owners can read this" },
    ...quarantineListFlags,
  ],
  load: () => import('./run.ts'),
};
