/** Fetches the results of the checks that the operator runs itself, such as reaching the issuer, from its fleet API. */

import { type OperatorCheck, type OperatorCheckId, unknown } from '../../api/checks.ts';
import type { ChecksAnswer } from '../../api/fleet.ts';
import { systemClock } from '../../process/clock.ts';
import { createDeadline } from '../../process/deadline.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { CliError } from '../cli-error.ts';
import { openFleet } from '../fleet/client.ts';
import { type Check, type Cluster, type OperatorFindings, worstOf } from './check.ts';

/** The operator's checks take at most 5.5 seconds. */
const timeoutMs = 7_000;

type OperatorAccess = Pick<Cluster, 'client' | 'transport' | 'namespace' | 'operatorNamespace'>;

export async function askOperator(access: OperatorAccess): Promise<OperatorFindings> {
  const { namespace, operatorNamespace } = access;
  try {
    const fleet = await openFleet(access, { namespace, operatorNamespace });
    const deadline = createDeadline(systemClock, undefined, timeoutMs);
    const asking = fleet.json<ChecksAnswer<OperatorCheck>>('checks');
    const answer = await untilAborted(asking, deadline.signal).finally(() => deadline.end());
    if (answer === undefined) return unasked(`no answer within ${timeoutMs / 1_000} s`, true);
    if (!('value' in answer)) return unasked(answer.message, true);
    return {
      checks: answer.value.checks.filter((each) => (each.namespace ?? namespace) === (namespace ?? each.namespace)),
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return unasked(error.problem, error.isTransient);
  }
}

function unasked(why: string, isPending: boolean): OperatorFindings {
  return {
    unasked: {
      ...unknown(`Not checked, since the operator could not be asked: ${why.replaceAll('\n', '. ')}`),
      isPending,
    },
  };
}

/** Limits the results that are quoted when a check fails in many namespaces. */
const maxNamed = 3;

export function byOperator(id: OperatorCheckId): Check {
  return async ({ operatorFindings }) => {
    const found = await operatorFindings();
    if ('unasked' in found) return found.unasked;
    const own = found.checks.filter((each) => each.id === id).slice(0, maxNamed + 1);
    return own.length === 0 ? unknown("Not checked: the operator's release does not make this check.") : worstOf(own);
  };
}
