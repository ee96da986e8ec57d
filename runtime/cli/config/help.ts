/** The flags and help text of `rossoctl config`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const config: Command = {
  name: 'config',
  summary: 'config diff POD: compare the settings that a sidecar is using with those it should have',
  usage: 'rossoctl config diff POD [-n NAMESPACE] [flags]',
  help: `Compares the settings in effect in a pod's sidecar with the settings that it should have. The command reads the running
values from the pod by port forwarding, for which you need get and create on pods/portforward. It computes the wanted
values from the ConfigMaps and the AgentRuntime, as rossoctl explain does.

If you have only create on pods/portforward, the command uses kubectl for the port forwarding, if that is installed.

A line that begins with - shows the running value. The line with + below it shows the wanted value and the layer that
sets it. All other lines show settings that are equal.

With -o json, the output is {pod, version, wanted, quarantine, settings: [{setting, variable, running, wanted,
isDifferent, origin, needsRestart}]}.

Exit codes:
  0  The settings are equal.
  1  The settings differ, or a layer is invalid.
  2  The usage is wrong, or the pod cannot be reached.`,
  argument: 'POD',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'namespace of the pod (default: default)' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'config', value: 'FILE', help: "a copy of the config.yaml that is mounted in the operator's pod" },
    { name: 'gates', value: 'FILE', help: "a copy of the feature-gates.yaml that is mounted in the operator's pod" },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
