/** The flags and help text of `rossoctl uninstall`. */

import { install } from '../../api/names.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const uninstall: Command = {
  name: 'uninstall',
  summary: 'remove the platform from a cluster, even if its operator is gone',
  usage: 'rossoctl uninstall [--yes] [flags]',
  help: `Without --yes it only lists what it would delete. With --yes it deletes, in this order: webhook registrations and admission policies,
the operator, every AgentRuntime and AgentCard, its NetworkPolicies and Istio labels. Workloads stay: the command removes their labels
in the operator's place, and they roll once to drop their sidecars. Afterwards remove the CRDs, RBAC and the namespace with the tool
that installed them: kubectl delete -R -f DIR, or pulumi destroy.

OAuth clients and their Secrets stay. With --oauth-clients the AgentRuntimes are deleted first, and the running operator removes its
clients, except those with oauthClients.deletion: retain. If that fails, the command stops there and the operator stays installed.

If the cluster has several installs, only the chosen one is removed, from the namespaces that it watches. Shared objects stay.
While an agent is in quarantine nothing is deleted, because its pods would come back without sidecars.

Exit code: 0 nothing is left or --yes was not given, 1 something is left, 2 wrong usage or the cluster cannot be read.`,
  flags: [
    { name: 'yes', help: 'delete, instead of listing' },
    { name: 'namespace', short: 'n', value: 'NAME', help: `namespace of the operator (default ${install.namespace})` },
    { name: 'instance', value: 'NAME', help: 'the install to remove, if there are several' },
    {
      name: 'namespaces',
      value: 'A,B,…',
      help: 'the watched namespaces, if the operator and its webhooks are already gone',
    },
    { name: 'oauth-clients', help: 'also remove the OAuth clients that the operator has registered' },
    { name: 'within', value: 'SECONDS', help: 'how long to wait for deletions (default 300)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
