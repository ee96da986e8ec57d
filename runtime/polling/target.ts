/**
 * The poller's record of one target, which is an agent or a sidecar, and the functions that update it. Times in
 * milliseconds are monotonic.
 */

import { sha256Hex } from '../encoding/digest.ts';
import type { ObjectKey } from '../engine/types.ts';
import type { FetchResult, KnownEtag, PodEndpoint, PollRequest, PollState } from './types.ts';

export interface Target {
  readonly uid: string;
  readonly key: ObjectKey;
  request: PollRequest;
  state: Pick<PollState, 'failure' | 'answeredAt' | 'isAnswered'>;
  document?: { readonly hash: string; readonly path: string };
  /** The pod that answered last. It is tried first, so that replicas with different documents do not alternate. */
  preferred?: { readonly pod: PodEndpoint; readonly etag: KnownEtag | undefined } | undefined;
  /** The request in progress. */
  running?: { readonly abort: AbortController; readonly pod: PodEndpoint } | undefined;
  /** When the next poll starts. */
  dueMs: number;
  /** The time of the last response or, before the first one, the time at which the wait began. */
  silentSinceMs: number;
  /** When the target counts as lost, unless it responds before then. */
  lostAtMs: number;
  isLossReported?: boolean;
  /** A caller needs the body, so no ETag is sent until one arrives. */
  needsBody?: boolean;
  isSlow: boolean;
  /** The number of polls in a row that hit a timeout or a size limit. */
  hangs: number;
  cancelTimer?: (() => void) | undefined;
}

export function newTarget(uid: string, key: ObjectKey, request: PollRequest, nowMs: number): Target {
  const { isNew, firstMs = 0, periodMs, lostAfterMs, silentForMs = 0 } = request;
  const dueMs = nowMs + (isNew ? firstMs : periodMs * jitter(`start/${uid}`));
  const silentSinceMs = nowMs - (Number.isNaN(silentForMs) ? lostAfterMs : silentForMs);
  const lostAtMs = silentSinceMs + lostAfterMs;
  return { uid, key, request, state: { isAnswered: false }, dueMs, silentSinceMs, lostAtMs, isSlow: false, hangs: 0 };
}

export function updateRequest(target: Target, request: PollRequest, nowMs: number): void {
  const previous = target.request;
  const [pod] = target.running === undefined ? podsInOrder(target) : [target.running.pod];
  target.request = request;
  const newest = request.endpoints[0]?.revision;
  const isSuperseded = newest !== previous.endpoints[0]?.revision && newest !== pod?.revision;
  // A removed pod's address may already belong to another pod, so neither its response nor its ETag can be used.
  if (!hasPod(target, pod) || isSuperseded) restart(target, nowMs);
  if (!hasPod(target, target.preferred?.pod)) target.preferred = undefined;
  if (request.endpoints.length === 0) target.state = { answeredAt: target.state.answeredAt, isAnswered: false };
  if (request.periodMs !== previous.periodMs) target.dueMs = Math.min(target.dueMs, nowMs + intervalMs(target));
  if (request.lostAfterMs === previous.lostAfterMs || nowMs >= target.lostAtMs) return;
  // When `lostAfterMs` shrinks, a target that has been responding first gets the chance to be polled at the new period.
  const graceEndMs = target.state.isAnswered ? Math.min(target.lostAtMs, nowMs + request.lostAfterMs) : -Infinity;
  target.lostAtMs = Math.max(target.silentSinceMs + request.lostAfterMs, graceEndMs);
}

function restart(target: Target, nowMs: number): void {
  target.running?.abort.abort();
  target.running = undefined;
  target.preferred = undefined;
  target.isSlow = false;
  target.hangs = 0;
  target.dueMs = nowMs;
}

/** Returns true if the controller must be woken. A failure keeps the last document. */
export function recordResult(target: Target, pod: PodEndpoint, result: FetchResult, at: Instant): boolean {
  const { state, document, needsBody = false } = target;
  if (result.kind === 'failed') {
    const { reason, message } = result;
    target.state = { ...state, failure: { reason, message } };
    return reason !== state.failure?.reason || message !== state.failure.message;
  }
  const hasRecovered = !state.isAnswered || state.failure !== undefined || at.ms >= target.lostAtMs;
  target.state = { answeredAt: at.date, isAnswered: true };
  target.silentSinceMs = at.ms;
  target.lostAtMs = at.ms + target.request.lostAfterMs;
  target.isLossReported = false;
  if (result.kind === 'unchanged') return hasRecovered;
  const { body, path, etag } = result;
  target.document = { hash: sha256Hex(body), path };
  target.preferred = { pod, etag: etag === undefined ? undefined : { path, etag } };
  target.needsBody = false;
  return hasRecovered || needsBody || target.document.hash !== document?.hash || path !== document.path;
}

interface Instant {
  readonly date: Date;
  readonly ms: number;
}

export function podsInOrder({ preferred, request: { endpoints } }: Target): readonly PodEndpoint[] {
  if (preferred === undefined) return endpoints;
  return [preferred.pod, ...endpoints.filter((pod) => !isSamePod(pod, preferred.pod))];
}

export function hasPod({ request }: Target, pod: PodEndpoint | undefined): boolean {
  return pod !== undefined && request.endpoints.some((each) => isSamePod(each, pod));
}

function isSamePod(a: PodEndpoint, b: PodEndpoint): boolean {
  return a.pod === b.pod && a.address === b.address && a.port === b.port && a.host === b.host && a.path === b.path;
}

/**
 * Returns the period with ±10% jitter. While the target hangs, the interval doubles up to four periods, and is at least
 * 5 s.
 */
export function intervalMs({ uid, hangs, request: { periodMs } }: Target): number {
  const ms = periodMs * (0.9 + 0.2 * jitter(`pace/${uid}`));
  return hangs === 0 ? ms : Math.max(5_000, Math.min(ms * 2 ** hangs, 4 * periodMs));
}

/** Returns a number in [0, 1) that depends only on the seed, so it is the same in every process. */
function jitter(seed: string): number {
  return Number.parseInt(sha256Hex(seed).slice(0, 8), 16) / 2 ** 32;
}
