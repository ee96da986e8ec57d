/** The flags and help text of `rossoctl enrol`. */

import { anyTargetKind } from '../../api/kinds.ts';
import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const enrol: Command = {
  name: 'enrol',
  summary: 'check that a running workload can be enrolled safely, then print or apply its AgentRuntime',
  usage: 'rossoctl enrol NAME|KIND/NAME [-n NAMESPACE] [--type agent|tool] [--apply] [flags]',
  help: `Finds the ${anyTargetKind} and submits an AgentRuntime for it as a dry run. The
command then prints the AgentRuntime on standard output. Standard error says what enrolment will change for the workload
and its callers.

Examples:
  rossoctl enrol weather -n team1 > weather-runtime.yaml
  rossoctl enrol statefulset/notes -n team1 --type tool --caller team1/weather --apply

If the workload would stay unprotected or would stop serving, the command reports each reason on a line that begins with
"problem", and prints or applies no AgentRuntime. This happens, for example, if no operator is running, a tool would get
no proxy, a Service would bypass the proxy, or no token could be issued for the workload.

With --apply, the command creates the AgentRuntime and then waits like rossoctl status --wait. If the operator registers
OAuth clients, it registers this workload's client before it replaces any pod. The command changes no other object and
is safe to repeat. If the workload already has an AgentRuntime, that one is used.

Exit codes:
  0  The AgentRuntime was printed, or it was applied and the workload is healthy.
  1  There is a problem, or the workload did not become healthy in time.
  2  The usage is wrong, or the cluster cannot be read.`,
  argument: 'NAME',
  flags: [
    {
      name: 'namespace',
      short: 'n',
      value: 'NAME',
      help: 'namespace of the workload (default: the only one that has such a workload)',
    },
    { name: 'type', value: 'agent|tool', help: 'type of the workload (default: agent)' },
    {
      name: 'mode',
      value: 'envoy-sidecar|proxy-sidecar',
      help: "how traffic reaches the proxy (default: the namespace's or the platform's)",
    },
    {
      name: 'caller',
      value: 'NAMESPACE/WORKLOAD',
      multiple: true,
      help: 'a workload that may get tokens for this one; repeatable',
    },
    {
      name: 'audience',
      value: 'AUDIENCE',
      multiple: true,
      help: 'also accept tokens with this audience; repeatable',
    },
    { name: 'apply', help: 'create the AgentRuntime instead of printing it' },
    {
      name: 'wait',
      value: 'DURATION',
      help: 'with --apply, how long to wait until the workload is healthy (default: 5m; 0s does not wait)',
    },
    { name: 'force', help: 'continue despite problems, unless the API server rejects the AgentRuntime' },
    { name: 'operator-namespace', value: 'NAME', help: 'namespace of the operator (default: detected)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
