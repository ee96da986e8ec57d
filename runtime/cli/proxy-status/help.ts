/** The flags and help text of `rossoctl proxy-status`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const proxyStatus: Command = {
  name: 'proxy-status',
  summary: 'show which version of its settings each sidecar has, or wait for a change to reach them all',
  usage: 'rossoctl proxy-status [NAME…] [-n NAMESPACE] [--wait [DURATION]] [flags]',
  help: `Asks the operator about every pod of the selected AgentRuntimes. VERSION is the version that the sidecar has confirmed,
and WANTED is the version that it should have. CURRENT says whether the pod is known to be up to date.

Examples:
  rossoctl proxy-status -n team1
  rossoctl proxy-status weather -n team1 --wait

States:
  in-force       The sidecar has confirmed the wanted version.
  starting       The pod was created with the current settings and has not connected yet.
  behind         The sidecar has not confirmed the wanted version yet.
  waiting        The sidecar keeps its version until the new SETTINGS work, for example until a URL responds.
  refused        The sidecar keeps its version because it cannot use the new SETTINGS.
  needs-restart  Only a new pod can use the new SETTINGS.
  disconnected   The sidecar has no connection to the operator.
  unheard        The operator has a new leader, and the sidecar has not connected to it yet.
  older          The sidecar is from an earlier release and cannot change its settings while it runs.
  no-proxy       The pod has no envoy-proxy container.
  held-back      The operator is not sending changes. The reason is printed below the table.

In the operator's namespace, you need get on leases and pods/proxy, and list on pods. Without these permissions, read
the AgentRuntime's condition ConfigPropagated instead.

With -o json, the output is {"isCurrent": true, "unread": […], "runtimes": […]}. unread lists the objects whose last
change the operator has not read yet. Each runtime has namespace, name, obstacle (if any), unenrolledPods and pods
[{name, state, isCurrent, since, settings, topics {settings {inForce, wanted}, …}}].

Exit codes:
  0  The table was shown.
  1  Only with --exit-code or --wait: a pod is not current, the operator has not read the latest ConfigMaps and
     AgentRuntimes, or there is no AgentRuntime.
  2  The usage is wrong, or the operator cannot be reached.`,
  argument: 'NAME',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only this namespace (default: all)' },
    { name: 'all-namespaces', short: 'A', help: 'all namespaces, which is the default' },
    {
      name: 'wait',
      value: 'DURATION',
      implied: '1m',
      help: 'wait up to this long until every pod is current (1m if no duration is given)',
    },
    { name: 'exit-code', help: 'exit with 1 unless every pod is current' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
