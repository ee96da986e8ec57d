/** The flags and help text of `rossoctl config`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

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
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'config', value: 'FILE', help: "the operator's mounted config.yaml" },
    { name: 'gates', value: 'FILE', help: "the operator's mounted feature-gates.yaml" },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
