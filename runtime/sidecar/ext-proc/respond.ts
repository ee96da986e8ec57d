/** Answers Envoy's question about one request: reads it, has it decided, stamps it, answers, and tells who records decisions. */

import type { Metrics } from '../../process/metrics.ts';
import { createRandomIds } from '../../process/random-ids.ts';
import type { Decision, Direction, RequestHead } from '../decision.ts';
import { type Stamp, untraced } from '../trace/stamp.ts';
import { type EndCall, grpcStatus, type Respond } from './calls.ts';
import { type CapacityOptions, createCapacity } from './capacity.ts';
import { createDecider, type DecideOptions, decideAtOnce } from './decide.ts';
import { type Question, questionOf } from './headers.ts';
import { processorMeter } from './metrics.ts';
import { fitOf, reply, tooLarge } from './reply.ts';

/** A decision as Envoy got it, with the ids of its request. */
export interface Decided {
  readonly head: RequestHead;
  readonly decision: Decision;
  readonly requestId: string;
  readonly traceId: string | undefined;
}

export interface ResponderOptions extends DecideOptions {
  /** Per direction. Beyond it, only synchronous decisions are made. */
  readonly capacity?: CapacityOptions;
  readonly metrics: Metrics;
  /** Gives a request its ids, and never throws. `begunMs` is monotonic. Default: nothing is traced. */
  readonly trace?: (head: RequestHead, decision: Decision, begunMs: number) => Stamp;
  /** Called once for each decision, after the answer. Not if the caller went away first. */
  readonly onDecided?: (decided: Decided) => void;
}

/** If Envoy cancels a call, its client has gone: the rules' signal aborts and nothing is answered. */
export function createResponder(direction: Direction, options: ResponderOptions): Respond {
  const ids = createRandomIds();
  const { clock, log, onDecided, trace = (head) => untraced(head, ids) } = options;
  const meter = processorMeter(options.metrics, direction);
  const capacity = createCapacity(options.capacity);
  const decide = createDecider(options);
  let silentUntilMs = 0;

  function answer({ head, headers }: Question, ruled: Decision | undefined, begunMs: number, end: EndCall): undefined {
    try {
      const fit = ruled && fitOf(ruled, headers);
      const decision = fit === 'too-large' ? { ...tooLarge, facts: ruled?.facts ?? {} } : ruled;
      meter.decided(head, decision, clock.monotonicMs() - begunMs);
      if (decision === undefined) return;
      const stamp = fit === 'tight' ? untraced(head, ids) : trace(head, decision, begunMs);
      end(reply(decision, headers, stamp));
      record({ head, decision, requestId: stamp.requestId, traceId: stamp.traceId });
    } catch (error) {
      fail(error, end);
    }
  }

  function record(decided: Decided): void {
    try {
      onDecided?.(decided);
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

  function respond(question: Question, bytes: number, end: EndCall): ReturnType<Respond> {
    const begunMs = clock.monotonicMs();
    const leave = capacity.take(bytes);
    const ruled = leave === undefined ? decideAtOnce(options, question.head) : decide(question.head);
    if (ruled.kind !== 'pending') {
      leave?.();
      return answer(question, ruled, begunMs, end);
    }
    meter.waiting(1);
    void ruled.decision.then((decision) => {
      leave?.();
      meter.waiting(-1);
      return answer(question, decision, begunMs, end);
    });
    return ruled.cancel;
  }

  return (message, end) => {
    try {
      const question = questionOf(direction, message);
      // Envoy is configured to send request headers only.
      return question === undefined ? end(grpcStatus.invalidArgument) : respond(question, message.length, end);
    } catch (error) {
      return fail(error, end);
    }
  };
}
