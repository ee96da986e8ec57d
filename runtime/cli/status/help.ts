/** The flags and help text of `rossoctl status`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const status: Command = {
  name: 'status',
  summary: 'show the agents of a cluster, their problems and how to fix them',
  usage: 'rossoctl status [NAME…] [-n NAMESPACE] [flags]',
  help: `Shows each AgentRuntime with its pods and any problems. Agents in error come first, then waiting agents, then those with
warnings.

Examples:
  rossoctl status
  rossoctl status weather -n team1 --wait 5m

Columns:
  PHASE, READY  The progress of the enrolment.
  CURRENT       The number of pods with the current settings.
  OTHER         The number of pods with other settings.
  BARE          The number of pods without sidecars.
  PODS-READY    Ready pods and desired pods.
  STATE         The health of the agent, as described below.
  CLIENT-ID     The audience that a caller's token or a route needs. It is shown if the operator registers OAuth
                clients.

States:
  error    Someone must act. For example, calls keep failing, the card's URL is unreachable, pods have older settings or
           no sidecars, or callers need no token although the workload asks for protection.
  waiting  Pods are starting, or their sidecars have not reported yet.
  warning  The agent responds but lacks something, such as a SPIFFE identity that a setting asks for.
  ok       Nothing is wrong. A line that begins with - notes something that may be intended, such as a missing Service.

A second table shows the success rate, request rate and latency of the last five minutes, for calls to each agent and
from it to each target. These figures come from the operator and need the same permissions as rossoctl dashboard.
Without those permissions, a line says what cannot be seen. Refused inbound calls do not lower the success rate.

With -o json, the output is {"agents": […], "unread": […], "operatorAway": false}. Each agent has namespace, name, type,
target {kind, name}, phase, ready, state, clientId (if it has one), pods {ready, wanted, current, other, bare}, hint,
troubles [{severity, type, reason, message, since, target, remedy}] and calls {inbound, targets, unmeasuredPods}. These
members appear only if they are not empty:
  unseen           Sentences that say which problems cannot be seen.
  heldBack         Workloads that wait for their AgentRuntime, as [{namespace, name, severity, message}].
  webhookFailures  The reasons why the API server cannot reach an operator.

Exit codes:
  0  The status was shown.
  1  Only with --exit-code, --wait or --strict: an agent is in error or waiting, a workload waits for its AgentRuntime,
     there is no agent, or no operator is running and reachable. With --strict, a warning counts too.
  2  The usage is wrong, or the cluster cannot be read.`,
  argument: 'NAME',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only this namespace (default: all)' },
    { name: 'all-namespaces', short: 'A', help: 'all namespaces, which is the default' },
    { name: 'output', short: 'o', value: 'json|yaml', help: 'machine-readable output' },
    { name: 'watch', short: 'w', help: 'print the status again after each change' },
    { name: 'wait', value: 'DURATION', help: 'wait up to this long, such as 5m, until every agent is healthy' },
    { name: 'exit-code', help: 'exit with 1 if an agent is in error or waiting' },
    { name: 'strict', help: 'like --exit-code, but warnings count too; also applies to --wait' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
