/** The flags and help text of `rossoctl config`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const config: Command = {
  name: 'config',
  summary: 'config diff POD: compare the settings that a sidecar runs with those it should have',
  usage: 'rossoctl config diff POD [-n NAMESPACE] [flags]',
  help: `Compares the settings in effect in a pod's sidecar with the settings that it should have. The command reads the first from the
pod by port forwarding, for which you need the permissions get and create on pods/portforward. It computes the second from the
ConfigMaps and the AgentRuntime, as rossoctl explain does.

A line that begins with - shows the running value. The line with + below it shows the wanted value and the layer that sets it.
All other lines show settings that are equal.

For scripts, -o json prints {pod, version, wanted, quarantine, settings: [{setting, variable, running, wanted, isDifferent, origin,
needsRestart}]}.

Exit code: 0 they are equal, 1 they differ or a layer cannot be used, 2 wrong usage or the pod cannot be reached.`,
  argument: 'POD',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the pod (default: default)' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'config', value: 'FILE', help: "the operator's mounted config.yaml" },
    { name: 'gates', value: 'FILE', help: "the operator's mounted feature-gates.yaml" },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
