/** Runs a direction's rules and always returns a decision, even on error, timeout or overload. */

import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { CallRefusal, Decide, Decision, Direction, RequestHead } from '../decision.ts';

export interface DecideOptions {
  readonly rules: Readonly<Record<Direction, Decide>>;
  /** Default 8,000. Must be below `Limits.processorSeconds`, or Envoy's bare answer comes first. */
  readonly deadlineMs?: number;
  readonly clock: Clock;
  readonly log: Log;
}

/** A decision that has to be waited for. */
export interface Pending {
  readonly kind: 'pending';
  /** Undefined once cancelled. Never rejects. */
  readonly decision: Promise<Decision | undefined>;
  /** Aborts the rules like the deadline does. */
  readonly cancel: () => void;
}

/** Most decisions are synchronous, and get no timer. They leave their signal, which is dear to make, to the next request. */
export function createDecider(options: DecideOptions): (head: RequestHead) => Decision | Pending {
  let unused = new AbortController();
  return (head) => {
    try {
      const ruling = options.rules[head.direction](head, unused.signal);
      if (!(ruling instanceof Promise)) return ruling;
      const controller = unused;
      unused = new AbortController();
      return pending(options, head, ruling, controller);
    } catch (error) {
      return failure(options.log, head, error);
    }
  };
}

function pending(
  { clock, log, deadlineMs = 8_000 }: DecideOptions,
  head: RequestHead,
  ruling: Promise<Decision>,
  controller: AbortController,
): Pending {
  const { promise, resolve } = Promise.withResolvers<Decision | undefined>();
  const settle = (decision: Decision | undefined, abortReason?: Error): void => {
    disarm();
    resolve(decision);
    if (abortReason !== undefined) controller.abort(abortReason);
  };
  const disarm = clock.after(deadlineMs, () => settle(late, new Error(`not finished within ${deadlineMs} ms`)));
  ruling.then(settle, (error: unknown) => settle(controller.signal.aborted ? late : failure(log, head, error)));
  return { kind: 'pending', decision: promise, cancel: () => settle(undefined, callerGone) };
}

/** Shared, because errors are expensive to create and the stack is of no use here. */
const callerGone = new Error('the caller went away');

/**
 * Under overload, uses a synchronous decision (open path, missing token, cached token) or refuses. This keeps the kubelet's
 * probes working during a flood.
 */
export function decideAtOnce({ rules, log }: Pick<DecideOptions, 'rules' | 'log'>, head: RequestHead): Decision {
  try {
    const decision = rules[head.direction](head, ended);
    if (!(decision instanceof Promise)) return decision;
    // The aborted signal may reject the promise.
    decision.catch(() => undefined);
    return overloaded;
  } catch (error) {
    return failure(log, head, error);
  }
}

function failure(log: Log, { direction }: RequestHead, error: unknown): CallRefusal {
  log.error('a rule failed, and the request was refused', { direction, error });
  return failed;
}

const ended = AbortSignal.abort(new Error('there is no room to wait'));

const late: CallRefusal = {
  kind: 'refuse',
  reason: 'deadline',
  status: 503,
  error: 'temporarily_unavailable',
  description:
    "The request could not be decided in time; try again, and see the log of the pod's container envoy-proxy.",
  headers: { 'retry-after': '1' },
};

const overloaded: CallRefusal = {
  ...late,
  reason: 'overload',
  description: 'Too many requests are being decided; try again.',
};

const failed: CallRefusal = {
  kind: 'refuse',
  reason: 'internal_error',
  status: 500,
  error: 'server_error',
  description: "The request could not be decided; the log of the pod's container envoy-proxy says why.",
};
