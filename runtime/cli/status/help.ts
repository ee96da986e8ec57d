/** The flags and help text of `rossoctl status`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const status: Command = {
  name: 'status',
  summary: 'show the agents of a cluster, their pods, their problems and how to fix them',
  usage: 'rossoctl status [NAME…] [-n NAMESPACE] [flags]',
  help: `Reads AgentRuntimes, their workloads and pods and shows them on one screen: errors first, then waiting agents, then warnings.
CURRENT, OTHER and BARE count pods with the current settings, with other settings, and without sidecars.
CLIENT-ID, where the operator registers OAuth clients, is the audience that a caller's token or a route needs.
PODS-READY is ready pods / desired pods. PHASE and READY describe the enrolment, STATE the agent:
  error    calls keep failing, the card's URL leads nowhere, pods have older settings or no sidecars, callers need no token although
           the workload asks for protection, or a person must act
  waiting  pods are starting, or their sidecars have not reported yet
  warning  it answers but lacks something, such as a SPIFFE identity that a setting asks for
  ok       it lacks nothing; a line that begins with - notes something that may be intended, such as an agent without a Service

A second table has the calls of the last five minutes, to each agent and from it to each target: success rate, rate and latency.
The operator supplies them, which takes the rights of rossoctl dashboard. Without those a line says what cannot be seen.

For scripts, -o json prints {"agents": […], "unread": […], "operatorAway": false}, and "unseen": […] if troubles may be missing.
Each agent has namespace, name, type, target {kind, name}, phase, ready, state, clientId (if it has one), pods {ready, wanted, current,
other, bare}, hint, troubles [{severity, type, reason, message, since, target, remedy}] and calls {inbound, targets, unmeasuredPods}.
"heldBack": [{namespace, name, severity, message}] lists workloads that wait for their AgentRuntime, if there are any.

Exit code: 0 shown, 2 wrong usage or the cluster cannot be read. With --exit-code or --wait also 1: an agent is in error or waiting,
a workload waits for its AgentRuntime, there is no agent, or no operator is running. With --strict a warning counts as well.`,
  argument: 'NAME',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only this namespace (default: all)' },
    { name: 'all-namespaces', short: 'A', help: 'all namespaces, as without -n' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'watch', short: 'w', help: 'show it again after each change' },
    { name: 'wait', value: 'DURATION', help: 'wait at most this long, such as 5m, until every agent works' },
    { name: 'exit-code', help: 'exit with 1 if an agent is in error or waiting' },
    { name: 'strict', help: 'like --exit-code, but warnings count too; also applies to --wait' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
