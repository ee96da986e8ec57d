/** Waits until an agent serves. All waits for the agents of one namespace share a connection and its watches. */

import { setTimeout as sleep } from 'node:timers/promises';
import { sentenceOf } from '../../runtime/process/errors.ts';
import type { ProviderCluster } from './connect.ts';
import { type NamespaceReader, openNamespace } from './namespace-reader.ts';
import { type AgentSnapshot, snapshotsOf } from './snapshot.ts';
import { waitTracker } from './tracker.ts';
import type { AwaitedAgent } from './verdict.ts';
import { isPermanent, progressOf, unreadableResult, type WaitOptions, type WaitResult } from './waiting.ts';

type Reading =
  | {
      readonly snapshotOf: (name: string) => AgentSnapshot | undefined;
      readonly unread: readonly string[];
      readonly now: Date;
    }
  | { readonly problem: string };
type Listener = (reading: Reading) => void;

/** The longest delay that Node's timers support. */
const maxTimerMs = 2 ** 31 - 1;

export async function waitUntilServing(agent: AwaitedAgent, options: WaitOptions): Promise<WaitResult> {
  const { cluster, timeoutMs, signal, report } = options;
  signal.throwIfAborted();
  const { namespace, name } = agent;
  const label = `${namespace}/${name}`;
  const more = `For more, run: rossoctl status -n ${namespace} ${name}`;
  const { promise, resolve, reject } = Promise.withResolvers<WaitResult>();
  const began = new Date();
  const track = waitTracker(agent, began);
  const unreadable = (problem: string) => resolve(unreadableResult(label, problem));
  const progress = progressOf(label, report);
  const stopListening = listen(cluster, namespace, (reading) => {
    if ('problem' in reading) return unreadable(reading.problem);
    const { snapshotOf, unread, now } = reading;
    const snapshot = snapshotOf(name);
    const workloads = `${snapshot?.runtime.spec.targetRef.kind}s`;
    if (unread.includes(workloads)) return unreadable(`you may not list ${workloads} in ${namespace}`);
    const outcome = track(snapshot, now);
    if (outcome.state === 'serves') return resolve({ warnings: outcome.warnings.map((line) => `${label}: ${line}`) });
    const { why } = outcome;
    if (outcome.state === 'broken') return resolve({ failure: `${label} does not work: ${why}\n${more}` });
    progress.notify(why);
  });
  const giveUp = () => resolve({ failure: `${progress.timedOut(timeoutMs)} ${more}` });
  const timer = setTimeout(giveUp, Math.min(timeoutMs, maxTimerMs));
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

/** Calls `listener` with each new snapshot of the namespace, until the returned function is called. */
function listen(cluster: ProviderCluster, namespace: string, listener: Listener): () => void {
  const key = JSON.stringify([cluster.kubeconfig, cluster.context, cluster.cluster, namespace]);
  const shared = byNamespace.get(key) ?? { listeners: new Set(), stopping: new AbortController() };
  const { listeners, stopping } = shared;
  listeners.add(listener);
  if (!byNamespace.has(key)) {
    byNamespace.set(key, shared);
    const notify = (reading: Reading) => listeners.forEach((each) => each(reading));
    readUntil(stopping.signal, openNamespace(cluster, namespace), notify).catch((error: unknown) => {
      if (byNamespace.get(key) === shared) byNamespace.delete(key);
      notify({ problem: sentenceOf(error) });
    });
  }
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    if (byNamespace.get(key) === shared) byNamespace.delete(key);
    stopping.abort();
  };
}

async function readUntil(stopped: AbortSignal, opening: Promise<NamespaceReader>, notify: Listener): Promise<void> {
  const reader = await opening;
  const whenStopped = new Promise<undefined>((resolve) => stopped.addEventListener('abort', () => resolve(undefined)));
  try {
    for (let readMs = Date.now(); !stopped.aborted; ) {
      const view = await Promise.race([reader.next(), whenStopped]).catch(async (error: unknown) => {
        if (isPermanent(error, readMs)) throw error;
        await sleep(1_000);
      });
      if (view === undefined) continue;
      const now = new Date();
      readMs = now.getTime();
      notify({ snapshotOf: snapshotsOf(view, now), unread: view.unread, now });
    }
  } finally {
    await reader.close();
  }
}
