/** The flags and help text of `rossoctl explain`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';
import { inputFlags } from '../input/flags.ts';

export const explain: Command = {
  name: 'explain',
  summary: 'print the effective configuration and where each value comes from, for a cluster or for files',
  usage: 'rossoctl explain (NAME… | -n NAMESPACE | -f FILE…|-) [flags]',
  help: `Prints every setting of each AgentRuntime with the layer that set it. Without an AgentRuntime, prints those of the namespace.
It reads AgentRuntimes and the ConfigMaps for the platform, the feature gates and namespace defaults.
The hash identifies the layers. The operator writes it on a pod template when a change to them affects its pods.

  rossoctl explain weather -n team1      from the cluster; warns when running pods have older values
  rossoctl explain -f dist/manifests     offline, from these files only

Exit code: 0 explained, 1 a layer cannot be used (standard error says which and why), 2 wrong usage or unreadable input.`,
  argument: 'FILE',
  flags: [...inputFlags, ...clusterFlags],
  load: () => import('./run.ts'),
};
