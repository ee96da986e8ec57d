/**
 * The operator's table of the stream's topics. A row says how the document of a topic is built and which watched objects it depends on.
 * The sidecar has the matching table in `runtime/sidecar/live/topics.ts`.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap, Pod } from '../../api/kubernetes.ts';
import { known } from '../../api/readable.ts';
import { type Topic, type TopicBodies, versionOf } from '../../api/sidecar-stream.ts';
import { settingsToSend } from '../../config/injection/access-settings.ts';
import type { ConfigWatches, LayerReader } from '../../config/read.ts';
import type { Change, KubeObject, Reader, Watch } from '../../engine/types.ts';
import { quarantineOf, runtimesConcerned } from '../../workload/quarantine.ts';
import { isNewData, namespaceOf } from '../../workload/trigger.ts';

export interface WantedDocument {
  readonly version: string;
  readonly body: TopicBodies[Topic];
}

/** The pod for which a document is built, and the cache that it is built from. */
export interface DocumentContext {
  readonly pod: Pod;
  /** The level that both the pod's sidecar and this operator support. */
  readonly level: number;
  readonly runtime: AgentRuntime;
  readonly reader: Reader;
  readonly layers: LayerReader;
  readonly watches: ConfigWatches;
}

/** Selects AgentRuntimes. A missing member matches everything, so `{}` selects all of them. */
export interface RuntimeSelector {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** A watch that the documents of a topic depend on. The pod, its owners and its AgentRuntime are watched for every topic. */
export interface TopicInput<T extends KubeObject = KubeObject> {
  readonly watch: Watch<T>;
  /** The operator serves the stream even while it cannot read this watch. */
  readonly isOptional?: boolean;
  /** Returns the AgentRuntimes whose documents may differ after the change. */
  affected(change: Change<T>, reader: Reader): readonly RuntimeSelector[];
}

interface TopicRow {
  /** Documents are sent even when the limit on unanswered documents has been reached. */
  readonly isUrgent: boolean;
  /** Returns undefined if nothing may be sent. The pod then keeps the version that it has. */
  readonly document: (context: DocumentContext) => WantedDocument | undefined;
  readonly inputs: (watches: ConfigWatches) => readonly TopicInput[];
}

export const topicTable: Readonly<Record<Topic, TopicRow>> = {
  settings: {
    isUrgent: false,
    document: ({ pod, level, runtime, reader, layers }) =>
      known(() => settingsToSend(layers.lastGood(reader, pod.metadata.namespace ?? ''), runtime, { pod, level })),
    inputs: ({ platform, gates, defaults }) => [
      configMapInput(platform, () => [{}]),
      configMapInput(gates, () => [{}]),
      configMapInput(defaults, (change) => [{ namespace: namespaceOf(change) }]),
    ],
  },
  quarantine: {
    isUrgent: true,
    document: quarantineDocument,
    inputs: ({ quarantine }) => [{ ...configMapInput(quarantine, runtimesConcerned), isOptional: true }],
  },
};

export function inputsOfAllTopics(watches: ConfigWatches): readonly TopicInput[] {
  return Object.values(topicTable).flatMap(({ inputs }) => inputs(watches));
}

/** Ignores changes that leave the ConfigMap's data as it was. */
function configMapInput(watch: Watch<ConfigMap>, affected: TopicInput<ConfigMap>['affected']): TopicInput<ConfigMap> {
  return { watch, affected: (change, reader) => (isNewData(change) ? affected(change, reader) : []) };
}

const notQuarantined: WantedDocument = { version: versionOf(null), body: null };

function quarantineDocument({ reader, watches, runtime }: DocumentContext): WantedDocument | undefined {
  const quarantine = quarantineOf(reader, watches.quarantine, runtime);
  if (quarantine.kind !== 'closed') return quarantine.kind === 'open' ? notQuarantined : undefined;
  const body = { reason: quarantine.reason };
  return { version: versionOf(body), body };
}
