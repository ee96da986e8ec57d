/** The types shared by the poller and its callers. */

import type { FetchReason } from '../api/conditions.ts';
import type { ObjectKey, Source } from '../engine/types.ts';

/** A pod to poll. It is always given by its IP address, so that DNS cannot redirect the operator. */
export interface PodEndpoint {
  readonly pod: string;
  /** Empty for workload kinds without revisions. */
  readonly revision: string;
  /** IPv4 or IPv6 address of the pod. */
  readonly address: string;
  readonly port: number;
  /** Sent as the `Host` header: `weather.team1.svc:8080`. */
  readonly host: string;
  /** The path and query to request, if they differ from the default paths. */
  readonly path?: string;
  /** How the pod was found, for messages: `Service weather, port a2a`. */
  readonly via: string;
}

/** The pods of the newest revision come first. */
export type PodEndpoints = readonly [PodEndpoint, ...PodEndpoint[]];

export type FetchResult =
  | { readonly kind: 'document'; readonly body: Uint8Array; readonly path: string; readonly etag?: string }
  /** The pod responded with 304, so the document has not changed. */
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'failed'; readonly reason: FetchReason; readonly message: string };

/** An ETag is valid only for the pod and path that returned it. */
export interface KnownEtag {
  readonly path: string;
  readonly etag: string;
}

/** Sends one request to a pod, and gives up when `signal` is aborted. It never rejects. */
export type FetchOnce = (
  endpoint: PodEndpoint,
  known: KnownEtag | undefined,
  signal: AbortSignal,
) => Promise<FetchResult>;

/** The last document received. */
export interface ReceivedBody {
  /** Undefined once the body has been evicted from the cache. `refresh` fetches it again. */
  readonly body: Uint8Array | undefined;
  /** SHA-256 of the body, hex. */
  readonly hash: string;
  /** The path that was requested, before any redirect. */
  readonly path: string;
}

/** The results of polling a target, as far as this process has seen them. */
export interface PollState {
  readonly received?: ReceivedBody | undefined;
  /** Why the last poll failed. Absent if it succeeded or none has finished. */
  readonly failure?: { readonly reason: FetchReason; readonly message: string } | undefined;
  /** Wall-clock time of the last answer. */
  readonly answeredAt?: Date | undefined;
  /** The target has answered since polling started or resumed. */
  readonly isAnswered: boolean;
  /**
   * The target has not responded for `lostAfterMs`. Only a response resets this, and raising `lostAfterMs` does not.
   */
  readonly isLost: boolean;
  /** The `via` of the pod that is tried first. Empty while polling is paused. */
  readonly via: string;
}

export interface PollRequest {
  /**
   * The pods in the order in which they are tried. An empty list pauses polling. The last response is then kept, and
   * the time until the target is lost keeps running.
   */
  readonly endpoints: readonly PodEndpoint[];
  readonly periodMs: number;
  /** How long the target may go without responding before it counts as lost. */
  readonly lostAfterMs: number;
  /**
   * A new target is polled after `firstMs`. Other targets start anywhere in the period, so that a restart of the
   * operator causes no burst of requests.
   */
  readonly isNew: boolean;
  /** The delay before the first poll of a new target. Default 0. */
  readonly firstMs?: number;
  /**
   * How much of `lostAfterMs` had already passed under a previous process. NaN means all of it. Only the first request
   * for a target sets this. Default 0.
   */
  readonly silentForMs?: number;
}

/** Polls only while its source runs, and forgets everything when the source stops. */
export interface Poller {
  /**
   * Starts polling a target, or updates its settings. It polls at once if the current pod is no longer an endpoint, or
   * if a newer revision has appeared.
   */
  keep(uid: string, key: ObjectKey, request: PollRequest): void;
  /** Polls now without an ETag, and wakes the key when the body arrives, even if it is unchanged. */
  refresh(uid: string): void;
  forget(uid: string): void;
  of(uid: string): PollState | undefined;
  /**
   * Wakes a target's key when its document changes, when it fails in a new way, when it recovers, and when it is lost.
   */
  readonly source: Source;
}

export interface Clock {
  now(): Date;
  monotonicMs(): number;
  /** Calls `fn` after `ms`, which may be negative. Returns a function that cancels the call. */
  after(ms: number, fn: () => void): () => void;
}
