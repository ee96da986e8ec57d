/**
 * The interface between the stream to the operator and the handlers that apply its documents, one handler for each
 * topic.
 */

import type { ApplyOutcome, HandedKeys, Topic, TopicBodies } from '../../api/sidecar-stream.ts';

export interface TopicHandler<Body> {
  /** Returns the version that is in effect. */
  version(): string;
  /**
   * Starts applying a document. The handler answers within a second, and after `waiting` it answers again when the
   * outcome changes.
   *
   * A later offer replaces this one, which then gets no more answers and cannot take effect after the later one.
   * Offering the version that is in effect therefore cancels the attempts for any other.
   */
  offer(body: Body, answer: (outcome: ApplyOutcome) => void): void;
  /**
   * Cancels an offer that is not in effect yet. It is called when the stream ends, because the operator may want
   * something else by now.
   */
  withdraw(): void;
}

export type ByTopic = { readonly [T in Topic]: TopicHandler<TopicBodies[T]> };

export interface TopicHandlers extends ByTopic {
  /** Receives the issuer's keys from the operator. Without it, the pod does not ask for them. */
  readonly issuerKeys?: (keys: HandedKeys) => void;
}
