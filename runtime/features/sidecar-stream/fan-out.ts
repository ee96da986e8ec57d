/**
 * Sends pods the documents that they do not have yet, the most urgent topic first. It limits the number of unanswered
 * documents, so that a change for thousands of pods goes out no faster than the pods answer.
 */

import { type Answer, type HandedKeys, type Topic, topics } from '../../api/sidecar-stream.ts';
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
  answered(follower: Follower, answer: Answer): void;
  /** Removes a pod whose stream has ended from the queues. */
  drop(follower: Follower): void;
}

/**
 * The number of slots for unanswered documents. An urgent topic, such as a quarantine, does not wait for a free slot.
 */
const places = 256;
/**
 * A document takes one slot for each started block of this size, which limits the memory that waits in send buffers.
 */
const placeBytes = 64 * 1024;
/**
 * A pod normally answers within this time. After it, one slot of the document is freed, so that pods on a lost node do
 * not hold up the others.
 */
const lateMs = 1_000;
/** The stream of a pod that has not answered within this time is closed. */
const silentMs = 15_000;
/** Sending yields to the event loop after this many documents, because the same process answers admission requests. */
const documentsInOneTurn = 64;

interface Unanswered {
  readonly version: string;
  places: number;
  cancel: () => void;
}

export function createFanOut({ ledger, clock, isLeading }: FanOutOptions): FanOut {
  const lanes = topics.map((topic) => ({
    topic,
    due: new Set<Follower>(),
    unanswered: new Map<Follower, Unanswered>(),
  }));
  type Lane = (typeof lanes)[number];
  let taken = 0;
  let isPlanned = false;
  const handed = new WeakMap<Stream, FetchedKeys>();

  const hasRoom = ({ topic, due }: Lane): boolean => due.size > 0 && (topicTable[topic].isUrgent || taken < places);

  function soon(): void {
    if (isPlanned || !lanes.some(hasRoom)) return;
    isPlanned = true;
    clock.after(0, () => {
      isPlanned = false;
      for (let count = 0; count < documentsInOneTurn; count += 1) {
        const lane = lanes.find(hasRoom);
        const [follower] = lane?.due ?? [];
        if (lane === undefined || follower === undefined || !isLeading()) return;
        lane.due.delete(follower);
        send(lane, follower);
      }
      soon();
    });
  }

  function send({ topic, unanswered }: Lane, follower: Follower): void {
    const { uid, stream, observed } = follower;
    const document = observed.documents[topic];
    if (stream === undefined || document === undefined || !ledger.isDue(uid, topic)) return;
    const line = serialized(topic, document);
    if (line.length > longestLine.fromServer) return ledger.refuse(uid, topic, tooLarge(line.length));
    ledger.sent(uid, topic);
    stream.send(line);
    const entry: Unanswered = {
      version: document.version,
      places: Math.ceil(line.length / placeBytes),
      cancel: clock.after(lateMs, () => {
        free(entry, 1);
        entry.cancel = clock.after(silentMs - lateMs, () => stream.end());
      }),
    };
    taken += entry.places;
    unanswered.set(follower, entry);
  }

  function free(entry: Unanswered, count: number): void {
    entry.places -= count;
    taken -= count;
    soon();
  }

  function settle({ unanswered }: Lane, follower: Follower): void {
    const entry = unanswered.get(follower);
    if (entry === undefined) return;
    unanswered.delete(follower);
    entry.cancel();
    free(entry, entry.places);
  }

  /** Keys take no slot, because pods do not answer them. */
  function handKeys({ stream, observed: { keys } }: Follower): void {
    if (stream === undefined || keys === undefined || handed.get(stream) === keys || !isLeading()) return;
    handed.set(stream, keys);
    const { source, keySet, fetchedMs } = keys;
    const issuerKeys: HandedKeys = { source, keySet, ageMs: Math.ceil(clock.monotonicMs() - fetchedMs) };
    stream.send(lineOf({ issuerKeys }));
  }

  function offer(follower: Follower): void {
    handKeys(follower);
    for (const { topic, due } of lanes) if (ledger.isDue(follower.uid, topic)) due.add(follower);
    soon();
  }

  return {
    offer,
    answered: (follower, answer) => {
      const lane = lanes.find(({ topic }) => topic === answer.topic);
      if (lane?.unanswered.get(follower)?.version === answer.version) settle(lane, follower);
      ledger.answer(follower.uid, answer);
      offer(follower);
    },
    drop: (follower) => {
      for (const lane of lanes) {
        lane.due.delete(follower);
        settle(lane, follower);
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
