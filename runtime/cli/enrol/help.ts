/** The flags and help text of `rossoctl enrol`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const enrol: Command = {
  name: 'enrol',
  summary: 'print or apply the AgentRuntime for a workload that already runs, after checking that this is safe',
  usage: 'rossoctl enrol NAME|KIND/NAME [-n NAMESPACE] [--type agent|tool] [--apply] [flags]',
  help: `Finds the Deployment, StatefulSet, DaemonSet, Job or CronJob, and sends its AgentRuntime to the API server as a dry run. Standard error
then says what enrolment will change for the workload and its callers, and standard output has the AgentRuntime:

  rossoctl enrol weather -n team1 > weather-runtime.yaml
  rossoctl enrol statefulset/notes -n team1 --type tool --caller team1/weather --apply

It prints and applies nothing if the workload would stay open or would stop serving: for example if no operator is running, a tool would
get no proxy, a Service would lead past the proxy, or no token could be issued for the workload. Each such line begins with "problem".

With --apply it creates the AgentRuntime and then waits like rossoctl status --wait. Where the operator registers OAuth clients, it
registers the client before it replaces any pod. The command changes no other object and can be repeated: if the workload has an
AgentRuntime already, it uses that one.

Exit code: 0 printed, or applied and healthy; 1 there is a problem, or the workload did not become healthy in time; 2 wrong usage, or the
cluster cannot be read.`,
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
      help: 'a workload that may get tokens for this one; can be repeated',
    },
    {
      name: 'audience',
      value: 'AUDIENCE',
      multiple: true,
      help: 'also accept tokens with this audience; can be repeated',
    },
    { name: 'apply', help: 'create the AgentRuntime instead of printing it' },
    {
      name: 'wait',
      value: 'DURATION',
      help: 'with --apply, how long to wait until the workload is healthy (default: 5m; 0s does not wait)',
    },
    { name: 'force', help: 'go on despite problems, unless the API server refuses the AgentRuntime' },
    { name: 'operator-namespace', value: 'NAME', help: 'namespace of the operator (default: that of the install)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
