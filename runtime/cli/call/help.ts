/** The flags and help text of `rossoctl call`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const call: Command = {
  name: 'call',
  summary: 'call an agent from inside the cluster, with a token of the bundled Keycloak',
  usage: 'rossoctl call NAME [-n NAMESPACE] [--path PATH] [--data TEXT] [flags]',
  help: `NAME is that of an AgentRuntime. The command waits until Keycloak and the agent are ready, starts a short-lived pod in the
agent's namespace, and calls the agent's Service from there. The token is good for that agent alone, and never leaves the cluster.

  rossoctl call hello
  rossoctl call weather -n team1 --path /forecast --data '{"city":"Oslo"}'

It needs a platform with the prop keycloak; in production also keycloak.caller: true. There is no password. You need the Role
rossoctl-caller in the operator's namespace, and in the agent's namespace the rights to create a pod and a Secret.

Standard output: the body of the answer, as it arrives. Standard error: progress, and the status unless it is 2xx.
Exit code: 0 the status is below 400, 1 it is not, or the agent cannot be called, 2 wrong usage, or the cluster cannot be used.`,
  argument: 'NAME',
  flags: [
    {
      name: 'namespace',
      short: 'n',
      value: 'NAME',
      help: "the agent's namespace (default: the only one with that name)",
    },
    { name: 'path', value: 'PATH', help: 'path and query of the request (default: /)' },
    { name: 'method', short: 'X', value: 'NAME', help: 'HTTP method (default: GET, or POST with a body)' },
    {
      name: 'data',
      short: 'd',
      value: 'TEXT',
      help: 'the body; it is sent as application/json if it is JSON, else as text/plain',
    },
    {
      name: 'data-file',
      value: 'FILE',
      help: 'read the body, which must be text, from this file; - for standard input',
    },
    { name: 'header', short: 'H', value: 'NAME:VALUE', multiple: true, help: 'a further header; repeatable' },
    { name: 'include', short: 'i', help: 'print the status and the headers before the body' },
    { name: 'service', value: 'NAME', help: "the Service to call (default: one that selects the agent's pods)" },
    { name: 'port', value: 'PORT', help: "the Service's port, by number or name (default: its port for HTTP)" },
    { name: 'wait', value: 'TIME', help: 'how long to wait until Keycloak and the agent are ready (default: 10m)' },
    { name: 'timeout', value: 'TIME', help: 'how long the whole answer may take (default: 5m)' },
    {
      name: 'operator-namespace',
      value: 'NAME',
      help: 'namespace of the operator (default: that of the install which serves the agent)',
    },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
