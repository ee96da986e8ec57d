/** Reads one watch request: parses its events and detects a silent connection. */

import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import { createLineParser, MalformedLine } from '../../encoding/json-lines.ts';
import type { Clock } from '../../process/clock.ts';
import { watchFailure } from '../client/api-failure.ts';
import { type Client, objectOfKind, type WatchOptions } from '../client/client.ts';
import { collectionPath } from '../client/paths.ts';
import type { Kind, KubeObject } from '../types.ts';

/** An object was added or modified, an object was deleted, or the resourceVersion advanced. */
export type WatchEvent<T extends KubeObject> =
  | { readonly type: 'upserted'; readonly object: T; readonly resourceVersion: string }
  | { readonly type: 'deleted'; readonly object: T; readonly resourceVersion: string }
  | { readonly type: 'bookmark'; readonly isListComplete: boolean; readonly resourceVersion: string };

export interface WatchStream<T extends KubeObject> {
  readonly client: Client;
  readonly kind: Kind<T>;
  readonly request: WatchOptions;
  readonly clock: Clock;
  /** Silence after which the stream counts as dead, in milliseconds. */
  readonly idleMs: number;
  readonly signal: AbortSignal;
  onOpen(): void;
  onEvent(event: WatchEvent<T>): void;
}

/** Resolves when the API server closes the watch normally, and throws otherwise. */
export async function readWatch<T extends KubeObject>(stream: WatchStream<T>): Promise<void> {
  const { client, kind, request } = stream;
  const silence = watchSilence(stream);
  const parse = createLineParser((value) => stream.onEvent(eventOf(kind, request, value)));
  try {
    const chunks = await client.watch(kind, { ...request, signal: silence.signal });
    silence.touch();
    stream.onOpen();
    for await (const chunk of chunks) {
      silence.touch();
      parse(chunk);
    }
  } catch (error) {
    if (silence.isSilent()) client.dropConnections();
    throw silence.signal.aborted ? silence.signal.reason : error;
  } finally {
    silence.end();
  }
}

/** Aborts a stream that is idle too long or outlives its server-side timeout. */
function watchSilence<T extends KubeObject>({ clock, idleMs, request, signal: outer }: WatchStream<T>) {
  const controller = new AbortController();
  const longestMs = request.timeoutSeconds * 1000 + 30_000;
  const begun = clock.monotonicMs();
  let lastByteAt = begun;
  let isSilent = false;
  let cancel = (): void => {};
  const check = (): void => {
    const now = clock.monotonicMs();
    const leftMs = Math.min(lastByteAt + idleMs, begun + longestMs) - now;
    if (leftMs > 0) {
      cancel = clock.after(leftMs, check);
      return;
    }
    isSilent = true;
    controller.abort(new Error(`the watch was silent for ${Math.round(now - lastByteAt)} ms`));
  };
  const follow = (): void => controller.abort(outer.reason);
  if (outer.aborted) follow();
  else outer.addEventListener('abort', follow, { once: true });
  check();
  return {
    signal: controller.signal,
    isSilent: () => isSilent,
    touch: () => (lastByteAt = clock.monotonicMs()),
    end: () => {
      cancel();
      outer.removeEventListener('abort', follow);
      // Frees the HTTP stream if we stopped reading first.
      if (!controller.signal.aborted) controller.abort(new Error('the watch has ended'));
    },
  };
}

function eventOf<T extends KubeObject>(kind: Kind<T>, request: WatchOptions, value: unknown): WatchEvent<T> {
  const { type, object } = isObject(value) ? value : {};
  if (type === 'ERROR') throw watchFailure(object, `WATCH ${collectionPath(kind, request.namespace)}`);
  const resourceVersion = member(object, 'metadata', 'resourceVersion');
  if (!isObject(object) || typeof resourceVersion !== 'string') throw new MalformedLine('an event without a version');
  if (type === 'BOOKMARK') return { type: 'bookmark', isListComplete: isEndOfInitialEvents(object), resourceVersion };
  if (typeof member(object, 'metadata', 'name') !== 'string') throw new MalformedLine('an event without a name');
  if (type === 'ADDED' || type === 'MODIFIED') {
    return { type: 'upserted', object: objectOfKind(kind, object), resourceVersion };
  }
  if (type === 'DELETED') return { type: 'deleted', object: objectOfKind(kind, object), resourceVersion };
  throw new MalformedLine('an event of an unknown type');
}

function isEndOfInitialEvents(object: JsonRecord): boolean {
  return member(object, 'metadata', 'annotations', 'k8s.io/initial-events-end') === 'true';
}
