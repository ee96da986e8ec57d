/**
 * Fetches the statistics of the agents' recent calls from the operator. The commands that use them also work without,
 * and then say that failing calls cannot be seen.
 */

import type { CallsAnswer } from '../../api/fleet.ts';
import type { ClusterView } from '../../diagnosis/agent-states.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { CliError } from '../cli-error.ts';
import type { Api } from '../cluster/connection.ts';
import { type FleetChoice, type FleetClient, openFleet } from './client.ts';

const timeoutMs = 7_000;
/**
 * How long a result is cached. The operator itself caches its response for two seconds, and a failure is unlikely to
 * clear soon.
 */
const cacheMs = { answer: 2_000, failure: 10_000 } as const;

/** The agents' calls, or the reason why they could not be fetched. */
type CallsResult = CallsAnswer['agents'] | string;

/**
 * Returns a function that adds the calls to a view. If they cannot be fetched, it adds the reason to the view's
 * `unseen`.
 */
export function callsReader(api: Api, choice: FleetChoice): (view: ClusterView) => Promise<ClusterView> {
  let fleet: FleetClient | undefined;
  let cached: { readonly result: CallsResult; readonly untilMs: number } | undefined;

  async function ask(): Promise<CallsResult> {
    try {
      fleet ??= await openFleet(api, { ...choice, prefersPlatform: true });
      const answer = await fleet.json<CallsAnswer>(choice.namespace ? `calls?namespace=${choice.namespace}` : 'calls');
      if ('value' in answer) return answer.value.agents;
      if (answer.error !== 'not-found') return answer.message.replace(/\.$/, '');
      return `the operator is of an earlier release${choice.namespace ? ', or does not watch this namespace' : ''}`;
    } catch (error) {
      if (error instanceof CliError) return error.problem.replaceAll('\n', '. ');
      if (error instanceof ApiError || error instanceof ApiUnreachable) return error.message;
      throw error;
    }
  }

  return async (view) => {
    if (view.runtimes.length === 0) return view;
    if (cached === undefined || performance.now() >= cached.untilMs) {
      const result =
        (await untilAborted(ask(), AbortSignal.timeout(timeoutMs))) ??
        `the operator gives no answer within ${timeoutMs / 1_000} s`;
      cached = { result, untilMs: performance.now() + (typeof result === 'string' ? cacheMs.failure : cacheMs.answer) };
    }
    const { result } = cached;
    if (typeof result !== 'string') return { ...view, calls: result };
    return { ...view, unseen: [...(view.unseen ?? []), `Failing calls cannot be seen: ${result}`] };
  };
}
