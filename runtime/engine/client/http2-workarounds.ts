/** Works around HTTP/2 defects in undici and Node: dead sessions, late stream errors and stream resets. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import type { Dispatcher } from 'undici';
import { isObject } from '../../encoding/json.ts';

const codes: readonly unknown[] = ['ERR_HTTP2_INVALID_SESSION', 'ERR_HTTP2_GOAWAY_SESSION'];
const maxCauseDepth = 5;

/**
 * Whether the session had ended before the request began. undici (8.13) reconnects only if Node throws, but Node
 * (26.12) reports this on the stream. undici then reuses the session until its socket closes, which takes many minutes
 * on a silent connection. The caller must switch connections. Nothing was sent, so writes are safe to retry.
 */
export function isDeadSession(error: unknown): boolean {
  let next = error;
  for (let depth = 0; depth < maxCauseDepth && next instanceof Error; depth += 1) {
    if ('code' in next && codes.includes(next.code)) return true;
    next = next.cause;
  }
  return false;
}

const channel = 'http2.client.stream.created';

/**
 * Adds an error listener to every new HTTP/2 client stream of this process, until the returned function is called.
 *
 * undici reports a stream's errors through its request. An error can also arrive after the request has ended, when the
 * connection breaks while an aborted stream is closing. Without a listener, that error would crash the process.
 */
export function catchStreamErrors(): () => void {
  const onCreated = (message: unknown): void => {
    const stream = isObject(message) ? message['stream'] : undefined;
    if (stream instanceof EventEmitter) stream.on('error', ignore);
  };
  subscribe(channel, onCreated);
  return () => void unsubscribe(channel, onCreated);
}

function ignore(): void {}

/** A request option for the `onSentInterceptor` interceptor. */
export interface WhenSent {
  /** Called synchronously when the request is handed to its connection. */
  readonly onSent?: () => void;
}

/** An undici interceptor that calls `onSent`. */
export const onSentInterceptor: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
  const { onSent } = options as WhenSent;
  if (onSent !== undefined) {
    const start = handler.onRequestStart?.bind(handler);
    handler.onRequestStart = (controller, context) => {
      onSent();
      start?.(controller, context);
    };
  }
  return dispatch(options, handler);
};

/**
 * Sends a request that `signal` cancels only while it waits for a connection. A later abort rejects with the signal's
 * reason and discards the response, but leaves the stream open. undici (8.13) destroys an aborted stream, and if its
 * body is still unwritten, Node's HTTP/2 (26.12) loops until memory runs out. An unanswered stream ends when its
 * connection's pings fail.
 */
export async function sendWithoutReset(
  send: (signal: AbortSignal, when: WhenSent) => Promise<Dispatcher.ResponseData>,
  signal: AbortSignal,
): Promise<Dispatcher.ResponseData> {
  const unsent = new AbortController();
  let isSent = false;
  const sending = send(unsent.signal, { onSent: () => void (isSent = true) });
  return abandonable(sending, signal, () => {
    if (!isSent) unsent.abort(signal.reason);
    sending.then(({ body }) => body.dump()).catch(() => {});
  });
}

/** Waits for `work`. If `signal` aborts first, it rejects with the signal's reason and calls `onAbandoned`. */
export async function abandonable<T>(work: Promise<T>, signal: AbortSignal, onAbandoned = (): void => {}): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const abandon = (): void => {
    reject(signal.reason as Error);
    onAbandoned();
  };
  if (signal.aborted) abandon();
  else signal.addEventListener('abort', abandon, { once: true });
  work.catch(() => {});
  try {
    return await Promise.race([work, promise]);
  } finally {
    signal.removeEventListener('abort', abandon);
  }
}
