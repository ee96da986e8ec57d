/**
 * The state machine for delivering one topic to one sidecar. The ledger uses it to derive the topic's state and to
 * decide when to send the next document.
 */

import type { TopicAnswer } from '../../api/sidecar-stream.ts';
import type { TopicEntry } from './ledger-types.ts';

export interface TopicProgress {
  readonly inForce: string;
  readonly wanted?: string | undefined;
  /** The version that was sent on this stream and has not been answered yet. */
  readonly underWay?: string | undefined;
  /**
   * The sidecar may still apply a version that it was sent earlier. That ends when it gets another document or opens a
   * new stream.
   */
  readonly isPending: boolean;
  /** The answer to the last document. */
  readonly last?: TopicAnswer | undefined;
}

export function stateOf({ inForce, wanted, isPending, last }: TopicProgress): Pick<TopicEntry, 'state' | 'fault'> {
  if (last !== undefined && last.version === wanted && last.outcome !== 'in-force') {
    return { state: last.outcome, fault: last.fault };
  }
  return { state: inForce === wanted && !isPending ? 'in-force' : 'behind' };
}

export function isDue(progress: TopicProgress): boolean {
  return progress.wanted !== undefined && progress.underWay === undefined && stateOf(progress).state === 'behind';
}

/**
 * A refusal is forgotten once another version is wanted, so that the refused change is retried if somebody makes it
 * again.
 */
export function afterWant(progress: TopicProgress, wanted: string | undefined): TopicProgress {
  const { last } = progress;
  const isOver = last?.outcome === 'refused' && wanted !== undefined && wanted !== last.version;
  return { ...progress, wanted, last: isOver ? undefined : last };
}

export function afterSend(progress: TopicProgress): TopicProgress {
  return { ...progress, underWay: progress.wanted, isPending: true, last: undefined };
}

/** If the answer is about an earlier document than the one in flight, it only updates the version in effect. */
export function afterAnswer(progress: TopicProgress, answer: TopicAnswer): TopicProgress {
  const inForce = answer.outcome === 'in-force' ? answer.version : answer.has;
  if (progress.underWay !== undefined && progress.underWay !== answer.version) return { ...progress, inForce };
  return { inForce, wanted: progress.wanted, isPending: answer.outcome === 'waiting', last: answer };
}
