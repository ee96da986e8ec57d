/** Finds the refused calls to and from one agent, in the operator's counts and in the sidecars' logs. */

import type { AuditLine } from '../../api/activity.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentAnswer, AgentKey, RefusalGroup, RefusalsAnswer } from '../../api/fleet.ts';
import { keyText } from '../../encoding/object-key.ts';
import { bestRemedy, type Cluster, hostOf, keyOf } from './cluster.ts';
import type { WhyContext } from './context.ts';
import { logCoverage } from './log-coverage.ts';
import { askOperator, maxPodsForFullSearch, searchLogs } from './sources.ts';
import { merged, runtimeOfStep, type Step } from './steps.ts';

/** A group of refusals of the same kind: their count, and the details of the newest one. */
export interface LastRefusal {
  /** The agent whose sidecar decided, as NAMESPACE/NAME. */
  readonly by: string;
  readonly direction: AuditLine['direction'];
  readonly reason: string;
  /** The called host for an outbound call, or the agent for an inbound call. */
  readonly target: string;
  /** The target's HTTP status, if the sidecar allowed the calls and the target rejected them. */
  readonly answered?: number | undefined;
  readonly count: number;
  readonly caller?: string | undefined;
  readonly method?: string | undefined;
  readonly time?: string | undefined;
  readonly requestId?: string | undefined;
  readonly description?: string | undefined;
  readonly remedy?: string | undefined;
}

/** Each list of refusals is sorted newest first. */
export interface Refusals {
  /** Calls to the agent that its sidecar refused. */
  readonly refusals: readonly LastRefusal[];
  /** The agent's own calls, refused by its sidecar or by their target. */
  readonly ownCalls: readonly LastRefusal[];
  /** Calls to the agent that the caller's sidecar refused, so that they never arrived. */
  readonly onTheWay: readonly LastRefusal[];
  /** One sentence for each source that was not searched, and whose refusals may therefore be missing. */
  readonly gaps: readonly string[];
}

/** Combines the logs with `answer`, the operator's report on the agent, if there is one. */
export async function findRefusals(
  context: WhyContext,
  cluster: Cluster,
  runtime: AgentRuntime,
  answer: AgentAnswer | undefined,
): Promise<Refusals> {
  const listOf = listFinder(cluster, runtime);
  const reported = answer === undefined ? [] : await reportedRefusals(context, answer);
  const { steps, gaps } = await readLogs(context, cluster, runtime, answer !== undefined);
  const logged = loggedRefusals(steps, cluster, listOf);
  const all = [...Map.groupBy([...logged, ...reported.filter((each) => listOf(each) !== undefined)], kindOf).values()]
    .flatMap((same) => combined(same, cluster))
    .sort(newestFirst);
  const of = (list: RefusalList): readonly LastRefusal[] => all.filter((refusal) => listOf(refusal) === list);
  const { onlyNamespace } = cluster;
  const unseen =
    onlyNamespace === undefined
      ? []
      : [`Callers outside namespace ${onlyNamespace} were not looked at, since you may not list them.`];
  return { refusals: of('refusals'), ownCalls: of('ownCalls'), onTheWay: of('onTheWay'), gaps: [...gaps, ...unseen] };
}

type RefusalList = Exclude<keyof Refusals, 'gaps'>;
type ListOf = (refusal: LastRefusal) => RefusalList | undefined;

/**
 * Returns a function that picks the list of `Refusals` in which a refusal belongs. It returns undefined for a refusal
 * that does not involve this agent.
 */
function listFinder(cluster: Cluster, runtime: AgentRuntime): ListOf {
  const own = keyText(keyOf(runtime));
  const { clientId, spiffeId } = runtime.status?.identity ?? {};
  return ({ by, direction, target, caller, answered }) => {
    if (by === own) return direction === 'inbound' ? 'refusals' : 'ownCalls';
    if (direction === 'inbound')
      return caller !== undefined && [clientId, spiffeId, own].includes(caller) ? 'ownCalls' : undefined;
    const callee = cluster.agentAt(target, keyIn(by).namespace);
    return answered === undefined && callee !== undefined && keyText(callee) === own ? 'onTheWay' : undefined;
  };
}

/** Older operators do not send `refusalsByOthers`, so the refusals of all agents are fetched from them instead. */
async function reportedRefusals(context: WhyContext, answer: AgentAnswer): Promise<readonly LastRefusal[]> {
  const byOthers = answer.refusalsByOthers ?? (await allRefusals(context));
  const { namespace, name } = answer.agent;
  const others = byOthers.filter(({ agent }) => agent.namespace !== namespace || agent.name !== name);
  return [
    ...answer.refusals.map((group) => fromGroup(group, group.callers.length === 1 ? group.callers[0] : undefined)),
    // Each caller gets its own entry, because the caller shows whether this agent made the call.
    ...others.flatMap((group) => group.callers.map((caller) => fromGroup(group, caller))),
  ];
}

function fromGroup(group: RefusalGroup, caller: string | undefined): LastRefusal {
  const { agent, direction, reason, target, count, remedy, lastAt, newest } = group;
  const from = direction === 'inbound' && caller ? { caller } : {};
  return { by: keyText(agent), direction, reason, target, count, ...from, remedy, time: lastAt, ...newest };
}

async function allRefusals(context: WhyContext): Promise<readonly RefusalGroup[]> {
  const answer = await askOperator<RefusalsAnswer>(context, 'refusals');
  return typeof answer === 'string' ? [] : answer.refusals;
}

/**
 * Refusals reach the operator a few seconds late, so the logs are read as well. With many pods, only this agent's logs
 * are read.
 */
async function readLogs(context: WhyContext, cluster: Cluster, runtime: AgentRuntime, isReported: boolean) {
  const own = cluster.podsOf(runtime);
  const all = cluster.runtimes.flatMap(cluster.podsOf);
  const isAll = context.wantsLogs || all.length <= maxPodsForFullSearch;
  const pods = isAll ? all : isReported ? own.slice(0, maxPodsForFullSearch) : own;
  const isWanted = (line: string): boolean => /"decision":"refuse"|"rossoctl_|"status":40[13]\b/.test(line);
  const { steps, read, failed } = await searchLogs(context, pods, isWanted);
  if (isReported) return { steps, gaps: [] };
  const { rotation } = await logCoverage(context, pods);
  const gaps = [
    ...(rotation === undefined ? [] : [rotation]),
    ...(failed > 0 ? [`The operator and ${failed} of ${read + failed} logs could not be read.`] : []),
    ...(isAll ? [] : [`The logs of other agents were not read. Add --logs to read all ${all.length} pods.`]),
  ];
  return { steps, gaps };
}

function loggedRefusals(steps: readonly Step[], cluster: Cluster, listOf: ListOf): readonly LastRefusal[] {
  const calls = merged(steps, []).flatMap((step) => {
    const refusal = refusalOf(step, cluster);
    return refusal === undefined || listOf(refusal) === undefined ? [] : [{ step, refusal }];
  });
  // If the target's own refusal is already listed as a call of this agent, the matching 401 in the agent's log is a
  // duplicate.
  const explained = new Set(
    calls.flatMap(({ refusal }) =>
      refusal.direction === 'inbound' && listOf(refusal) === 'ownCalls' ? refusal.requestId : [],
    ),
  );
  const distinct = calls.filter(({ refusal }) => refusal.answered === undefined || !explained.has(refusal.requestId));
  return [...Map.groupBy(distinct, ({ refusal }) => kindOf(refusal)).values()].flatMap((same) => {
    // A summary line repeats calls that have their own access log lines, so it is not counted.
    const count = same.filter(({ step }) => step.answer !== undefined || step.line.count === undefined).length || 1;
    const description = same.findLast(({ refusal }) => refusal.description !== undefined)?.refusal.description;
    return same.slice(-1).map(({ refusal }) => ({ ...refusal, description, count }));
  });
}

function refusalOf(step: Step, cluster: Cluster): LastRefusal | undefined {
  const { direction, decision, reason, target, caller, method, time, requestId, description } = step.line;
  const { status = 0, details } = step.answer ?? {};
  const isByTarget = direction === 'outbound' && details === 'via_upstream' && [401, 403].includes(status);
  const runtime = runtimeOfStep(step, cluster);
  if (runtime === undefined || (decision !== 'refuse' && !isByTarget)) return undefined;
  const by = keyText(keyOf(runtime));
  const call = direction === 'inbound' ? { target: by, caller } : { target: hostOf(target) };
  const answered = isByTarget ? status : undefined;
  return { by, direction, reason, ...call, answered, count: 1, method, time, requestId, description };
}

/**
 * Merges groups of the same kind. The logs and the operator count the same calls over different periods, so the higher
 * count is used.
 */
function combined(same: readonly LastRefusal[], cluster: Cluster): readonly LastRefusal[] {
  const [newest] = same.toSorted(newestFirst);
  if (newest === undefined) return [];
  const call = { ...newest, agent: keyIn(newest.by), isRefusedByTarget: newest.answered !== undefined };
  const remedy = bestRemedy(call, cluster, same.find((each) => each.remedy !== undefined)?.remedy);
  const description = newest.description ?? same.find((each) => each.description !== undefined)?.description;
  return [{ ...newest, count: Math.max(...same.map(({ count }) => count)), description, remedy }];
}

function kindOf({ by, direction, reason, target, answered }: LastRefusal): string {
  return [by, direction, answered ?? reason.replaceAll('_', '-'), target].join(' ');
}

function newestFirst(a: LastRefusal, b: LastRefusal): number {
  return (b.time ?? '').localeCompare(a.time ?? '');
}

function keyIn(text: string): AgentKey {
  const [namespace = '', name = ''] = text.split('/');
  return { namespace, name };
}
