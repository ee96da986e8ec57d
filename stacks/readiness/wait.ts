/** Waits until an agent serves. All waits for the agents of one namespace share a connection and its watches. */

import { setTimeout as sleep } from 'node:timers/promises';
import { sentenceOf } from '../../runtime/process/errors.ts';
import { type NamespaceReader, openNamespace, type ProviderCluster } from './namespace-reader.ts';
import { follower } from './patience.ts';
import { type Sight, sightsOf } from './sight.ts';
import type { AwaitedAgent } from './verdict.ts';

export interface WaitOptions {
  readonly cluster: ProviderCluster;
  readonly timeoutMs: number;
  /** Ends the wait, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  /** Receives what is awaited whenever that changes, and every half minute. */
  readonly report: (line: string) => void;
}

/** Either the warnings about an agent that serves, or the sentence that says why it does not. */
export type WaitResult = { readonly warnings: readonly string[] } | { readonly failure: string };

type Reading =
  | { readonly sightOf: (name: string) => Sight | undefined; readonly unread: readonly string[]; readonly now: Date }
  | { readonly problem: string };
type Listener = (reading: Reading) => void;

const reminderMs = 30_000;
/** For how long the cluster may be unreadable. */
const outageMs = 30_000;
/** Node's timers hold no longer delay. */
const longestMs = 2 ** 31 - 1;

export async function waitUntilServing(agent: AwaitedAgent, options: WaitOptions): Promise<WaitResult> {
  const { cluster, timeoutMs, signal, report } = options;
  signal.throwIfAborted();
  const { namespace, name } = agent;
  const label = `${namespace}/${name}`;
  const more = `For more, run: rossoctl status -n ${namespace} ${name}`;
  const { promise, resolve, reject } = Promise.withResolvers<WaitResult>();
  const began = new Date();
  const follow = follower(agent, began);
  const unreadable = (problem: string) =>
    resolve({
      failure: `${label} was deployed, but its state cannot be read: ${problem}. Correct that, or set await to false to deploy without waiting.`,
    });
  let last = { why: 'The cluster has not answered yet.', atMs: began.getTime() };
  const stopListening = listen(cluster, namespace, (reading) => {
    if ('problem' in reading) return unreadable(reading.problem);
    const { sightOf, unread, now } = reading;
    const sight = sightOf(name);
    const workloads = `${sight?.runtime.spec.targetRef.kind}s`;
    if (unread.includes(workloads)) return unreadable(`you may not list ${workloads} in ${namespace}`);
    const outcome = follow(sight, now);
    if (outcome.state === 'serves') return resolve({ warnings: outcome.warnings.map((line) => `${label}: ${line}`) });
    const { why } = outcome;
    if (outcome.state === 'broken') return resolve({ failure: `${label} does not work: ${why}\n${more}` });
    if (why === last.why && now.getTime() - last.atMs < reminderMs) return;
    last = { why, atMs: now.getTime() };
    report(`waiting for ${label} (${Math.round((last.atMs - began.getTime()) / 1000)} s): ${why}`);
  });
  const giveUp = () => {
    const advice = 'If it only needs more time, raise timeout.';
    resolve({ failure: `${label} is not ready after ${timeoutMs / 1000} s: ${last.why}\n${advice} ${more}` });
  };
  const timer = setTimeout(giveUp, Math.min(timeoutMs, longestMs));
  const abort = () => reject(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
    stopListening();
  }
}

interface Shared {
  readonly listeners: Set<Listener>;
  readonly stopping: AbortController;
}

const byNamespace = new Map<string, Shared>();

/** Calls `listener` with each new reading until the returned function is called. */
function listen(cluster: ProviderCluster, namespace: string, listener: Listener): () => void {
  const key = JSON.stringify([cluster.kubeconfig, cluster.context, cluster.cluster, namespace]);
  const shared = byNamespace.get(key) ?? { listeners: new Set(), stopping: new AbortController() };
  const { listeners, stopping } = shared;
  listeners.add(listener);
  if (!byNamespace.has(key)) {
    byNamespace.set(key, shared);
    const tell = (reading: Reading) => listeners.forEach((each) => each(reading));
    readUntil(stopping.signal, openNamespace(cluster, namespace), tell).catch((error: unknown) => {
      if (byNamespace.get(key) === shared) byNamespace.delete(key);
      tell({ problem: sentenceOf(error) });
    });
  }
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    if (byNamespace.get(key) === shared) byNamespace.delete(key);
    stopping.abort();
  };
}

async function readUntil(stopped: AbortSignal, opening: Promise<NamespaceReader>, tell: Listener): Promise<void> {
  const reader = await opening;
  const whenStopped = new Promise<undefined>((resolve) => stopped.addEventListener('abort', () => resolve(undefined)));
  try {
    for (let readMs = Date.now(); !stopped.aborted; ) {
      const view = await Promise.race([reader.next(), whenStopped]).catch(async (error: unknown) => {
        if (isRefusal(error) || Date.now() - readMs > outageMs) throw error;
        await sleep(1_000);
      });
      if (view === undefined) continue;
      const now = new Date();
      readMs = now.getTime();
      tell({ sightOf: sightsOf(view, now), unread: view.unread, now });
    }
  } finally {
    await reader.close();
  }
}

/** Asking again would not help. */
function isRefusal(error: unknown): boolean {
  return error instanceof Error && 'status' in error && (error.status === 403 || error.status === 404);
}
