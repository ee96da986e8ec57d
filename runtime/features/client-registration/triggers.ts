/**
 * Maps each changed object to the AgentRuntimes whose OAuth client it may affect, so that the controller reconciles
 * them.
 */

import { labels } from '../../api/names.ts';
import type { ConfigWatches } from '../../config/read.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Change, ObjectKey, Reader, Trigger } from '../../engine/types.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { isNewData, isSame, namespaceOf, targetQueries, trigger } from '../../workload/trigger.ts';
import { agentRuntimes, namespaces, workloadIndex } from '../../workload/watches.ts';
import { refusalOf } from './observe.ts';

const { targeting, siblings } = targetQueries(agentRuntimes);

export function everyRuntime(reader: Reader): readonly ObjectKey[] {
  return reader.list(agentRuntimes).map(keyOf);
}

const runtimesIn = (reader: Reader, namespace: string) =>
  reader.list(agentRuntimes, { index: { name: 'namespace', value: namespace } }).map(keyOf);

const isSameSpec = (change: Change) =>
  isSame(change, ({ metadata }) => [metadata.uid, metadata.generation, metadata.deletionTimestamp]);

/** `onPlatform` returns the AgentRuntimes to reconcile after a change of the platform's configuration. */
export function triggers(
  config: ConfigWatches,
  onPlatform: (reader: Reader) => readonly ObjectKey[],
): readonly Trigger[] {
  return [
    trigger(agentRuntimes, (change, reader) => (isSameSpec(change) ? [] : siblings(reader, change))),
    trigger(agentRuntimes, (change) =>
      change.now === undefined || isSame(change, refusalOf) ? [] : [keyOf(change.now)],
    ),
    ...[config.platform, config.gates].map((watch) =>
      trigger(watch, (change, reader) => (isNewData(change) ? onPlatform(reader) : [])),
    ),
    trigger(config.defaults, (change, reader) => (isNewData(change) ? runtimesIn(reader, namespaceOf(change)) : [])),
    trigger(namespaces, (change, reader) =>
      isSame(change, ({ metadata }) => [metadata.deletionTimestamp, metadata.labels?.[labels.enabled]])
        ? []
        : runtimesIn(reader, (change.now ?? change.old)?.metadata.name ?? ''),
    ),
    ...workloadRows.map((row) =>
      trigger(row.watch, (change, reader) => {
        const name = (change.now ?? change.old)?.metadata.name ?? '';
        return isSameSpec(change) ? [] : targeting(reader, change, [workloadIndex(row, name)]);
      }),
    ),
  ];
}
