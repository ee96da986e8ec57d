/** Decides whether to add or remove the labels that put a Namespace in Istio's ambient mesh. */

import { ambientLabels, meshExclusion } from '../../api/istio.ts';
import { kinds } from '../../api/kinds.ts';
import { fieldManagers } from '../../api/names.ts';
import { isEqualJson } from '../../encoding/json.ts';
import type { Fragment, ManagedFields, MergePatch, ObjectMeta, Plan } from '../../engine/types.ts';

const ourEntry = { manager: fieldManagers.istioMesh, operation: 'Apply' } as const;

/** If `isInherited` is true for the Namespace, the caller must pass its complete `managedFields`. */
export function decide(namespace: ObjectMeta, hasAgents: boolean): Plan {
  if (!hasAgents || meshExclusion(namespace) !== undefined) return release(namespace);
  if (isInherited(namespace)) return { patch: [takeOver(namespace)] };
  return { apply: [fragment(namespace, { labels: ambientLabels })] };
}

/** Gives up the labels. A server-side apply without them removes each label that no other field manager owns. */
export function release(namespace: ObjectMeta): Plan {
  return isEnrolled(namespace) ? { apply: [fragment(namespace, {})] } : {};
}

/** Whether the operator owns one of the labels, alone or with others. */
export function isEnrolled({ managedFields = [] }: ObjectMeta): boolean {
  return managedFields.some(
    ({ manager, operation }) => manager === ourEntry.manager && operation === ourEntry.operation,
  );
}

/** Whether the labels were set by the Go implementation of the operator, and have not been taken over yet. */
export function isInherited(namespace: ObjectMeta): boolean {
  return !isEnrolled(namespace) && namespace.managedFields?.some(isGoOperator) === true;
}

/**
 * Many operators written in Go use the field manager name `manager`, so the entry must also own both labels and nothing
 * else.
 */
function isGoOperator({ manager, operation, fieldsV1 }: ManagedFields): boolean {
  const both = Object.fromEntries(Object.keys(ambientLabels).map((key) => [`f:${key}`, {}]));
  return (
    manager === 'manager' && operation === 'Update' && isEqualJson(fieldsV1, { 'f:metadata': { 'f:labels': both } })
  );
}

/**
 * Takes ownership of the labels by renaming their field manager, so that they stay on the Namespace throughout.
 * Applying the same values would only share the ownership.
 */
function takeOver({ name = '', uid, resourceVersion, managedFields = [] }: ObjectMeta): MergePatch {
  const renamed = managedFields.map((entry) => (isGoOperator(entry) ? { ...entry, ...ourEntry } : entry));
  return {
    target: { kind: kinds.namespace, name, uid },
    body: { metadata: { resourceVersion, managedFields: renamed } },
  };
}

/**
 * The apply is forced, so `resourceVersion` is included to keep it from overwriting an opt-out that the cache has not
 * seen yet.
 */
function fragment({ name, uid, resourceVersion }: ObjectMeta, fields: ObjectMeta): Fragment {
  const { apiVersion, kind } = kinds.namespace;
  return { kind: kinds.namespace, body: { apiVersion, kind, metadata: { name, uid, resourceVersion, ...fields } } };
}
