/**
 * Logs a hint if the cluster is OpenShift. OpenShift is recognised by the annotation with a range of user IDs on the
 * operator's namespace.
 */

import { idRangesOf } from '../../config/injection/id-ranges.ts';
import type { Cache } from '../../engine/cache/cache.ts';
import type { KubeObject, Log } from '../../engine/types.ts';
import { namespaces } from '../../workload/watches.ts';

export function reportOpenShift(cache: Cache, namespace: string, log: Log): void {
  const hasRange = (object: KubeObject | undefined) => idRangesOf(object?.metadata.annotations) !== undefined;
  cache.subscribe(namespaces, ({ old, now }) => {
    if (now?.metadata.name !== namespace || !hasRange(now) || hasRange(old)) return;
    log.info('the cluster is OpenShift', {
      sidecars: 'run as a user of their namespace’s range',
      proxyInit:
        'is admitted only in the namespaces in the platform’s proxyInitScc.namespaces; mode proxy-sidecar does not need it',
    });
  });
}
