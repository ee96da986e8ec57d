/**
 * Dispatches the messages that arrive from the operator. It checks the shape of each document, passes it to the handler
 * of its topic, and turns the handler's outcome into an answer.
 */

import { isBodyOf, readDocument, readHandedKeys } from '../../api/sidecar-messages.ts';
import { type ApplyOutcome, type Hello, type Topic, type TopicAnswer, topics } from '../../api/sidecar-stream.ts';
import { truncated } from '../../encoding/plain-text.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { ByTopic, TopicHandlers } from './handler.ts';

export interface Dispatcher {
  versions(): Hello['has'];
  readonly takesKeys: Hello['takesKeys'];
  /** Handles a document of a known topic or the issuer's keys, and ignores every other message. */
  dispatch(message: unknown, answer: (answer: TopicAnswer) => void): void;
  /**
   * Aborts the documents that are not applied yet. Call it when the stream ends, because the operator could not learn
   * that they took effect.
   */
  withdraw(): void;
}

/**
 * Keeps an answer far below the stream's limit on the length of a line. The operator truncates the sentence further.
 */
const maxSentenceLength = 1_000;

export function createDispatcher(handlers: TopicHandlers, metrics: Metrics): Dispatcher {
  const answers = metrics.counter<'topic' | 'outcome'>({
    name: 'rossoctl_sidecar_documents_total',
    help: 'Answers to documents of the operator, by topic and outcome: in-force, waiting or refused.',
    labels: ['topic', 'outcome'],
  });
  return {
    versions: () => Object.fromEntries(topics.map((topic) => [topic, handlers[topic].version()])),
    takesKeys: handlers.issuerKeys && true,
    dispatch: (message, answer) => {
      const keys = readHandedKeys(message);
      if (keys !== undefined) return handlers.issuerKeys?.(keys);
      const document = readDocument(message);
      if (document === undefined) return;
      const { topic, version, body } = document;
      offer(handlers, topic, body, (outcome) => {
        answers.inc({ topic, outcome: outcome.outcome });
        answer({ topic, version, has: handlers[topic].version(), ...shortened(outcome) });
      });
    },
    withdraw: () => topics.forEach((topic) => handlers[topic].withdraw()),
  };
}

// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- it ties the handler to the check of the body
function offer<T extends Topic>(handlers: ByTopic, topic: T, body: unknown, answer: (outcome: ApplyOutcome) => void) {
  const isBody: (typeof isBodyOf)[T] = isBodyOf[topic];
  try {
    if (isBody(body)) return handlers[topic].offer(body, answer);
    handlers[topic].withdraw();
    answer({ outcome: 'refused', fault: { sentence: `this release cannot read the document of topic ${topic}` } });
  } catch (error) {
    answer({ outcome: 'refused', fault: { sentence: sentenceOf(error) } });
  }
}

function shortened(outcome: ApplyOutcome): ApplyOutcome {
  if (outcome.outcome === 'in-force') return outcome;
  return { ...outcome, fault: { ...outcome.fault, sentence: truncated(outcome.fault.sentence, maxSentenceLength) } };
}
