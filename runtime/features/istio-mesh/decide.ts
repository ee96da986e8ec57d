/** Plans Istio's ambient labels of one Namespace. */

import { ambientLabels, meshExclusion } from '../../api/istio.ts';
import { kinds } from '../../api/kinds.ts';
import { fieldManagers } from '../../api/names.ts';
import { isEqualJson } from '../../encoding/json.ts';
import type { Fragment, ManagedFields, MergePatch, ObjectMeta, Plan } from '../../engine/types.ts';

const ourEntry = { manager: fieldManagers.istioMesh, operation: 'Apply' } as const;

/** Where `isInherited`, the Namespace must have all of its `managedFields`. */
export function decide(namespace: ObjectMeta, hasAgents: boolean): Plan {
  if (!hasAgents || meshExclusion(namespace) !== undefined) return release(namespace);
  if (isInherited(namespace)) return { patch: [takeOver(namespace)] };
  return { apply: [fragment(namespace, { labels: ambientLabels })] };
}

/** An apply without the labels removes those that nobody else owns. */
export function release(namespace: ObjectMeta): Plan {
  return isEnrolled(namespace) ? { apply: [fragment(namespace, {})] } : {};
}

/** Whether the operator owns one of the labels, alone or with others. */
export function isEnrolled({ managedFields = [] }: ObjectMeta): boolean {
  return managedFields.some(
    ({ manager, operation }) => manager === ourEntry.manager && operation === ourEntry.operation,
  );
}

/** Whether the labels are the Go operator's. */
export function isInherited(namespace: ObjectMeta): boolean {
  return !isEnrolled(namespace) && namespace.managedFields?.some(isGoOperator) === true;
}

/** Many operators written in Go are called `manager`, so it must also own both labels and nothing else. */
function isGoOperator({ manager, operation, fieldsV1 }: ManagedFields): boolean {
  const both = Object.fromEntries(Object.keys(ambientLabels).map((key) => [`f:${key}`, {}]));
  return (
    manager === 'manager' && operation === 'Update' && isEqualJson(fieldsV1, { 'f:metadata': { 'f:labels': both } })
  );
}

/** Renames the owner, so that the labels never leave the Namespace. An apply of equal values would only share them. */
function takeOver({ name = '', uid, resourceVersion, managedFields = [] }: ObjectMeta): MergePatch {
  const renamed = managedFields.map((entry) => (isGoOperator(entry) ? { ...entry, ...ourEntry } : entry));
  return {
    target: { kind: kinds.namespace, name, uid },
    body: { metadata: { resourceVersion, managedFields: renamed } },
  };
}

/** The apply is forced. `resourceVersion` keeps it from overwriting an opt-out that the cache has not seen. */
function fragment({ name, uid, resourceVersion }: ObjectMeta, fields: ObjectMeta): Fragment {
  const { apiVersion, kind } = kinds.namespace;
  return { kind: kinds.namespace, body: { apiVersion, kind, metadata: { name, uid, resourceVersion, ...fields } } };
}
