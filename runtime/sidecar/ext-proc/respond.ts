/**
 * Handles Envoy's message about one request. It decodes the headers, runs the rules, adds the request id and trace
 * headers, and sends the decision to Envoy. Then it reports the decision for auditing.
 */

import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import { createRandomIds } from '../../process/random-ids.ts';
import type { Decided, Decision, Direction, RequestHead } from '../decision.ts';
import type { CallEnd, CallEndListener } from '../envoy/call-ends.ts';
import { type Stamp, untraced } from '../trace/stamp.ts';
import { type ActiveCalls, createActiveCalls } from './active-calls.ts';
import { type EndCall, grpcStatus, type Respond } from './calls.ts';
import { type CapacityOptions, createCapacity } from './capacity.ts';
import { createDecider, type DecideOptions, decideAtOnce } from './decide.ts';
import { type ProcessingRequest, parseProcessingRequest } from './headers.ts';
import { processorMeter } from './metrics.ts';
import { fitOf, reply, tooLarge } from './reply.ts';

export interface ResponderOptions extends DecideOptions {
  /** The limit on pending decisions in each direction. Beyond it, only synchronous decisions are made. */
  readonly capacity?: CapacityOptions;
  readonly metrics: Metrics;
  /** Assigns the request id and trace ids, and must not throw. `begunMs` is monotonic. By default nothing is traced. */
  readonly trace?: (head: RequestHead, decision: Decision, begunMs: number) => Stamp;
  /** Called once for each decision, after it was sent to Envoy. It is not called if the client disconnected first. */
  readonly onDecided?: (decided: Decided) => void;
  /**
   * Called once for each decision, after `onDecided`. This happens at once if the sidecar itself responds, and
   * otherwise when Envoy reports the end of the call. If Envoy exits during a call, the status is 0. If Envoy never
   * reports the end, this is not called.
   */
  readonly onEnded?: (decided: Decided, end: CallEnd) => void;
}

/**
 * Envoy cancels a gRPC call when its client disconnects. The signal of the rules then aborts, and no response is sent.
 */
export function createResponder(
  direction: Direction,
  options: ResponderOptions,
  activeCalls: ActiveCalls = createActiveCalls(),
): Respond {
  const ids = createRandomIds();
  const { clock, log, onDecided, onEnded, trace = (head) => untraced(head, ids) } = options;
  const meter = processorMeter(options.metrics, direction);
  const capacity = createCapacity(options.capacity);
  const decide = createDecider(options);
  let silentUntilMs = 0;

  function answer(
    { head, headers, bytes }: ProcessingRequest,
    ruled: Decision | undefined,
    begunMs: number,
    end: EndCall,
  ): undefined {
    try {
      const fit = ruled && fitOf(ruled, headers);
      const decision = fit === 'too-large' ? { ...tooLarge, facts: ruled?.facts ?? {} } : ruled;
      meter.decided(head, decision, clock.monotonicMs() - begunMs);
      if (decision === undefined) return;
      const stamp = fit === 'tight' ? untraced(head, ids) : trace(head, decision, begunMs);
      const decided = { head, decision, requestId: stamp.requestId, traceId: stamp.traceId };
      const status = ownStatus(decision);
      const callKey =
        status === undefined ? activeCalls.add(endListenerFor(decided, stamp, begunMs), bytes) : undefined;
      end(reply(decision, headers, stamp, callKey));
      record(() => onDecided?.(decided));
      if (status !== undefined) record(() => onEnded?.(decided, endingNow(status, begunMs, clock)));
    } catch (error) {
      fail(error, end);
    }
  }

  function endListenerFor(decided: Decided, { endListener }: Stamp, begunMs: number): CallEndListener {
    return {
      ended: (end) => {
        endListener?.ended(end);
        record(() => onEnded?.(decided, end));
      },
      cut: () => {
        endListener?.cut();
        record(() => onEnded?.(decided, endingNow(0, begunMs, clock)));
      },
      lost: () => endListener?.lost(),
    };
  }

  function record(report: () => void): void {
    try {
      report();
    } catch (error) {
      if (clock.monotonicMs() < silentUntilMs) return;
      silentUntilMs = clock.monotonicMs() + 60_000;
      log.error('a decision could not be recorded; its call went on as decided', { direction, error });
    }
  }

  function fail(error: unknown, end: EndCall): undefined {
    log.error('the processor could not answer Envoy', { direction, error });
    end(grpcStatus.internal);
  }

  function respond(request: ProcessingRequest, end: EndCall): ReturnType<Respond> {
    const begunMs = clock.monotonicMs();
    const release = capacity.take(request.bytes);
    const ruled = release === undefined ? decideAtOnce(options, request.head) : decide(request.head);
    if (ruled.kind !== 'pending') {
      release?.();
      return answer(request, ruled, begunMs, end);
    }
    meter.waiting(1);
    void ruled.decision.then((decision) => {
      release?.();
      meter.waiting(-1);
      return answer(request, decision, begunMs, end);
    });
    return ruled.cancel;
  }

  return (message, end) => {
    try {
      const request = parseProcessingRequest(direction, message);
      // Envoy is configured to send request headers only.
      return request === undefined ? end(grpcStatus.invalidArgument) : respond(request, end);
    } catch (error) {
      return fail(error, end);
    }
  };
}

/** Returns the status if the sidecar itself responds, or undefined if the call is forwarded. */
function ownStatus(decision: Decision): number | undefined {
  if (decision.kind === 'refuse') return decision.status;
  return decision.answer === undefined ? undefined : 200;
}

/** Builds the `CallEnd` for a call whose end Envoy does not report. */
function endingNow(status: number, begunMs: number, clock: Clock): CallEnd {
  const tookMs = clock.monotonicMs() - begunMs;
  const unknown = { grpcStatus: undefined, flags: undefined, httpVersion: undefined, peerAddress: undefined };
  return { begunAtMs: clock.now().getTime() - tookMs, tookMs, status, ...unknown };
}
