/** The flags and help text of `rossoctl proxy-status`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const proxyStatus: Command = {
  name: 'proxy-status',
  summary: 'show which version of its settings each running sidecar has, or wait until a change is in force',
  usage: 'rossoctl proxy-status [NAME…] [-n NAMESPACE] [--wait [DURATION]] [flags]',
  help: `Asks the operator about each pod of the AgentRuntimes. VERSION is what the sidecar has confirmed, WANTED what it should have.
CURRENT says whether the pod is known to have everything that is wanted. STATE is one of:
  in-force       it has confirmed the wanted version
  starting       it was created with the current settings, and has not connected yet
  behind         it has not confirmed the wanted version yet
  waiting        it keeps its version until the new SETTINGS work, such as a URL that does not answer
  refused        it keeps its version, because it cannot use the new SETTINGS
  needs-restart  only a new pod takes the new SETTINGS
  disconnected   it has no connection to the operator
  unheard        it has not connected yet to the replica that has just taken the Lease
  older          its sidecar is of an earlier release, and takes no change while it runs
  no-proxy       it has no envoy-proxy
  held-back      the operator sends nothing, for the reason below the table

It needs get on leases and pods/proxy, and list on pods, in the operator's namespace. Without them, read the condition ConfigPropagated.

For scripts, -o json prints {"isCurrent": true, "unread": […], "runtimes": […]}. unread names the objects whose last change the operator
has not read. Each runtime has namespace, name, obstacle (if any), unenrolledPods and pods [{name, state, isCurrent, since, settings,
topics {settings {inForce, wanted}, …}}].

Exit code: 0 shown, 2 wrong usage or the operator cannot be asked. With --exit-code or --wait, 0 only if the operator has read the
ConfigMaps and AgentRuntimes as they are now and every pod is current; otherwise 1, also if there is no AgentRuntime.`,
  argument: 'NAME',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only this namespace (default: all)' },
    { name: 'all-namespaces', short: 'A', help: 'all namespaces, as without -n' },
    {
      name: 'wait',
      value: 'DURATION',
      implied: '1m',
      help: 'wait at most this long until every pod is current; without a duration, 1m',
    },
    { name: 'exit-code', help: 'exit with 1 unless every pod is current' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
