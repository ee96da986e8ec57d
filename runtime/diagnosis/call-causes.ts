/**
 * Describes why an agent's calls fail, and what to do about it. `call-troubles.ts` builds its messages from these
 * texts.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { AgentKey } from '../api/fleet.ts';
import type { CallFailure, RecentCalls } from '../api/recent-calls.ts';
import { remedyFor } from './remedies/remedy.ts';
import type { RemedyView } from './remedies/view.ts';

export interface CallContext {
  /** The agent whose sidecars reported the calls. */
  readonly runtime: AgentRuntime;
  readonly view: RemedyView;
  /** If an agent serves this host, returns the time since which its longest-serving pod has been ready. */
  readonly readySince: (host: string) => string | undefined;
  /** Whether the user is allowed to see the messages of refusals. */
  readonly hasDetails: boolean;
}

type Calls = Pick<RecentCalls, 'direction' | 'target'>;

/** Returns the clause that follows "the calls failed:" in a message. */
export function causeOf({ direction }: Calls, failure: CallFailure, { hasDetails }: CallContext): string {
  const { kind, code } = failure;
  const who = direction === 'inbound' ? 'the application' : 'the target';
  switch (kind) {
    case 'refused':
      return refusalCause(failure, hasDetails);
    case 'status':
      return `${who} answers ${code}`;
    case 'grpc':
      return `${who} answers with gRPC status ${code}`;
    case 'abandoned':
      return 'the agent stops waiting before the target answers';
    default:
      return `${who} cannot be reached, or closes the connection without an answer`;
  }
}

/**
 * Short causes that replace the sidecar's message. That message also gives advice, and the remedy gives better advice.
 */
const briefCauses: ReadonlyMap<string, string> = new Map([
  ['no-route', 'no route has this host'],
  ['no-token', "the agent does not pass on its user's token"],
  ['denied', 'a route denies this host'],
]);

function refusalCause({ code, reason, description }: CallFailure, hasDetails: boolean): string {
  const cause = briefCauses.get(reason) ?? (hasDetails ? description?.replace(/\.$/, '') : undefined);
  return cause ? `${cause} (${code} ${reason})` : `its sidecar answers ${code} ${reason}`;
}

/** Returns what to do about the failure, in Markdown. */
export function remedyOf(calls: Calls, failure: CallFailure, { runtime, view }: CallContext): string | undefined {
  const { direction, target } = calls;
  const { kind, reason, method } = failure;
  const agent = { namespace: runtime.metadata.namespace ?? '', name: runtime.metadata.name ?? '' };
  if (direction === 'inbound') return `Read the application's log: \`${logsCommand(runtime)}\`.`;
  const call = { agent, direction, reason, target, method };
  if (kind === 'refused') return remedyFor(call, view);
  if (!isRejection(failure)) return targetRemedy(failure, view.agentAt(target, agent.namespace));
  return remedyFor({ ...call, isRefusedByTarget: true }, view) ?? rejectionRemedy;
}

const rejectionRemedy =
  "The target does not accept the call's credentials. Check the agent's own key for it, or the `audience` of its [route](../sidecar.md#routes).";

function isRejection({ kind, code }: CallFailure): boolean {
  return kind === 'grpc' ? code === 7 || code === 16 : code === 401 || code === 403;
}

function targetRemedy({ kind, code }: CallFailure, agent: AgentKey | undefined): string {
  if (code === 404 || code === 405) return 'Correct the path in the URL that the agent calls.';
  if (code === (kind === 'grpc' ? 8 : 429)) return "Raise the target's rate limit or quota, or make fewer calls.";
  if (agent !== undefined)
    return `See what is wrong with the target: \`rossoctl status ${agent.name} -n ${agent.namespace}\`.`;
  if (kind === 'status' || kind === 'grpc')
    return "The fault is the target's: check that it is healthy, and read its log.";
  return 'Check that the target has a ready pod, and that the host and port are right. If the calls time out, a NetworkPolicy may [block them](../troubleshooting.md#calls-time-out).';
}

function logsCommand({ metadata, spec: { targetRef } }: AgentRuntime): string {
  return `kubectl logs -n ${metadata.namespace} ${targetRef.kind.toLowerCase()}/${targetRef.name} --all-containers`;
}
