/**
 * Simulates a node. It marks every pod as ready, and connects a real stream client to the operator for as long as the
 * pod exists.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations } from '../../runtime/api/names.ts';
import { markReady } from '../operator-cluster/objects.ts';
import { type Cluster, type Follower, followAsPod } from './followers.ts';

export interface NodeOptions {
  readonly namespaces: readonly string[];
  /** Returns the port at which this pod reaches the operator, or undefined if the pod should not connect. */
  readonly portFor: (pod: Pod) => number | undefined;
}

export type SimulatedNode = ReturnType<typeof startSimulatedNode>;

/** Polls for pods every 300 ms. Anything that fails is retried at the next poll. */
export function startSimulatedNode(cluster: Cluster, { namespaces, portFor }: NodeOptions) {
  const sidecars = new Map<string, Follower | undefined>();
  const end = new AbortController();

  async function start(pod: Pod): Promise<void> {
    const port = pod.metadata.annotations?.[annotations.follows] === undefined ? undefined : portFor(pod);
    // Only a pod that will connect becomes ready now. The others appear to have been ready for a long time, so that the
    // operator does not wait for them.
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }];
    await markReady(cluster.client, pod, port === undefined ? {} : { conditions });
    sidecars.set(uidOf(pod), port === undefined ? undefined : await followAsPod(cluster, pod, { port }));
  }

  async function look(): Promise<void> {
    const { items } = await cluster.client.list(kinds.pod);
    const pods = items.filter(({ metadata }) => namespaces.includes(metadata.namespace ?? ''));
    for (const [uid, sidecar] of sidecars) {
      if (pods.some((pod) => uidOf(pod) === uid)) continue;
      sidecar?.stop();
      sidecars.delete(uid);
    }
    await Promise.allSettled(pods.filter((pod) => !sidecars.has(uidOf(pod))).map(start));
  }

  const running = (async () => {
    while (!end.signal.aborted) {
      // The API server may be down.
      await look().catch(() => {});
      await sleep(300);
    }
    for (const sidecar of sidecars.values()) sidecar?.stop();
  })();

  return {
    sidecarOf: (pod: Pod) => sidecars.get(uidOf(pod)),
    stop: () => {
      end.abort();
      return running;
    },
  };
}

const uidOf = ({ metadata }: Pod): string => metadata.uid ?? '';
