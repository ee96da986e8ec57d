/** The flags and help text of `rossoctl doctor`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const doctor: Command = {
  name: 'doctor',
  summary: 'check that a cluster is ready for the platform, or that the installed platform works',
  usage: 'rossoctl doctor [--before-install] [-n NAMESPACE] [--probe NAMESPACE] [--wait DURATION] [flags]',
  help: `Runs a series of checks with your own permissions, and asks the operator about the things that only it can see. The
command changes nothing unless you pass --probe. docs/reference/checks.md describes every check.

Examples:
  rossoctl doctor --before-install
  rossoctl doctor --wait 5m

Each line begins with a result:
  ok       The check passed. The passing checks of a group share one line.
  warning  Something is missing, but agents work without it.
  failed   Something is broken. The line says what to do.
  unknown  The check could not run. The line says why, for example that you lack a permission.

With --json, the output is {"checks": [{id, group, result, message}], "operatorAway": BOOLEAN}.

Exit codes:
  0  No check failed.
  1  A check failed.
  2  The usage is wrong, or no part of the platform could be checked.`,
  flags: [
    { name: 'before-install', help: 'check what an install needs: the Kubernetes version, your permissions and SPIRE' },
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only the agents of this namespace (default: all)' },
    { name: 'operator-namespace', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    {
      name: 'probe',
      value: 'NAMESPACE',
      help: 'test whether NetworkPolicies are enforced, using two temporary pods in this namespace',
    },
    {
      name: 'probe-image',
      value: 'IMAGE',
      help: "image for those pods; it needs node and a non-root user (default: the sidecar's image)",
    },
    {
      name: 'wait',
      value: 'DURATION',
      help: 'repeat for up to this long (90, 90s or 5m) until no check fails or is pending',
    },
    { name: 'verbose', help: 'print a line for each check, including those that pass' },
    { name: 'json', help: 'machine-readable output' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
