/**
 * Builds the API's list of agents. Each row has the agent's state as `rossoctl status` reports it, the verdict on its
 * card and its call counts.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentRow, AgentsAnswer, FleetTrouble, Stamp } from '../../api/fleet.ts';
import { states, type Trouble } from '../../diagnosis/agent-state.ts';
import { agentJudge, type ClusterView, podsByRuntime } from '../../diagnosis/agent-states.ts';
import { agentRuntimeMeanings } from '../../diagnosis/meanings/agent-runtime.ts';
import type { ConditionMeaning } from '../../diagnosis/meanings/meanings.ts';
import { truncated } from '../../encoding/plain-text.ts';
import { isSilent, recentView } from './calls.ts';
import type { ViewContext } from './neighbours.ts';
import { cardOf, trustOf } from './trust.ts';

/**
 * The remedies, keyed by `TYPE REASON`. They are also keyed by `REASON` alone, for conditions whose own text only
 * refers to another condition.
 */
const remedies = new Map(
  Object.entries<ConditionMeaning>(agentRuntimeMeanings).flatMap(([type, { reasons }]) =>
    Object.entries(reasons)
      .filter(([, text]) => !/^See `\w+`\.$/.test(text))
      .flatMap(([reason, text]) => [[`${type} ${reason}`, text] as const, [reason, text] as const]),
  ),
);
const maxMessageLength = 1_000;

/** Returns a function that builds the row of one AgentRuntime in `view`. */
export function rowMaker(view: ClusterView, context: ViewContext): (runtime: AgentRuntime) => AgentRow {
  const { sources } = context;
  const { sums, clock } = sources;
  const pods = podsByRuntime(view);
  const judge = agentJudge(view, pods, clock.now());
  return (runtime) => {
    const recent = recentView(runtime, pods.get(runtime) ?? [], context);
    const { namespace, name, type, state, pods: numbers, troubles } = judge(runtime, recent.troubles);
    const own = sums.of({ namespace, name });
    const rate = own?.perMinute(clock.monotonicMs());
    return {
      namespace,
      name,
      type,
      state,
      trust: trustOf(cardOf(sources, runtime), sources).state,
      ...(own?.total ?? { calls: 0, refused: 0 }),
      callsPerMinute: rate?.calls,
      refusedPerMinute: rate?.refused,
      inbound: recent.inbound,
      outbound: recent.outbound,
      pods: {
        total: numbers.current + numbers.other + numbers.bare,
        inForce: numbers.current,
        silent: pods.get(runtime)?.filter((pod) => isSilent(pod, sources)).length ?? 0,
      },
      troubles: troubles.map(withRemedy),
    };
  };
}

function withRemedy(trouble: Trouble): FleetTrouble {
  const { type = '', reason = '', message } = trouble;
  const remedy = trouble.remedy ?? remedies.get(`${type} ${reason}`) ?? remedies.get(reason);
  return { ...trouble, message: truncated(message, maxMessageLength), remedy };
}

/** `rows` must be sorted by namespace and name. */
export function agentsView(rows: readonly AgentRow[], gaps: readonly string[]): Omit<AgentsAnswer, keyof Stamp> {
  const byState = Map.groupBy(rows, ({ state }) => state);
  const waiting = byState.get('waiting')?.length ?? 0;
  const troubled = rows.length - waiting - (byState.get('ok')?.length ?? 0);
  const agents = states
    .flatMap((state) => byState.get(state) ?? [])
    .map((row) => (row.state === 'ok' ? { ...row, troubles: [] } : row));
  return { sentence: sentenceOf(rows.length, troubled, waiting), agents, gaps };
}

function sentenceOf(all: number, troubled: number, waiting: number): string {
  if (all === 0) return 'No agents or tools yet';
  const counted = all === 1 ? '1 agent or tool' : `${all.toLocaleString('en')} agents and tools`;
  const needing = `${troubled === 0 ? 'none' : troubled.toLocaleString('en')} ${troubled > 1 ? 'need' : 'needs'} you`;
  if (waiting === 0) return `${counted}, ${needing}`;
  const awaited = `${waiting.toLocaleString('en')} ${waiting > 1 ? 'are' : 'is'} waiting`;
  return troubled === 0 ? `${counted}, ${awaited}` : `${counted}, ${needing}, ${awaited}`;
}
