/** Refusals in groups by reason and target, and those of one request. */

import type { AuditLine } from '../../api/activity.ts';
import type { Hop, RefusalGroup, RequestAnswer, Stamp } from '../../api/fleet.ts';
import { refusalRemedy } from '../../diagnosis/meanings/refusals.ts';
import type { AgentSums } from '../reports/agent-sums.ts';

const mostCallers = 5;
const mostHops = 100;

/** The most frequent first. */
export function refusalGroups(sums: AgentSums, hasDetails: boolean): readonly RefusalGroup[] {
  if (sums.total.refused === 0) return [];
  const { key: agent } = sums;
  const own = `${agent.namespace}/${agent.name}`;
  const refused = sums
    .counts()
    .flatMap(({ of, ...row }) => (of === 'tool' || row.decision !== 'refuse' ? [] : [{ ...row, direction: of }]))
    .sort(byCount);
  const newest = new Map(sums.refusals().map(({ line }) => [groupOf({ ...line, name: line.target }), line]));
  return [...Map.groupBy(refused, groupOf)]
    .map(([group, rows]): RefusalGroup => {
      const [{ direction, reason, name }] = rows as [(typeof rows)[number]];
      const line = newest.get(group);
      const isInbound = direction === 'inbound';
      return {
        agent,
        direction,
        reason,
        target: isInbound ? own : name,
        count: rows.reduce((sum, { count }) => sum + count, 0),
        callers: isInbound ? rows.slice(0, mostCallers).map((row) => row.name) : [own],
        remedy: refusalRemedy(direction, reason),
        ...(line && { newest: newestOf(line, hasDetails) }),
      };
    })
    .sort(byCount);
}

export function byCount(a: { readonly count: number }, b: { readonly count: number }): number {
  return b.count - a.count;
}

function groupOf({ direction, reason, name }: Pick<AuditLine, 'direction' | 'reason'> & { readonly name: string }) {
  return `${direction} ${reason} ${direction === 'inbound' ? '' : name}`;
}

function newestOf({ time, requestId, description }: AuditLine, hasDetails: boolean) {
  return hasDetails ? { time, requestId, description } : { time };
}

/** Undefined if no kept refusal has a request id or trace id that begins with `id`. */
export function requestView(
  agents: readonly AgentSums[],
  id: string,
  traceUrl: string | undefined,
): Omit<RequestAnswer, keyof Stamp> | undefined {
  const hops = agents
    .flatMap((sums) => sums.refusals(id).map((refusal) => ({ agent: sums.key, ...refusal })))
    .filter(({ line }) => line.requestId.startsWith(id) || line.traceId?.startsWith(id) === true)
    .sort((a, b) => Date.parse(a.line.time) - Date.parse(b.line.time))
    .slice(-mostHops)
    .map((hop): Hop => ({ ...hop, remedy: refusalRemedy(hop.line.direction, hop.line.reason) }));
  if (hops.length === 0) return undefined;
  const [traceId = '', ...more] = new Set(hops.flatMap(({ line }) => line.traceId ?? []));
  // The id is a pod's word, and goes into a link.
  const isOneTrace = more.length === 0 && /^[0-9a-f]{32}$/.test(traceId);
  return { hops, traceUrl: isOneTrace ? traceUrl?.replaceAll('{traceId}', traceId) : undefined };
}
