/** The flags and help text of `rossoctl doctor`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const doctor: Command = {
  name: 'doctor',
  summary: 'check that a cluster is ready for the platform, or that the installed platform works',
  usage: 'rossoctl doctor [--before-install] [-n NAMESPACE] [--probe NAMESPACE] [--wait DURATION] [flags]',
  help: `Checks with your own permissions, and asks the operator for what only it can see. Only --probe changes anything. Every check is in
docs/reference/checks.md. Each line begins with its result:
  ok       seen to work; one line for each group of checks
  warning  something is missing, but agents work without it
  failed   broken; the line says what to do
  unknown  could not be checked; the line says why, such as a permission that you lack

For scripts, --json prints {"checks": [{id, group, result, message}], "operatorAway": BOOLEAN}.

Exit code: 0 no check failed, 1 one did, 2 wrong usage or nothing of the platform could be checked.`,
  flags: [
    { name: 'before-install', help: 'check what an install needs: the version of Kubernetes, your permissions, SPIRE' },
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only the agents of this namespace (default: all)' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    {
      name: 'probe',
      value: 'NAMESPACE',
      help: 'try whether NetworkPolicies are enforced, with two pods there that are removed again',
    },
    {
      name: 'probe-image',
      value: 'IMAGE',
      help: "image of these pods, with node and a user other than root (default: the sidecars')",
    },
    {
      name: 'wait',
      value: 'DURATION',
      help: 'check again until nothing fails or is still starting, at most so long: 90, 90s or 5m',
    },
    { name: 'verbose', help: 'a line for each check, also for those that are ok' },
    { name: 'json', help: 'machine-readable output' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
