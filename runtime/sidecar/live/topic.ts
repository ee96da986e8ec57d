/** What the stream to the operator needs of the parts that put its documents in force. */

import type { HandedKeys, Outcome, Topic, TopicBodies } from '../../api/sidecar-stream.ts';

export interface TopicHandler<Body> {
  /** The version in force. */
  version(): string;
  /**
   * Answers within a second. After `waiting` it answers again when the outcome changes. A later call takes the place of this one, which
   * is then not answered any more and does not come into force after it. An offer of the version in force ends the tries for another.
   */
  offer(body: Body, answer: (outcome: Outcome) => void): void;
  /** Ends the tries for an offer that is not in force yet. For when the stream ends, since the operator may change its mind unseen. */
  withdraw(): void;
}

export type ByTopic = { readonly [T in Topic]: TopicHandler<TopicBodies[T]> };

export interface TopicHandlers extends ByTopic {
  /** Default: the pod does not ask for the issuer's keys. */
  readonly issuerKeys?: (keys: HandedKeys) => void;
}
