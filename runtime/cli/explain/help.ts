/** The flags and help text of `rossoctl explain`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';
import { inputFlags } from '../input/flags.ts';

export const explain: Command = {
  name: 'explain',
  summary: 'show the effective configuration and where each value comes from',
  usage: 'rossoctl explain (NAME… | -n NAMESPACE | -f FILE…|-) [flags]',
  help: `Prints every setting of each AgentRuntime, with the layer that sets it. If there is no AgentRuntime, it prints the
settings of the namespace. The layers come from the AgentRuntime and from the ConfigMaps with the platform's
configuration, the feature gates and the namespace's defaults.

Examples:
  rossoctl explain weather -n team1      # reads the cluster, and warns if running pods have older values
  rossoctl explain -f dist/manifests     # reads only these files

The hash in the output identifies the content of the layers. The operator writes it on a workload's pod template when a
change affects the pods.

Exit codes:
  0  The configuration was printed.
  1  A layer is invalid. Standard error says which one and why.
  2  The usage is wrong, or the input cannot be read.`,
  argument: 'FILE',
  flags: [...inputFlags, ...clusterFlags],
  load: () => import('./run.ts'),
};
