/** Answers Envoy's question about one request: reads it, has it decided, counts the decision and writes it. */

import type { Metrics } from '../../process/metrics.ts';
import type { Decision, Direction } from '../decision.ts';
import { type EndCall, grpcStatus, type Respond } from './calls.ts';
import { type CapacityOptions, createCapacity } from './capacity.ts';
import { createDecider, type DecideOptions, decideAtOnce } from './decide.ts';
import { type Question, questionOf } from './headers.ts';
import { processorMeter } from './metrics.ts';
import { reply, withinLimits } from './reply.ts';

export interface ResponderOptions extends DecideOptions {
  /** Per direction. Beyond it, only synchronous decisions are made. */
  readonly capacity?: CapacityOptions;
  readonly metrics: Metrics;
}

/** If Envoy cancels a call, its client has gone: the rules' signal aborts and nothing is answered. */
export function createResponder(direction: Direction, options: ResponderOptions): Respond {
  const { clock, log } = options;
  const meter = processorMeter(options.metrics, direction);
  const capacity = createCapacity(options.capacity);
  const decide = createDecider(options);

  function answer({ head, headers }: Question, ruled: Decision | undefined, begunMs: number, end: EndCall): undefined {
    try {
      const decision = ruled && withinLimits(ruled, headers);
      meter.decided(head, decision, clock.monotonicMs() - begunMs);
      if (decision !== undefined) end(reply(decision, headers));
    } catch (error) {
      fail(error, end);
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
