/**
 * Keeps track of the followers, which are the pods that have opened a stream to this leader. It accepts their streams,
 * rebuilds their documents after a change, and records their answers and health reports in the ledger.
 */

import { readHealth } from '../../api/sidecar-health.ts';
import { readAnswer, readHello } from '../../api/sidecar-messages.ts';
import { type Hello, type Topic, topics } from '../../api/sidecar-stream.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Clock, Stream, StreamHandler, StreamListener, StreamPod } from '../../engine/types.ts';
import type { Ledger, Versions } from '../../workload/sidecars/ledger.ts';
import { type AccessFirst, createAccessFirst } from './access-first.ts';
import type { FanOut, Follower } from './fan-out.ts';
import type { Observed, observe } from './observe.ts';

export interface FollowersOptions {
  readonly ledger: Ledger;
  readonly fanOut: FanOut;
  readonly clock: Clock;
  readonly observe: (pod: Parameters<typeof observe>[0]) => ReturnType<typeof observe>;
  /** Called for every message that is neither an answer nor a health report, such as a report of calls. */
  readonly onReport?: ((pod: StreamPod, runtime: Observed['runtime'], message: unknown) => void) | undefined;
  /** Called when a pod confirms a change, with the time since the operator saw that change. */
  readonly onPropagated: (topic: Topic, seconds: number) => void;
}

export interface Followers extends Pick<StreamHandler, 'accept'> {
  of(podUid: string): Follower | undefined;
  /** Returns the followers in a namespace, or all followers if none is given. */
  in(namespace?: string): readonly Follower[];
  /**
   * Rebuilds the pod's documents and queues those that differ. `sinceMs` is the monotonic time at which the change was
   * seen.
   */
  readonly refresh: (follower: Follower, sinceMs: number) => void;
  /** Closes the pod's stream and removes the pod from the ledger. The pod keeps the settings that it has. */
  readonly forget: (follower: Follower) => void;
}

export function createFollowers(options: FollowersOptions): Followers {
  const { ledger, fanOut, clock, observe, onReport, onPropagated } = options;
  const byUid = new Map<string, Follower>();
  const byNamespace = new Map<string, Set<Follower>>();

  function remove(follower: Follower): void {
    const { uid, namespace, stream } = follower;
    follower.stream = undefined;
    stream?.end();
    fanOut.drop(follower);
    byUid.delete(uid);
    byNamespace.get(namespace)?.delete(follower);
    if (byNamespace.get(namespace)?.size === 0) byNamespace.delete(namespace);
  }

  function forget(follower: Follower): void {
    remove(follower);
    ledger.forget(follower.uid);
  }

  /** Registers a new stream. If the pod already has a stream, the older one is closed. */
  function register(follower: Follower, hello: Hello): StreamListener {
    const { namespace, name, uid, observed } = follower;
    const before = byUid.get(uid);
    if (before !== undefined) remove(before);
    byUid.set(uid, follower);
    byNamespace.set(namespace, (byNamespace.get(namespace) ?? new Set()).add(follower));
    ledger.connect({ namespace, name, uid }, hello, runtimeOf(observed), versionsOf(observed));
    const accessFirst = createAccessFirst(follower, ledger);
    fanOut.offer(follower);
    return {
      message: (message) => onMessage(follower, message, accessFirst),
      closed: () => {
        if (follower.stream === undefined) return;
        follower.stream = undefined;
        fanOut.drop(follower);
        ledger.disconnect(uid);
      },
    };
  }

  function onMessage(follower: Follower, message: unknown, accessFirst: AccessFirst): void {
    if (follower.stream === undefined) return;
    const failedChecks = readHealth(message);
    if (failedChecks !== undefined) return ledger.noteHealth(follower.uid, failedChecks);
    const answer = readAnswer(message);
    if (answer === undefined) return onReport?.(follower, follower.observed.runtime, message);
    accessFirst.onAnswer(answer, (passedOn) => fanOut.answered(follower, passedOn));
    const { topic } = answer;
    const changedMs = follower.changedMs[topic];
    if (changedMs === undefined || ledger.of(follower.uid)?.topics[topic]?.state !== 'in-force') return;
    follower.changedMs[topic] = undefined;
    onPropagated(topic, (clock.monotonicMs() - changedMs) / 1000);
  }

  return {
    of: (uid) => byUid.get(uid),
    in: (namespace) => [...(namespace === undefined ? byUid.values() : (byNamespace.get(namespace) ?? []))],
    forget,
    accept: (pod, helloMessage) => {
      const hello = readHello(helloMessage);
      if (hello === undefined) return { cause: 'hello', sentence: 'the hello lacks release, level or versions' };
      const { level, takesKeys } = hello;
      const observed = observe({ ...pod, level, takesKeys });
      if ('why' in observed) return { cause: 'pod', sentence: observed.why };
      return (stream: Stream) => register({ ...pod, level, takesKeys, stream, observed, changedMs: {} }, hello);
    },
    refresh: (follower, sinceMs) => {
      if (byUid.get(follower.uid) !== follower) return;
      const observed = observe(follower);
      if ('why' in observed) return forget(follower);
      const [before, wanted] = [versionsOf(follower.observed), versionsOf(observed)];
      for (const topic of topics) if (before[topic] !== wanted[topic]) follower.changedMs[topic] = sinceMs;
      follower.observed = observed;
      ledger.want(follower.uid, runtimeOf(observed), wanted);
      fanOut.offer(follower);
    },
  };
}

function runtimeOf({ runtime }: Observed) {
  return { ...keyOf(runtime), generation: runtime.metadata.generation };
}

function versionsOf({ documents }: Observed): Versions {
  return Object.fromEntries(topics.map((topic) => [topic, documents[topic]?.version])) as Versions;
}
