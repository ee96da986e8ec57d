/** Checks the operator's documents, offers each to the handler of its topic, and words the answers. */

import { isBodyOf, readDocument, readHandedKeys } from '../../api/sidecar-messages.ts';
import { type Answer, type Hello, type Outcome, type Topic, topics } from '../../api/sidecar-stream.ts';
import { truncated } from '../../encoding/plain-text.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { ByTopic, TopicHandlers } from './topic.ts';

export interface Documents {
  versions(): Hello['has'];
  readonly takesKeys: Hello['takesKeys'];
  /** Passes over anything but a document of a known topic and the issuer's keys. */
  take(message: unknown, answer: (answer: Answer) => void): void;
  /** The stream has ended: what is not in force must not come into force unseen. */
  withdraw(): void;
}

/** Keeps an answer far below the longest line. The operator shows less. */
const longestSentence = 1_000;

export function createDocuments(handlers: TopicHandlers, metrics: Metrics): Documents {
  const answers = metrics.counter<'topic' | 'outcome'>({
    name: 'rossoctl_sidecar_documents_total',
    help: 'Answers to documents of the operator, by topic and outcome: in-force, waiting or refused.',
    labels: ['topic', 'outcome'],
  });
  return {
    versions: () => Object.fromEntries(topics.map((topic) => [topic, handlers[topic].version()])),
    takesKeys: handlers.issuerKeys && true,
    take: (message, answer) => {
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
function offer<T extends Topic>(handlers: ByTopic, topic: T, body: unknown, answer: (outcome: Outcome) => void) {
  const isBody: (typeof isBodyOf)[T] = isBodyOf[topic];
  try {
    if (isBody(body)) return handlers[topic].offer(body, answer);
    handlers[topic].withdraw();
    answer({ outcome: 'refused', fault: { sentence: `this release cannot read the document of topic ${topic}` } });
  } catch (error) {
    answer({ outcome: 'refused', fault: { sentence: sentenceOf(error) } });
  }
}

function shortened(outcome: Outcome): Outcome {
  if (outcome.outcome === 'in-force') return outcome;
  return { ...outcome, fault: { ...outcome.fault, sentence: truncated(outcome.fault.sentence, longestSentence) } };
}
