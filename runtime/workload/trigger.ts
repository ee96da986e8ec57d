/** Helpers that all controllers use to write triggers, which map a changed object to the keys to reconcile. */

import type { ConfigMap } from '../api/kubernetes.ts';
import type { TargetRef } from '../api/target-ref.ts';
import { keyOf } from '../encoding/object-key.ts';
import type { Change, KubeObject, Live, ObjectKey, Reader, Source, Trigger, Watch } from '../engine/types.ts';
import { targetIndex } from './watches.ts';

/** Checks `affects` against the type of the watch, then erases the type so that triggers fit in one list. */
export function trigger<T extends KubeObject>(
  watch: Watch<T>,
  affects: (change: Change<T>, reader: Reader) => readonly ObjectKey[],
): Trigger {
  return { watch, affects } as unknown as Trigger;
}

export function namespaceOf({ old, now }: Change): string {
  return (now ?? old)?.metadata.namespace ?? '';
}

/** Returns the old and the new version of a changed object. A creation or a deletion has only one. */
export function versionsOf<T extends KubeObject>({ old, now }: Change<T>): readonly T[] {
  return [old, now].filter((version) => version !== undefined);
}

/** Whether the change leaves the fields that `select` returns as they were. */
export function isSame<T extends KubeObject>({ old, now }: Change<T>, select: (object: T) => unknown): boolean {
  return JSON.stringify(old && select(old)) === JSON.stringify(now && select(now));
}

export function isNewData(change: Change<ConfigMap>): boolean {
  return !isSame(change, ({ data, binaryData }) => [data, binaryData]);
}

/** An AgentRuntime or AgentCard. One that was stored before the schema required a target may have none. */
type Targeting = KubeObject & { readonly spec?: { readonly targetRef?: TargetRef } };

/** The old and the new target, as values of the `target` index. */
export function targetsOf(change: Change<Targeting>): readonly string[] {
  const refs = versionsOf(change).flatMap(({ spec }) => spec?.targetRef ?? []);
  return [...new Set(refs.map(targetIndex))];
}

/** Returns queries on the `target` index of a watch. They search the namespace of the changed object. */
export function targetQueries<T extends Targeting>(watch: Watch<T>) {
  const targeting = (reader: Reader, change: Change, targets: readonly string[]): readonly ObjectKey[] =>
    targets.flatMap((value) =>
      reader.list(watch, { namespace: namespaceOf(change), index: { name: 'target', value } }).map(keyOf),
    );
  /**
   * Returns the other objects with the same old or new target, because the change may alter which of them takes
   * precedence.
   */
  const siblings = (reader: Reader, change: Change<T>): readonly ObjectKey[] =>
    targeting(reader, change, targetsOf(change)).filter(
      ({ name }) => name !== (change.now ?? change.old)?.metadata.name,
    );
  return { targeting, siblings };
}

/** Reconciles every object when one of the mounted files changes. */
export function fileSources(
  files: Readonly<Record<string, Live<unknown>>>,
  every: (reader: Reader) => readonly ObjectKey[],
): readonly Source[] {
  return Object.entries(files).map(([name, file]) => ({
    name,
    start: (wake, reader) => file.subscribe(() => every(reader).forEach((key) => wake(key))),
  }));
}
