/** The flags and help text of the commands that ask about running sidecars. */

import { install } from '../../api/names.ts';
import type { Flag } from '../arguments.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

const commonFlags: readonly Flag[] = [
  { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
  { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
];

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
    ...commonFlags,
    ...clusterFlags,
  ],
  load: () => import('../proxy-status/run.ts'),
};

export const config: Command = {
  name: 'config',
  summary: 'config diff POD: compare the settings that a sidecar runs with those it should have',
  usage: 'rossoctl config diff POD [-n NAMESPACE] [flags]',
  help: `Asks the pod's sidecar for the settings in force, through a kubectl port-forward that it starts and ends. So it needs kubectl on
the PATH, and create on pods/portforward. The wanted values come from the ConfigMaps and the AgentRuntime, as for rossoctl explain.
A line with - is what runs, the line with + below it is what is wanted, with the layer that sets it. Other lines are equal.

For scripts, -o json prints {pod, version, wanted, quarantine, settings: [{setting, variable, running, wanted, isDifferent, origin,
needsRestart}]}.

Exit code: 0 they are equal, 1 they differ or a layer cannot be used, 2 wrong usage or the pod cannot be asked.`,
  argument: 'POD',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the pod (default: default)' },
    ...commonFlags,
    { name: 'config', value: 'FILE', help: "the operator's mounted config.yaml" },
    { name: 'gates', value: 'FILE', help: "the operator's mounted feature-gates.yaml" },
    ...clusterFlags,
  ],
  load: () => import('../config.ts'),
};
