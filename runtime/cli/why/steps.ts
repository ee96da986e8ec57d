/**
 * Parses the log of an `envoy-proxy` container into steps. A step is the sidecar's decision about a call, together with
 * the response that the caller got.
 */

import { type Static, Type } from 'typebox';
import { Check } from 'typebox/schema';
import type { AuditLine } from '../../api/activity.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { refusalRemedy } from '../../diagnosis/meanings/refusals.ts';
import { pathOf } from '../../sidecar/facts/text.ts';
import type { Cluster } from './cluster.ts';

export interface Step {
  readonly namespace: string;
  readonly pod: string;
  readonly line: AuditLine;
  /**
   * The response, from Envoy's access log. It is absent while the call is in progress. `details` is `via_upstream` if
   * the destination responded.
   */
  readonly answer?: { readonly status: number; readonly details: string } | undefined;
  /** What to do about a refusal, in Markdown. */
  readonly remedy?: string | undefined;
}

export interface Source {
  readonly namespace: string;
  readonly pod: string;
  /** The pod's agent, as NAMESPACE/NAME. */
  readonly agent: string;
}

const text = Type.String();
const optional = Type.Optional(text);
const common = {
  time: text,
  direction: Type.Enum(['inbound', 'outbound']),
  requestId: text,
  method: optional,
  path: optional,
};

const Audit = Type.Object({
  ...common,
  log: Type.Literal('audit'),
  decision: Type.Enum(['allow', 'refuse']),
  reason: text,
  target: text,
  status: Type.Optional(Type.Number()),
  count: Type.Optional(Type.Number()),
  ...Object.fromEntries(
    ['description', 'user', 'caller', 'client', 'mcpMethod', 'mcpName', 'traceId'].map((name) => [name, optional]),
  ),
});

const Access = Type.Object({
  ...common,
  log: Type.Literal('access'),
  authority: optional,
  peer: optional,
  status: Type.Number(),
  details: text,
});
type Access = Static<typeof Access>;

/**
 * Pairs each audit line with its access log line. A call has no audit line if those are turned off or summarised, or if
 * the sidecar is older. Its step is then built from the access log alone.
 */
export function stepsOf(lines: readonly string[], source: Source): readonly Step[] {
  const records = lines.map(parsed);
  const key = ({ direction, requestId, path }: Access | AuditLine) =>
    `${direction} ${requestId} ${pathOf(path ?? '').slice(0, 200)}`;
  const ends = Map.groupBy(
    records.filter((record) => Check(Access, record)),
    key,
  );
  const step = (line: AuditLine, end: Access | undefined): Step => ({
    namespace: source.namespace,
    pod: source.pod,
    line,
    answer: end && { status: end.status, details: end.details },
    remedy: line.decision === 'refuse' ? refusalRemedy(line.direction, line.reason) : undefined,
  });
  const audited = records
    .filter((record): record is AuditLine => Check(Audit, record))
    .map((line) => step(line, ends.get(key(line))?.shift()));
  return [...audited, ...[...ends.values()].flat().map((end) => step(lineOf(end, source), end))];
}

/** Drops the nulls that Envoy writes for unknown values. Returns undefined for a truncated line. */
function parsed(line: string): unknown {
  try {
    return JSON.parse(line, (_name, value: unknown) => value ?? undefined);
  } catch {
    return undefined;
  }
}

function lineOf(
  { time, direction, requestId, method, path, authority, peer, status, details }: Access,
  { agent }: Source,
): AuditLine {
  const reason = /^rossoctl_(\w+)$/.exec(details)?.[1]?.replaceAll('_', '-');
  // The sidecar serves the resource metadata itself, which is not a refusal.
  const isRefused = reason !== undefined && reason !== 'resource-metadata';
  const [caller, target] = direction === 'inbound' ? [peer, agent] : [agent, authority ?? ''];
  return {
    log: 'audit',
    time,
    ...(isRefused ? { decision: 'refuse', reason, status } : { decision: 'allow', reason: reason ?? '' }),
    direction,
    ...(caller === undefined ? {} : { caller }),
    target,
    ...(method === undefined ? {} : { method }),
    ...(path === undefined ? {} : { path }),
    requestId,
  };
}

/** Returns the AgentRuntime of the pod that made the decision, if that pod still exists. */
export function runtimeOfStep({ namespace, pod }: Step, { runtimes, podsOf }: Cluster): AgentRuntime | undefined {
  return runtimes.find(
    (runtime) =>
      runtime.metadata.namespace === namespace && podsOf(runtime).some(({ metadata }) => metadata.name === pod),
  );
}

/** Merges the steps in order of time. A refusal reported by the operator is dropped if a pod's log has it too. */
export function merged(logged: readonly Step[], reported: readonly Step[]): readonly Step[] {
  const key = ({ namespace, pod, line }: Step) => [namespace, pod, line.direction, line.requestId, line.reason].join();
  const known = new Set(logged.map(key));
  const all = [...logged, ...reported.filter((step) => !known.has(key(step)))];
  // Within the same millisecond, the caller's outbound step sorts before the target's inbound step.
  const order = ({ line }: Step) => Date.parse(line.time) + (line.direction === 'inbound' ? 0.5 : 0);
  return all.sort((a, b) => order(a) - order(b));
}
