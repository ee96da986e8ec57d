/** Collects the conditions of AgentRuntimes and turns the most severe one into a finding of `rossoctl doctor`. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Condition } from '../../api/conditions.ts';
import { andMore } from '../../encoding/sentence.ts';
import { severityOf } from '../../features/agent-runtime/conditions/healthy.ts';
import type { Finding } from './check.ts';

/** A condition with `of`, the NAMESPACE/NAME of its AgentRuntime. */
type RuntimeCondition = Condition & { readonly of: string };

export function conditionsOf(runtimes: readonly AgentRuntime[], types: readonly string[]): readonly RuntimeCondition[] {
  return runtimes.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.conditions ?? [])
      .filter(({ type }) => types.includes(type))
      .map((condition) => ({ ...condition, of: `${namespace}/${name}` })),
  );
}

const worstFirst = ['failed', 'warning', 'unknown'] as const;
const bySeverity = { error: 'failed', warning: 'warning', waiting: 'unknown', note: 'ok' } as const;

/**
 * Reports the most severe condition and how many others have the same reason. Returns undefined if no condition reports
 * a problem.
 */
export function worstCondition(all: readonly RuntimeCondition[]): Finding | undefined {
  const [worst] = worstFirst.flatMap((result) => all.filter((each) => resultOf(each) === result));
  if (worst === undefined) return undefined;
  const { of, reason, message } = worst;
  const more = all.filter((each) => each.reason === reason).length - 1;
  const result = resultOf(worst);
  return {
    result,
    message: `AgentRuntime ${of}${andMore(more)}: ${reason}: ${message}`,
    isPending: result === 'unknown',
  };
}

function resultOf(condition: Condition): Finding['result'] {
  // An agent merely waits for an unavailable provider, but doctor fails because someone has to restore the provider.
  if (condition.reason === 'ProviderUnavailable' && condition.status === 'False') return 'failed';
  return bySeverity[severityOf(condition) ?? 'note'];
}
