/** Finds in the cache which AgentRuntime a pod belongs to, and the documents that it should have. */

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
  /** By their source. Default: none are handed on. */
  readonly issuerKeys?: Live<ReadonlyMap<string, FetchedKeys>> | undefined;
}

/** The last keys that this replica has fetched from one source. */
export interface FetchedKeys {
  readonly source: string;
  readonly keySet: string;
  /** By the monotonic clock. */
  readonly fetchedMs: number;
}

export interface Observed {
  readonly runtime: AgentRuntime;
  /** Undefined: nothing may be sent, and the pod keeps what it has. */
  readonly documents: Readonly<Record<Topic, WantedDocument | undefined>>;
  /** Those of the pod's own issuer, if it takes any. */
  readonly keys?: FetchedKeys | undefined;
}

/** Between a CronJob and its pods. */
export const jobs = [rowOf(kinds.job)?.watch].filter((watch) => watch !== undefined);

/** Nothing that the pod has said chooses the workload. A terminating pod counts, since it must still be closed by a quarantine. */
export function observe(
  { namespace, name, uid, level, takesKeys }: StreamPod & Pick<Hello, 'level' | 'takesKeys'>,
  reader: Reader,
  by: Observing,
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
    layers: by.layers,
    watches: by.watches,
  };
  const documents = Object.fromEntries(topics.map((topic) => [topic, topicTable[topic].document(context)]));
  return {
    runtime,
    keys: takesKeys === true ? known(() => keysOf(runtime, reader, by)) : undefined,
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

/** By the last good configuration, which new pods are built from. */
function keysOf(runtime: AgentRuntime, reader: Reader, { layers, issuerKeys }: Observing): FetchedKeys | undefined {
  const effective = runtimeConfig(layers.lastGood(reader, runtime.metadata.namespace ?? ''), runtime);
  if ('message' in effective) return undefined;
  const { config } = effective;
  return issuerKeys?.current.get(keySourceOf(jwksUrlSetting.value(config), config.identity.ca));
}
