/** How far one pod is with one topic, and whether a document is due. */

import type { Answer } from '../../api/sidecar-stream.ts';
import type { TopicEntry } from './ledger-types.ts';

export interface Progress {
  readonly inForce: string;
  readonly wanted?: string | undefined;
  /** The version that was sent on this stream and is not answered. */
  readonly underWay?: string | undefined;
  /** The pod may still put a version in force that it was sent before. Another document ends that, and so does another stream. */
  readonly isPending: boolean;
  /** The answer to the last document. */
  readonly last?: Answer | undefined;
}

export function stateOf({ inForce, wanted, isPending, last }: Progress): Pick<TopicEntry, 'state' | 'fault'> {
  if (last !== undefined && last.version === wanted && last.outcome !== 'in-force') {
    return { state: last.outcome, fault: last.fault };
  }
  return { state: inForce === wanted && !isPending ? 'in-force' : 'behind' };
}

export function isDue(progress: Progress): boolean {
  return progress.wanted !== undefined && progress.underWay === undefined && stateOf(progress).state === 'behind';
}

/** A refusal is forgotten once another version is wanted, so that a change which is made again is tried again. */
export function afterWant(progress: Progress, wanted: string | undefined): Progress {
  const { last } = progress;
  const isOver = last?.outcome === 'refused' && wanted !== undefined && wanted !== last.version;
  return { ...progress, wanted, last: isOver ? undefined : last };
}

export function afterSend(progress: Progress): Progress {
  return { ...progress, underWay: progress.wanted, isPending: true, last: undefined };
}

/** A late answer that crosses the next document tells only what is in force. */
export function afterAnswer(progress: Progress, answer: Answer): Progress {
  const inForce = answer.outcome === 'in-force' ? answer.version : answer.has;
  if (progress.underWay !== undefined && progress.underWay !== answer.version) return { ...progress, inForce };
  return { inForce, wanted: progress.wanted, isPending: answer.outcome === 'waiting', last: answer };
}
