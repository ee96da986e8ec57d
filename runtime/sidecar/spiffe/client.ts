/**
 * A gRPC client for the SPIFFE Workload API, which the node's SPIRE agent serves on a Unix socket. It returns undecoded
 * messages and the reason why each call ended.
 */

import { existsSync } from 'node:fs';
import { type ChannelOptions, Client, credentials, Metadata, type StatusObject, status } from '@grpc/grpc-js';
import { plainText } from '../../encoding/plain-text.ts';
import { systemClock } from '../../process/clock.ts';
import { bytesOf } from '../grpc/messages.ts';
import { socketCandidates } from './socket-path.ts';

/**
 * Why a call ended. `no-entry` means that the SPIRE agent has no registration entry for this process, at least not yet.
 * `unreachable` means that the agent did not respond or the connection was lost. `ended` means that the stream was
 * closed, and `failed` covers every other error.
 */
export interface CallEnding {
  readonly kind: 'no-entry' | 'unreachable' | 'ended' | 'failed';
  /** A sentence without a full stop, beginning with "the SPIRE agent". */
  readonly sentence: string;
  /**
   * Set if the agent rejected the request as invalid, so that a retry is useless (SPIFFE Workload Endpoint, section 6).
   */
  readonly isRejected?: true;
}

/** Receives one message. It must not throw or keep the bytes. */
export type OnMessage = (bytes: Uint8Array) => void;

/**
 * The methods never reject. A streaming call resolves with the reason why it ended, also when `signal` aborts. Messages
 * are limited in size, but are not validated here.
 */
export interface WorkloadApi {
  /** Streams an `X509SVIDResponse` at the start and after each change. */
  x509Svids(onMessage: OnMessage, signal: AbortSignal): Promise<CallEnding>;
  /** Streams an `X509BundlesResponse` at the start and after each change. */
  x509Bundles(onMessage: OnMessage, signal: AbortSignal): Promise<CallEnding>;
  /** Streams a `JWTBundlesResponse` at the start and after each change. */
  jwtBundles(onMessage: OnMessage, signal: AbortSignal): Promise<CallEnding>;
  /** Requests a `JWTSVIDResponse` for this SPIFFE ID. It times out after five seconds. */
  jwtSvid(audiences: readonly string[], spiffeId: string): Promise<Uint8Array | CallEnding>;
  /** Cancels current and future calls. */
  close(): void;
}

/** The timeout for a JWT-SVID, which the agent may have to sign first. */
const jwtTimeoutMs = 5_000;
/** The timeout for a stream's first message. Attesting a new pod through the kubelet can take half a minute. */
const firstMessageTimeoutMs = 60_000;

const options: ChannelOptions = {
  'grpc.max_receive_message_length': 4 * 1024 * 1024,
  // The caller handles back-off, so the channel's own stays short.
  'grpc.initial_reconnect_backoff_ms': 250,
  'grpc.max_reconnect_backoff_ms': 500,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
  // Detects a frozen agent. Go servers treat pings more frequent than every five minutes as abuse.
  'grpc.keepalive_time_ms': 330_000,
  'grpc.keepalive_timeout_ms': 20_000,
};

/** The client connects at its first call. `socketPath` is a file path, as `workloadApiSocket` returns it. */
export function createWorkloadApi(socketPath: string, clock = systemClock): WorkloadApi {
  const channels = createChannels(socketPath);
  const closing = new AbortController();

  function follow(method: string, onMessage: OnMessage, asked: AbortSignal): Promise<CallEnding> {
    const signal = AbortSignal.any([asked, closing.signal]);
    if (signal.aborted) return Promise.resolve(cancelled);
    const { promise, resolve } = Promise.withResolvers<CallEnding>();
    const request = requestBytes(method.replace('Fetch', ''), {});
    const { client, end } = channels.current();
    const call = client.makeServerStreamRequest(pathOf(method), same, same, request, header());
    const detach = cancelWith(call, signal);
    let ending: CallEnding | undefined;
    const cancelTimer = clock.after(firstMessageTimeoutMs, () => {
      ending = timedOut(firstMessageTimeoutMs);
      call.cancel();
    });
    call.on('data', (bytes: Buffer) => {
      cancelTimer();
      onMessage(bytes);
    });
    call.on('status', (found) => (ending ??= end(found)));
    // The `status` event reports the same error, but an `error` event without a listener would crash the process.
    call.on('error', () => {});
    // Resolves on `close`, because `status` may be emitted before the last message.
    call.on('close', () => {
      cancelTimer();
      detach();
      resolve(ending ?? end({ code: status.OK, details: '' }));
    });
    return promise;
  }

  function jwtSvid(audiences: readonly string[], spiffeId: string): Promise<Uint8Array | CallEnding> {
    if (closing.signal.aborted) return Promise.resolve(cancelled);
    const { promise, resolve } = Promise.withResolvers<Uint8Array | CallEnding>();
    const request = requestBytes('JWTSVID', { audience: [...audiences], spiffeId });
    const { client, end } = channels.current();
    const call = client.makeUnaryRequest(pathOf('FetchJWTSVID'), same, same, request, header(), (error, answer) => {
      cancelTimer();
      detach();
      resolve(answer ?? end(error ?? { code: status.OK, details: '' }));
    });
    const cancelTimer = clock.after(jwtTimeoutMs, () => {
      resolve(timedOut(jwtTimeoutMs));
      call.cancel();
    });
    const detach = cancelWith(call, closing.signal);
    return promise;
  }

  return {
    x509Svids: (onMessage, signal) => follow('FetchX509SVID', onMessage, signal),
    x509Bundles: (onMessage, signal) => follow('FetchX509Bundles', onMessage, signal),
    jwtBundles: (onMessage, signal) => follow('FetchJWTBundles', onMessage, signal),
    jwtSvid,
    close: () => {
      closing.abort();
      channels.close();
    },
  };
}

/** Looks for the socket at each call, because the agent may start after the pod. */
function createChannels(socketPath: string) {
  const clients = new Map<string, Client>();
  return {
    current: () => {
      const path = socketCandidates(socketPath).find((it) => existsSync(it)) ?? socketPath;
      const client = clients.get(path) ?? new Client(`unix:${path}`, credentials.createInsecure(), options);
      clients.set(path, client);
      return { client, end: (found: Pick<StatusObject, 'code' | 'details'>) => endingOf(found, path) };
    },
    close: () => {
      for (const client of clients.values()) client.close();
    },
  };
}

/** Returns a function that detaches the signal. */
function cancelWith(call: { cancel(): void }, signal: AbortSignal): () => void {
  const cancel = (): void => call.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  return () => signal.removeEventListener('abort', cancel);
}

const timedOut = (ms: number): CallEnding => ({
  kind: 'unreachable',
  sentence: `the SPIRE agent did not answer within ${ms / 1000} s`,
});
const cancelled: CallEnding = { kind: 'ended', sentence: 'the SPIRE agent call was cancelled' };

const same = (bytes: Buffer): Buffer => bytes;
const pathOf = (method: string): string => `/SpiffeWorkloadAPI/${method}`;
const requestBytes = (of: string, fields: Parameters<typeof bytesOf>[1]): Buffer =>
  Buffer.from(bytesOf(`${of}Request`, fields));

/** The header that guards against request forgery (SPIFFE Workload Endpoint, section 5). */
function header(): Metadata {
  const metadata = new Metadata();
  metadata.set('workload.spiffe.io', 'true');
  return metadata;
}

const socketErrors: readonly (readonly [code: string, words: string])[] = [
  ['ENOENT', 'there is no such socket; the agent has not started on this node, or the socket is not mounted'],
  ['ECONNREFUSED', 'nothing listens on it; the agent is not running'],
  ['EACCES', 'this user may not connect to it'],
];

function endingOf({ code, details }: Pick<StatusObject, 'code' | 'details'>, socketPath: string): CallEnding {
  const shown = plainText(details, 300);
  switch (code) {
    case status.OK:
      return { kind: 'ended', sentence: 'the SPIRE agent closed the stream' };
    case status.PERMISSION_DENIED:
      return { kind: 'no-entry', sentence: `the SPIRE agent knows no entry (${shown})` };
    case status.UNAVAILABLE: {
      const words = socketErrors.find(([name]) => details.includes(name))?.[1] ?? shown;
      return { kind: 'unreachable', sentence: `the SPIRE agent does not answer at ${socketPath}: ${words}` };
    }
    default: {
      const failed = { kind: 'failed', sentence: `the SPIRE agent answered with ${status[code]}: ${shown}` } as const;
      return code === status.INVALID_ARGUMENT || code === status.UNIMPLEMENTED
        ? { ...failed, isRejected: true }
        : failed;
    }
  }
}
