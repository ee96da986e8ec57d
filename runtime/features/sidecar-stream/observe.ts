/**
 * Reads from the cache which AgentRuntime a connected pod belongs to, and builds the documents and issuer keys that the
 * pod should have.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { known } from '../../api/readable.ts';
import { type Hello, keySourceOf, sidecarLevel, type Topic, topics } from '../../api/sidecar-stream.ts';
import { jwksUrlSetting } from '../../config/injection/sidecar-variables.ts';
import { runtimeConfig } from '../../config/merge-cache.ts';
import type { ConfigWatches, LayerReader } from '../../config/read.ts';
import type { Live, Reader, StreamPod } from '../../engine/types.ts';
import { rowOf } from '../../workload/kinds.ts';
import { matches, ownerOf } from '../../workload/owner.ts';
import { firstRuntime } from '../../workload/precedence.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../workload/watches.ts';
import { topicTable, type WantedDocument } from './topics.ts';

export interface Observing {
  readonly layers: LayerReader;
  readonly watches: ConfigWatches;
  /** The issuers' keys that the operator has fetched, by `keySourceOf`. Without it, no keys are sent to pods. */
  readonly issuerKeys?: Live<ReadonlyMap<string, FetchedKeys>> | undefined;
}

/** The latest key set that this replica has fetched from one source. */
export interface FetchedKeys {
  readonly source: string;
  readonly keySet: string;
  /** The monotonic time of the fetch. */
  readonly fetchedMs: number;
}

export interface Observed {
  readonly runtime: AgentRuntime;
  /** A topic is undefined if nothing may be sent for it. The pod then keeps the version that it has. */
  readonly documents: Readonly<Record<Topic, WantedDocument | undefined>>;
  /** The keys of the pod's own issuer, if its sidecar accepts keys from the operator. */
  readonly keys?: FetchedKeys | undefined;
}

/** The watch of Jobs, which is needed to get from a pod to the CronJob that owns it. */
export const jobs = [rowOf(kinds.job)?.watch].filter((watch) => watch !== undefined);

/**
 * The workload is found through the pod's owner references, so a pod cannot claim to belong to another one. A
 * terminating pod is still served, because a quarantine must reach it too. Returns `why` if the pod is unknown or has
 * no AgentRuntime.
 */
export function observe(
  { namespace, name, uid, level, takesKeys }: StreamPod & Pick<Hello, 'level' | 'takesKeys'>,
  reader: Reader,
  sources: Observing,
): Observed | { readonly why: string } {
  const pod = known(() => reader.get(enrolledPods, { namespace, name }));
  if (pod?.metadata.uid !== uid)
    return { why: `pod ${namespace}/${name} is not known as a pod of an enrolled workload` };
  const runtime = known(() => runtimeOf(pod, reader));
  if (runtime === undefined) return { why: `no AgentRuntime targets the workload of pod ${namespace}/${name}` };
  const context = {
    pod,
    level: Math.min(level, sidecarLevel),
    runtime,
    reader,
    layers: sources.layers,
    watches: sources.watches,
  };
  const documents = Object.fromEntries(topics.map((topic) => [topic, topicTable[topic].document(context)]));
  return {
    runtime,
    keys: takesKeys === true ? known(() => keysOf(runtime, reader, sources)) : undefined,
    documents: documents as Observed['documents'],
  };
}

function runtimeOf(pod: Pod, reader: Reader): AgentRuntime | undefined {
  const { namespace } = pod.metadata;
  const owner = ownerOf(pod, (kind, name) => {
    const [watch] = kind === 'ReplicaSet' ? [enrolledReplicaSets] : jobs;
    return watch && known(() => reader.get(watch, { namespace, name }));
  });
  if ('none' in owner) return undefined;
  const named = reader.list(agentRuntimes, { namespace, index: { name: 'targetName', value: owner.name } });
  return firstRuntime(named.filter(({ spec }) => matches(owner, spec.targetRef)));
}

/** Finds the issuer in the last valid configuration, which is also the one that new pods are built from. */
function keysOf(runtime: AgentRuntime, reader: Reader, { layers, issuerKeys }: Observing): FetchedKeys | undefined {
  const effective = runtimeConfig(layers.lastGood(reader, runtime.metadata.namespace ?? ''), runtime);
  if ('message' in effective) return undefined;
  const { config } = effective;
  return issuerKeys?.current.get(keySourceOf(jwksUrlSetting.value(config), config.identity.ca));
}
