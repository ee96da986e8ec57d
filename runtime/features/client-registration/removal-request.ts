/**
 * Serves `rossoctl uninstall --oauth-clients`. The command creates a ConfigMap in the operator's namespace, and the
 * operator removes the unused clients and writes the results into that ConfigMap.
 */

import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { configMaps } from '../../api/names.ts';
import type { Clock, Log, Watch, Writer } from '../../engine/types.ts';
import type { Realms } from './realms.ts';

export interface RemovalRequestOptions {
  readonly realms: Realms;
  readonly writer: Writer;
  readonly clock: Clock;
  readonly log: Log;
}

const { name, result } = configMaps.clientRemoval;
/**
 * Older requests are ignored, so that one left behind by an interrupted command cannot delete the clients of a later
 * install.
 */
const validMs = 300_000;

export function removalRequestWatch(namespace: string): Watch<ConfigMap> & { readonly name: string } {
  return { id: 'client-removal-configmap', kind: kinds.configMap, namespace, name };
}

/** Returns a function to call with each version of the ConfigMap. It serves each request once. */
export function createRemovalRequests({ realms, writer, clock, log }: RemovalRequestOptions) {
  let served: string | undefined;

  async function answer({ metadata: { namespace = '', uid = '' } }: ConfigMap): Promise<void> {
    const removals = await Promise.all(realms.all().map((realm) => realm.removeUnused()));
    const data = { [result]: JSON.stringify(removals.flat()) };
    // With the uid, the write fails if the ConfigMap has been replaced by a later request.
    const metadata = { namespace, name, uid };
    const written = await writer.replace(kinds.configMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
    if (!('stored' in written)) throw new Error(written.message);
  }

  return (request: ConfigMap | undefined): void => {
    if (request === undefined || request.metadata.uid === served || request.data?.[result] !== undefined) return;
    served = request.metadata.uid;
    if (clock.now().getTime() - Date.parse(request.metadata.creationTimestamp ?? '') > validMs) {
      log.warn('a request to remove OAuth clients is too old, and is ignored', { name });
      return;
    }
    answer(request).catch((err: unknown) => log.warn('the removal of OAuth clients cannot be reported', { err }));
  };
}
