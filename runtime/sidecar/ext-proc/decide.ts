/**
 * Runs the inbound or outbound rules for a request. If the rules throw or time out, or the sidecar is overloaded, the
 * request is refused.
 */

import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { CallRefusal, Decide, Decision, Direction, RequestHead } from '../decision.ts';

export interface DecideOptions {
  readonly rules: Readonly<Record<Direction, Decide>>;
  /**
   * How long the rules may take. It must be below `Limits.processorSeconds`, or Envoy times out first with a less
   * specific error. Default: 8,000.
   */
  readonly deadlineMs?: number;
  readonly clock: Clock;
  readonly log: Log;
}

/** A decision that is not ready yet, for example because a token is being fetched. */
export interface Pending {
  readonly kind: 'pending';
  /** Resolves with undefined if `cancel` is called first. Never rejects. */
  readonly decision: Promise<Decision | undefined>;
  /** Aborts the signal that the rules were given. */
  readonly cancel: () => void;
}

/**
 * Most decisions are synchronous, so they need no timer. Their abort signal is reused for the next request, because
 * creating one is expensive.
 */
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
    cancelTimer();
    resolve(decision);
    if (abortReason !== undefined) controller.abort(abortReason);
  };
  const cancelTimer = clock.after(deadlineMs, () =>
    settle(timedOut, new Error(`not finished within ${deadlineMs} ms`)),
  );
  ruling.then(settle, (error: unknown) => settle(controller.signal.aborted ? timedOut : failure(log, head, error)));
  return { kind: 'pending', decision: promise, cancel: () => settle(undefined, callerGone) };
}

/** Shared, because errors are expensive to create and the stack is of no use here. */
const callerGone = new Error('the caller went away');

/**
 * Decides without waiting, for use under overload. A request that the rules can decide synchronously (an open path, a
 * missing token, a cached token) gets its usual decision, and any other is refused. This keeps the kubelet's probes
 * working during a flood.
 */
export function decideAtOnce({ rules, log }: Pick<DecideOptions, 'rules' | 'log'>, head: RequestHead): Decision {
  try {
    const decision = rules[head.direction](head, alreadyAborted);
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

const alreadyAborted = AbortSignal.abort(new Error('too many decisions are pending'));

const timedOut: CallRefusal = {
  kind: 'refuse',
  reason: 'deadline',
  status: 503,
  error: 'temporarily_unavailable',
  description:
    "The request could not be decided in time; try again, and see the log of the pod's container envoy-proxy.",
  headers: { 'retry-after': '1' },
};

const overloaded: CallRefusal = {
  ...timedOut,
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
