/** Removes the operator's Istio labels from Namespaces during an uninstall. */

import { kinds } from '../../api/kinds.ts';
import { fieldManagers } from '../../api/names.ts';
import type { Client } from '../../engine/client/client.ts';
import type { ObjectMeta } from '../../engine/types.ts';
import { isEnrolled, release } from '../../features/istio-mesh/decide.ts';

/** Returns the Namespaces whose Istio labels the operator owns. If `names` is given, only those are considered. */
export async function findMeshNamespaces(client: Client, names?: readonly string[]): Promise<readonly ObjectMeta[]> {
  const { items } = await client.list(kinds.namespace);
  return items
    .map(({ metadata }) => metadata)
    .filter((it) => isEnrolled(it) && (names?.includes(it.name ?? '') ?? true));
}

export async function releaseMeshNamespace(client: Client, namespace: ObjectMeta): Promise<void> {
  const { apply = [] } = release(namespace);
  for (const fragment of apply) await client.apply(fragment, { fieldManager: fieldManagers.istioMesh });
}

export function meshLabelsText({ name }: ObjectMeta): string {
  return `Istio labels of Namespace ${name}`;
}
