/**
 * Sends pods the documents that they do not have yet, the most urgent topic first. It limits the number of unanswered
 * documents, so that a change for thousands of pods goes out no faster than the pods answer.
 */

import { type HandedKeys, type Topic, type TopicAnswer, topics } from '../../api/sidecar-stream.ts';
import { lineOf, longestLine } from '../../encoding/line-stream.ts';
import type { Clock, Stream, StreamPod } from '../../engine/types.ts';
import type { Ledger } from '../../workload/sidecars/ledger.ts';
import type { FetchedKeys, Observed } from './observe.ts';
import { topicTable, type WantedDocument } from './topics.ts';

/**
 * A pod that has connected to this leader. If the connection is lost, the record stays, without a stream, until the pod
 * is gone.
 */
export interface Follower extends StreamPod {
  readonly level: number;
  readonly takesKeys?: boolean | undefined;
  stream: Stream | undefined;
  observed: Observed;
  /**
   * For each topic with a change that the pod has not confirmed yet, the monotonic time at which the operator saw the
   * change.
   */
  readonly changedMs: Partial<Record<Topic, number>>;
}

export interface FanOutOptions {
  readonly ledger: Pick<Ledger, 'isDue' | 'sent' | 'refuse' | 'answer'>;
  readonly clock: Clock;
  /** Checked before each document, so that a replica that has lost the Lease stops sending. */
  readonly isLeading: () => boolean;
}

export interface FanOut {
  /** Queues the documents that the pod lacks, and sends it the issuer's keys if there are newer ones. */
  offer(follower: Follower): void;
  answered(follower: Follower, answer: TopicAnswer): void;
  /** Removes a pod whose stream has ended from the queues. */
  drop(follower: Follower): void;
}

/**
 * The number of slots for unanswered documents. An urgent topic, such as a quarantine, does not wait for a free slot.
 */
const maxInFlight = 256;
/**
 * A document takes one slot for each started block of this size, which limits the memory that waits in send buffers.
 */
const slotBytes = 64 * 1024;
/**
 * A pod normally answers within this time. After it, one slot of the document is freed, so that pods on a lost node do
 * not hold up the others.
 */
const answerDueMs = 1_000;
/** The stream of a pod that has not answered within this time is closed. */
const answerTimeoutMs = 15_000;
/** Sending yields to the event loop after this many documents, because the same process answers admission requests. */
const maxDocumentsPerTurn = 64;

interface Unanswered {
  readonly version: string;
  slots: number;
  cancel: () => void;
}

export function createFanOut({ ledger, clock, isLeading }: FanOutOptions): FanOut {
  const queues = topics.map((topic) => ({
    topic,
    due: new Set<Follower>(),
    unanswered: new Map<Follower, Unanswered>(),
  }));
  type TopicQueue = (typeof queues)[number];
  let slotsInFlight = 0;
  let isScheduled = false;
  const sentKeys = new WeakMap<Stream, FetchedKeys>();

  const canSend = ({ topic, due }: TopicQueue): boolean =>
    due.size > 0 && (topicTable[topic].isUrgent || slotsInFlight < maxInFlight);

  function scheduleSending(): void {
    if (isScheduled || !queues.some(canSend)) return;
    isScheduled = true;
    clock.after(0, () => {
      isScheduled = false;
      for (let count = 0; count < maxDocumentsPerTurn; count += 1) {
        const queue = queues.find(canSend);
        const [follower] = queue?.due ?? [];
        if (queue === undefined || follower === undefined || !isLeading()) return;
        queue.due.delete(follower);
        send(queue, follower);
      }
      scheduleSending();
    });
  }

  function send({ topic, unanswered }: TopicQueue, follower: Follower): void {
    const { uid, stream, observed } = follower;
    const document = observed.documents[topic];
    if (stream === undefined || document === undefined || !ledger.isDue(uid, topic)) return;
    const line = serialized(topic, document);
    if (line.length > longestLine.fromServer) return ledger.refuse(uid, topic, tooLarge(line.length));
    ledger.sent(uid, topic);
    stream.send(line);
    const entry: Unanswered = {
      version: document.version,
      slots: Math.ceil(line.length / slotBytes),
      cancel: clock.after(answerDueMs, () => {
        freeSlots(entry, 1);
        entry.cancel = clock.after(answerTimeoutMs - answerDueMs, () => stream.end());
      }),
    };
    slotsInFlight += entry.slots;
    unanswered.set(follower, entry);
  }

  function freeSlots(entry: Unanswered, count: number): void {
    entry.slots -= count;
    slotsInFlight -= count;
    scheduleSending();
  }

  function stopWaiting({ unanswered }: TopicQueue, follower: Follower): void {
    const entry = unanswered.get(follower);
    if (entry === undefined) return;
    unanswered.delete(follower);
    entry.cancel();
    freeSlots(entry, entry.slots);
  }

  /** Keys take no slot, because pods do not answer them. */
  function sendKeys({ stream, observed: { keys } }: Follower): void {
    if (stream === undefined || keys === undefined || sentKeys.get(stream) === keys || !isLeading()) return;
    sentKeys.set(stream, keys);
    const { source, keySet, fetchedMs } = keys;
    const issuerKeys: HandedKeys = { source, keySet, ageMs: Math.ceil(clock.monotonicMs() - fetchedMs) };
    stream.send(lineOf({ issuerKeys }));
  }

  function offer(follower: Follower): void {
    sendKeys(follower);
    for (const { topic, due } of queues) if (ledger.isDue(follower.uid, topic)) due.add(follower);
    scheduleSending();
  }

  return {
    offer,
    answered: (follower, answer) => {
      const queue = queues.find(({ topic }) => topic === answer.topic);
      if (queue?.unanswered.get(follower)?.version === answer.version) stopWaiting(queue, follower);
      ledger.answer(follower.uid, answer);
      offer(follower);
    },
    drop: (follower) => {
      for (const queue of queues) {
        queue.due.delete(follower);
        stopWaiting(queue, follower);
      }
    },
  };
}

/** Caches the serialized line of each body. All pods of a workload share one body object. */
const lines = new WeakMap<object, Uint8Array>();

function serialized(topic: Topic, { version, body }: WantedDocument): Uint8Array {
  const line = (body === null ? undefined : lines.get(body)) ?? lineOf({ topic, version, body });
  if (body !== null) lines.set(body, line);
  return line;
}

function tooLarge(bytes: number): string {
  return `the settings have ${bytes} bytes, and at most ${longestLine.fromServer} can be sent; until they are shorter, only new pods get them`;
}
