/** The flags and help text of `rossoctl why`. */

import { clusterFlags } from '../cluster/flags.ts';
import type { Command } from '../command.ts';

export const why: Command = {
  name: 'why',
  summary: 'say what became of a request, who refused it and what to do; or what a caller of a URL needs',
  usage: 'rossoctl why ID|URL [-n NAMESPACE] [--since 1h] [flags]',
  help: `ID is the request_id of a refusal, the header x-request-id of any call, or a trace id. Its first 8 characters suffice.
The operator knows the newest refusals. The logs of envoy-proxy have every call, for as long as the pod exists. They are read unless the
operator knows the request and there are more than 32 pods. Each line is one decision, in order of time:

  rossoctl why 2f0a1c1e

For a URL it says which agent that is, what a caller needs, and what was refused there last. Nothing is sent to the URL.

  rossoctl why http://weather.team1.svc:8080/mcp

It needs the rights of rossoctl dashboard, or list on pods and get on pods/log. Standard error says what could not be asked.

For scripts, --json prints {"steps": [{namespace, pod, line, answer, remedy}], "traceUrl"} for an ID, where line is an audit line and answer
has the status that the caller got. For a URL it prints {"agents": [{agent, isByCard, needs, refusals}]}; agent is as in rossoctl status.

Exit code: 0 told, 1 nothing is known, 2 wrong usage, or neither the operator nor a log can be read.`,
  argument: 'ID',
  flags: [
    { name: 'namespace', short: 'n', value: 'NAME', help: 'only the logs of this namespace (default: all)' },
    { name: 'since', value: 'DURATION', help: 'how far back to read logs (default: 1h)' },
    { name: 'logs', help: 'read the logs however many pods there are' },
    { name: 'json', help: 'machine-readable output' },
    { name: 'operator-namespace', value: 'NAME', help: 'namespace of the operator (default: that of the install)' },
    ...clusterFlags,
  ],
  load: () => import('../why.ts'),
};
