/** The flags and help text of `rossoctl why`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const why: Command = {
  name: 'why',
  summary: 'explain why calls to or from an agent were refused, or what happened to one request',
  usage: 'rossoctl why NAME|NAMESPACE/NAME|URL|ID [-n NAMESPACE] [--since 1h] [flags]',
  help: `Given the name or URL of an agent or tool, the command shows what a caller needs and lists the refused calls, each with
its remedy. It covers calls to the agent, the agent's own calls, and calls that never arrived because the caller's
sidecar refused them. Nothing is sent to the URL.

  rossoctl why team1/weather
  rossoctl why http://weather.team1.svc:8080/mcp

Given an ID, it prints every decision about that request in order of time. The ID can be the request_id of a refusal,
the x-request-id header of any call, or a trace id, and its first 8 characters are enough. You can also paste the header
line, a traceparent, or the client's whole error message.

  rossoctl why 2f0a1c1e

The command has two sources. The operator knows the newest refusals. The logs of the envoy-proxy containers have every
call, until the kubelet rotates them or the pod is deleted. With more than 32 pods, all logs are read only if you pass
--logs or the operator does not know the ID.

You need either the permissions of rossoctl dashboard, or list on pods and get on pods/log. For a name or URL, you also
need the permissions of rossoctl status. Standard error says if a source could not be read.

With --json, the output for an ID is {"steps": [{namespace, pod, line, answer, remedy}], "traceUrl"}. line is an audit
line, and answer has the status that the caller got. The output for a name or URL is {"agents": [{agent, isByCard,
needs, refusals, ownCalls, onTheWay, gaps}]}. agent has the same form as in rossoctl status, and gaps says what was not
searched. If callers need no token, needs.unchecked says why.

Exit codes:
  0  The agent or request was found.
  1  Nothing was found.
  2  The usage is wrong, or neither the operator nor any log can be read.`,
  argument: 'ID',
  flags: [
    {
      name: 'namespace',
      short: 'n',
      value: 'NAME',
      help: 'search only the agents and logs of this namespace (default: all)',
    },
    { name: 'since', value: 'DURATION', help: 'how far back to read logs (default: 1h)' },
    { name: 'logs', help: 'read the logs of all pods, even if there are more than 32' },
    { name: 'json', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: 'namespace of the operator (default: detected)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
