/** The flags and help text of `rossoctl uninstall`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const uninstall: Command = {
  name: 'uninstall',
  summary: 'remove the platform from a cluster, even if its operator is gone',
  usage: 'rossoctl uninstall [--yes] [flags]',
  help: `Without --yes, the command only lists what it would delete. With --yes, it deletes these in order:
  - the webhook registrations and admission policies
  - the operator
  - every AgentRuntime and AgentCard
  - the operator's NetworkPolicies and Istio labels

Your workloads stay. The command removes the platform's labels from them, so their pods are replaced once by pods
without sidecars. Afterwards, remove the CRDs, RBAC objects and the namespace with the tool that installed them: kubectl
delete -R -f DIR, or pulumi destroy.

OAuth clients and their Secrets stay by default. With --oauth-clients, the AgentRuntimes are deleted first and the
running operator removes its clients, except those with oauthClients.deletion: retain. If that fails, the command stops
and the operator stays installed.

If the cluster has several installs, only the chosen one is removed, and only from the namespaces that it watches.
Objects that the installs share stay.

Nothing is deleted while an agent is in quarantine, because its pods would come back without sidecars.

Exit codes:
  0  Everything was removed, or --yes was not given.
  1  Something is left.
  2  The usage is wrong, or the cluster cannot be read.`,
  flags: [
    { name: 'yes', help: 'delete the objects instead of listing them' },
    { name: 'namespace', short: 'n', value: 'NAME', help: `namespace of the operator (default: ${install.namespace})` },
    { name: 'instance', value: 'NAME', help: 'the install to remove, if there are several' },
    {
      name: 'namespaces',
      value: 'A,B,…',
      help: 'the watched namespaces, if the operator and its webhooks are already gone',
    },
    { name: 'oauth-clients', help: 'also remove the OAuth clients that the operator has registered' },
    { name: 'within', value: 'SECONDS', help: 'how long to wait for deletions (default: 300)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
