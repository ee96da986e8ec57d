/** Finds the worst of the conditions that the operator wrote into AgentRuntimes. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Condition } from '../../api/conditions.ts';
import { andMore } from '../../encoding/sentence.ts';
import { severityOf } from '../../features/agent-runtime/conditions/healthy.ts';
import type { Finding } from './check.ts';

/** `of` is NAMESPACE/NAME of its AgentRuntime. */
type Owned = Condition & { readonly of: string };

export function conditionsOf(runtimes: readonly AgentRuntime[], types: readonly string[]): readonly Owned[] {
  return runtimes.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.conditions ?? [])
      .filter(({ type }) => types.includes(type))
      .map((condition) => ({ ...condition, of: `${namespace}/${name}` })),
  );
}

const worstFirst = ['failed', 'warning', 'unknown'] as const;
const bySeverity = { error: 'failed', warning: 'warning', waiting: 'unknown', note: 'ok' } as const;

/** Names the worst cause, and how many have it. Undefined if none reports a problem. */
export function worstCondition(all: readonly Owned[]): Finding | undefined {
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
  // An agent only waits for the provider, but somebody has to bring it back.
  if (condition.reason === 'ProviderUnavailable' && condition.status === 'False') return 'failed';
  return bySeverity[severityOf(condition) ?? 'note'];
}
