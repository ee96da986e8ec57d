/**
 * Polls many targets periodically for a document, such as an agent card or a sidecar's health. It keeps one record and
 * one timer for each target, and asks the controller to reconcile only when the result has changed.
 */

import type { FetchReason } from '../api/conditions.ts';
import { createLru } from '../encoding/lru.ts';
import type { ObjectKey } from '../engine/types.ts';
import { createConcurrencyLimit } from './concurrency-limit.ts';
import { failed, timedOut, withOtherPods } from './failure.ts';
import { hasPod, intervalMs, newTarget, podsInOrder, recordResult, type Target, updateRequest } from './target.ts';
import type { Clock, FetchOnce, FetchResult, PodEndpoint, Poller } from './types.ts';

export interface PollerOptions {
  readonly ask: FetchOnce;
  readonly time: Clock;
  /** The maximum number of concurrent requests. Default 64. */
  readonly limit?: number;
  /** The timeout that `ask` enforces. Default 10,000. */
  readonly timeoutMs?: number;
  /** A request that takes longer counts as slow. Default 2,000. */
  readonly quickMs?: number;
  /** Called once for each finished poll, however many pods it tried. */
  readonly onAttempt?: (result: AttemptResult) => void;
}

export type AttemptResult = 'document' | 'unchanged' | FetchReason;

interface Fetch {
  readonly pod: PodEndpoint;
  readonly result: FetchResult;
  readonly startMs: number;
  readonly isSlow: boolean;
}

/**
 * The share of the timeout that a pod gets while other pods remain to be tried. It leaves the next pod time to answer
 * before the target counts as lost, even at the shortest period.
 */
const failoverShare = 0.6;
const smallBodyBytes = 65_536;
const mebibyte = 1024 * 1024;

export function createPoller(options: PollerOptions): Poller {
  const { ask, time, limit = 64, timeoutMs = 10_000, quickMs = 2_000, onAttempt } = options;
  const targets = new Map<string, Target>();
  const limited = createConcurrencyLimit(limit, quickMs, time);
  // Two caches, so that large bodies cannot evict small ones.
  const smallBodies = createLru<Uint8Array>(32 * mebibyte);
  const largeBodies = createLru<Uint8Array>(8 * mebibyte);
  let wake: ((key: ObjectKey) => void) | undefined;

  /** Sets the target's timer for its next poll or for the time at which it counts as lost, whichever comes first. */
  function schedule(target: Target): void {
    const canPoll = target.running === undefined && target.request.endpoints.length > 0;
    const dueMs = canPoll ? target.dueMs : Infinity;
    const atMs = Math.min(dueMs, target.isLossReported === true ? Infinity : target.lostAtMs);
    target.cancelTimer?.();
    if (atMs === Infinity) return;
    target.cancelTimer = time.after(atMs - time.monotonicMs(), () => {
      if (atMs === dueMs) void poll(target);
      else if (time.monotonicMs() >= target.lostAtMs) {
        target.isLossReported = true;
        wake?.(target.key);
      }
      schedule(target);
    });
  }

  /** Tries one pod after the other until one answers. Each request queues for a slot of its own. */
  async function poll(target: Target): Promise<void> {
    const { key, isSlow, preferred, state } = target;
    const isAnswering = preferred !== undefined && state.failure === undefined;
    const requester = { namespace: key.namespace ?? '', isSlow, isAnswering };
    const abort = new AbortController();
    const pods = podsInOrder(target);
    const failures: Fetch[] = [];
    for (const pod of pods) {
      if (!hasPod(target, pod)) continue;
      target.running = { abort, pod };
      const isLast = pod === pods.at(-1);
      const fetched = await limited(requester, abort.signal, (request) => fetchFrom(target, pod, isLast, request));
      if (fetched === undefined || abort.signal.aborted) return;
      if (fetched.result.kind !== 'failed') return finish(target, fetched, []);
      failures.push(fetched);
    }
    const [first, ...others] = failures;
    if (first !== undefined) finish(target, first, others);
  }

  async function fetchFrom(target: Target, pod: PodEndpoint, isLast: boolean, abort: AbortController): Promise<Fetch> {
    const startMs = time.monotonicMs();
    const etag = target.needsBody !== true && target.preferred?.pod === pod ? target.preferred.etag : undefined;
    const failoverMs = Math.round(timeoutMs * failoverShare);
    const cancel = isLast ? undefined : time.after(failoverMs, () => abort.abort());
    const answer = await ask(pod, etag, abort.signal).catch((error: unknown) =>
      failed(pod, '', { reason: 'ConnectionFailed', cause: `cannot be asked: ${String(error)}` }),
    );
    cancel?.();
    const result = answer.kind === 'failed' && abort.signal.aborted ? failed(pod, '', timedOut(failoverMs)) : answer;
    return { pod, result, startMs, isSlow: time.monotonicMs() - startMs > quickMs };
  }

  /**
   * Records the result of a poll. `fetched` is the successful request or, if all pods failed, the first failure, which
   * keeps the message the same from poll to poll.
   */
  function finish(target: Target, fetched: Fetch, otherFailures: readonly Fetch[]): void {
    const all = [fetched, ...otherFailures];
    const result = withOtherPods(fetched.result, otherFailures.length);
    const hasChanged = recordResult(target, fetched.pod, result, { date: time.now(), ms: time.monotonicMs() });
    if (result.kind === 'document') setBody(target.uid, result.body);
    target.running = undefined;
    target.hangs = all.some(isHang) ? target.hangs + 1 : 0;
    target.isSlow = target.hangs > 0 || all.some(({ isSlow }) => isSlow);
    const lacksBody = target.needsBody === true && result.kind === 'unchanged';
    target.dueMs = (otherFailures.at(-1) ?? fetched).startMs + (lacksBody ? 0 : intervalMs(target));
    schedule(target);
    onAttempt?.(result.kind === 'failed' ? result.reason : result.kind);
    if (hasChanged) wake?.(target.key);
  }

  function setBody(uid: string, body: Uint8Array | undefined): void {
    smallBodies.delete(uid);
    largeBodies.delete(uid);
    if (body !== undefined) (body.length <= smallBodyBytes ? smallBodies : largeBodies).set(uid, body, body.length);
  }

  function forget(uid: string): void {
    const target = targets.get(uid);
    target?.running?.abort.abort();
    target?.cancelTimer?.();
    targets.delete(uid);
    setBody(uid, undefined);
  }

  function start(wakeKey: (key: ObjectKey) => void): () => void {
    wake = wakeKey;
    return () => {
      wake = undefined;
      for (const uid of targets.keys()) forget(uid);
    };
  }

  return {
    keep: (uid, key, request) => {
      if (wake === undefined) return;
      const target = targets.get(uid) ?? newTarget(uid, key, request, time.monotonicMs());
      targets.set(uid, target);
      updateRequest(target, request, time.monotonicMs());
      schedule(target);
    },
    refresh: (uid) => {
      const target = targets.get(uid);
      if (target === undefined) return;
      target.needsBody = true;
      target.dueMs = time.monotonicMs();
      schedule(target);
    },
    forget,
    of: (uid) => {
      const target = targets.get(uid);
      if (target === undefined) return undefined;
      const received = target.document && { ...target.document, body: smallBodies.get(uid) ?? largeBodies.get(uid) };
      const isLost = time.monotonicMs() >= target.lostAtMs;
      return { ...target.state, received, isLost, via: podsInOrder(target)[0]?.via ?? '' };
    },
    source: { name: 'agent cards', start },
  };
}

function isHang({ result }: Fetch): boolean {
  return result.kind === 'failed' && (result.reason === 'Timeout' || result.reason === 'TooLarge');
}
