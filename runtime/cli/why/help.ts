/** The flags and help text of `rossoctl why`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const why: Command = {
  name: 'why',
  summary: 'say which calls of an agent, or to it, were refused and what to do; or what became of one request',
  usage: 'rossoctl why NAME|NAMESPACE/NAME|URL|ID [-n NAMESPACE] [--since 1h] [flags]',
  help: `For the name or URL of an agent or tool it says what a caller needs, and lists what was refused: calls to it, its own calls, and calls
that never reached it because the caller's sidecar refused them. Each comes with its remedy. Nothing is sent to the URL.

  rossoctl why team1/weather
  rossoctl why http://weather.team1.svc:8080/mcp

ID is the request_id of a refusal, the header x-request-id of any call, or a trace id. Its first 8 characters suffice. You can also paste
the header line, a traceparent or the client's whole error message. Each line of the answer is one decision, in order of time:

  rossoctl why 2f0a1c1e

The operator knows the newest refusals. The logs of envoy-proxy have every call, until the kubelet rotates them or the pod is deleted.
With more than 32 pods, all logs are read only with --logs, or for an ID that the operator does not know.

It needs the rights of rossoctl dashboard, or list on pods and get on pods/log; a name or URL also needs those of rossoctl status. Standard
error says what could not be asked.

For scripts, --json prints {"steps": [{namespace, pod, line, answer, remedy}], "traceUrl"} for an ID, where line is an audit line and answer
has the status that the caller got. For a name or URL it prints {"agents": [{agent, isByCard, needs, refusals, ownCalls, onTheWay, gaps}]};
agent is as in rossoctl status, gaps says what was not searched, and needs.unchecked says why callers need no token, if so.

Exit code: 0 told, 1 nothing is known, 2 wrong usage, or neither the operator nor a log can be read.`,
  argument: 'ID',
  flags: [
    {
      name: 'namespace',
      short: 'n',
      value: 'NAME',
      help: 'only agents of this namespace, and for an ID only its logs (default: all)',
    },
    { name: 'since', value: 'DURATION', help: 'how far back to read logs (default: 1h)' },
    { name: 'logs', help: 'read the logs however many pods there are' },
    { name: 'json', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: 'namespace of the operator (default: that of the install)' },
    ...clusterFlags,
  ],
  load: () => import('./run.ts'),
};
