/** Builds the API's views of refused calls: grouped by reason and target, or listed for one request id. */

import type { AuditLine } from '../../api/activity.ts';
import type { AgentKey, Hop, RefusalGroup, RequestAnswer, Stamp } from '../../api/fleet.ts';
import { recentWindowMs } from '../../api/recent-calls.ts';
import { hasId } from '../../api/request-id.ts';
import { remedyFor } from '../../diagnosis/remedies/remedy.ts';
import { keyText } from '../../encoding/object-key.ts';
import type { AgentSums } from '../reports/agent-sums.ts';
import { covers } from '../viewer.ts';
import type { ViewContext } from './neighbours.ts';

const maxCallers = 5;
const maxHops = 100;
const maxByOthers = 50;

/** The number of refusals with one reason and one peer. */
interface Refused extends Pick<AuditLine, 'direction' | 'reason'> {
  /** The caller of an inbound call, or the host of an outbound one. */
  readonly name: string;
  readonly count: number;
  readonly refusedAtMs?: number;
}

/** Returns the agent's groups of refusals, newest first. `isWanted` selects the peers to include. */
export function refusalGroups(
  sums: AgentSums,
  context: ViewContext,
  isWanted: (peer: Pick<Refused, 'direction' | 'name'>) => boolean = () => true,
): readonly RefusalGroup[] {
  if (sums.total.refused === 0) return [];
  const refused: readonly Refused[] = sums
    .counts()
    .flatMap(({ of, ...row }) => (of === 'tool' || row.decision !== 'refuse' ? [] : [{ ...row, direction: of }]))
    .filter(isWanted)
    .sort((a, b) => b.count - a.count);
  if (refused.length === 0) return [];
  const lines = sums
    .refusals()
    .map(({ line }) => ({ line, ...line, name: line.direction === 'inbound' ? (line.caller ?? '') : line.target }));
  const newest = new Map(lines.filter(isWanted).map((each) => [groupOf(each), each.line]));
  return [...Map.groupBy(refused, groupOf)]
    .map(([group, rows]) => refusalGroup(sums.key, rows as [Refused, ...Refused[]], newest.get(group), context))
    .sort(newestFirst);
}

function refusalGroup(
  agent: AgentKey,
  rows: readonly [Refused, ...Refused[]],
  line: AuditLine | undefined,
  { sources, viewer, directory }: ViewContext,
): RefusalGroup {
  const [{ direction, reason, name }] = rows;
  const own = keyText(agent);
  const isInbound = direction === 'inbound';
  const target = isInbound ? own : name;
  const reportedAtMs = Math.max(...rows.map(({ refusedAtMs = 0 }) => refusedAtMs));
  // For refusals that predate this leader, the only known time is the one in their audit line.
  const lastAt = reportedAtMs > 0 ? new Date(reportedAtMs).toISOString() : line?.time;
  const call = { agent, direction, reason, target, caller: isInbound ? name || undefined : own, method: line?.method };
  return {
    agent,
    direction,
    reason,
    target,
    targetAgent: isInbound ? undefined : directory.agentAt(name, agent.namespace),
    count: rows.reduce((sum, { count }) => sum + count, 0),
    lastAt,
    isRecent: sources.clock.now().getTime() - Date.parse(lastAt ?? '') < recentWindowMs,
    callers: isInbound ? rows.slice(0, maxCallers).map((row) => row.name) : [own],
    remedy: remedyFor(call, directory),
    ...(line && { newest: newestOf(line, covers(viewer.details, agent.namespace)) }),
  };
}

/** Returns the refusals by other agents' sidecars that involve this agent, as either the target or the caller. */
export function refusalsByOthers(key: AgentKey, context: ViewContext): readonly RefusalGroup[] {
  const { sources, viewer, directory } = context;
  const isIt = (agent: AgentKey | undefined): boolean => agent?.namespace === key.namespace && agent.name === key.name;
  return sources.sums
    .agents((namespace) => covers(viewer.sees, namespace))
    .filter((sums) => !isIt(sums.key))
    .flatMap((sums) =>
      refusalGroups(sums, context, ({ direction, name }) =>
        isIt(direction === 'inbound' ? directory.agentNamed(name) : directory.agentAt(name, sums.key.namespace)),
      ),
    )
    .sort(newestFirst)
    .slice(0, maxByOthers);
}

export function newestFirst(a: RefusalGroup, b: RefusalGroup): number {
  const timeOf = ({ lastAt = '' }: RefusalGroup): number => Date.parse(lastAt) || 0;
  const lineTimeOf = ({ newest }: RefusalGroup): number => Date.parse(newest?.time ?? '') || 0;
  return timeOf(b) - timeOf(a) || lineTimeOf(b) - lineTimeOf(a) || b.count - a.count;
}

function groupOf({ direction, reason, name }: Pick<AuditLine, 'direction' | 'reason'> & { readonly name: string }) {
  return `${direction} ${reason} ${direction === 'inbound' ? '' : name}`;
}

function newestOf({ time, requestId, description }: AuditLine, hasDetails: boolean) {
  return hasDetails ? { time, requestId, description } : { time };
}

/** Returns the stored refusals whose request id or trace id begins with `id`, or undefined if there are none. */
export function requestView(
  agents: readonly AgentSums[],
  id: string,
  { sources: { traceUrl }, directory }: ViewContext,
): Omit<RequestAnswer, keyof Stamp> | undefined {
  const hops = agents
    .flatMap((sums) => sums.refusals(id).map((refusal) => ({ agent: sums.key, ...refusal })))
    .filter(({ line }) => hasId(line, id))
    .sort((a, b) => Date.parse(a.line.time) - Date.parse(b.line.time))
    .slice(-maxHops)
    .map((hop): Hop => ({ ...hop, remedy: remedyFor({ ...hop.line, agent: hop.agent }, directory) }));
  if (hops.length === 0) return undefined;
  const [traceId = '', ...more] = new Set(hops.flatMap(({ line }) => line.traceId ?? []));
  // The trace id comes from a pod and is untrusted, so validate it before putting it into a link.
  const isOneTrace = more.length === 0 && /^[0-9a-f]{32}$/.test(traceId);
  return { hops, traceUrl: isOneTrace ? traceUrl?.replaceAll('{traceId}', traceId) : undefined };
}
