/** The flags and help text of `rossoctl call`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const call: Command = {
  name: 'call',
  summary: 'call an agent from inside the cluster, with a token from the bundled Keycloak',
  usage: 'rossoctl call NAME [-n NAMESPACE] [--path PATH] [--data TEXT] [flags]',
  help: `Sends one HTTP request to the agent whose AgentRuntime is called NAME. The command waits until Keycloak and the agent
are ready, starts a short-lived pod in the agent's namespace, and calls the agent's Service from there. The token is
valid only for that agent, and the command does not print it.

Examples:
  rossoctl call hello
  rossoctl call weather -n team1 --path /forecast --data '{"city":"Oslo"}'

The platform must run the bundled Keycloak (the prop keycloak). In production it also needs keycloak.caller: true. You
need no password. You need the Role rossoctl-caller in the operator's namespace, and permission to create pods and
Secrets in the agent's namespace.

The response body goes to standard output as it arrives. Progress, and any status other than 2xx, go to standard error.

Exit codes:
  0  The HTTP status is below 400.
  1  The status is 400 or above, or the agent cannot be called.
  2  The usage is wrong, or the cluster cannot be used.`,
  argument: 'NAME',
  flags: [
    {
      name: 'namespace',
      short: 'n',
      value: 'NAME',
      help: "the agent's namespace (default: the only one that has such an agent)",
    },
    { name: 'path', value: 'PATH', help: 'path and query of the request (default: /)' },
    { name: 'method', short: 'X', value: 'NAME', help: 'HTTP method (default: GET, or POST with a body)' },
    {
      name: 'data',
      short: 'd',
      value: 'TEXT',
      help: 'request body; sent as application/json if it is JSON, otherwise as text/plain',
    },
    {
      name: 'data-file',
      value: 'FILE',
      help: 'read the body, which must be text, from this file; - for standard input',
    },
    {
      name: 'header',
      short: 'H',
      value: 'NAME:VALUE',
      multiple: true,
      help: 'an additional request header; repeatable',
    },
    { name: 'include', short: 'i', help: 'print the status and the headers before the body' },
    { name: 'service', value: 'NAME', help: "the Service to call (default: one that selects the agent's pods)" },
    { name: 'port', value: 'PORT', help: "the Service's port, by number or name (default: its port for HTTP)" },
    { name: 'wait', value: 'TIME', help: 'how long to wait until Keycloak and the agent are ready (default: 10m)' },
    { name: 'timeout', value: 'TIME', help: 'timeout for the whole response (default: 5m)' },
    {
      name: 'operator-namespace',
      value: 'NAME',
      help: 'namespace of the operator (default: detected)',
    },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
