/**
 * Finds the workloads that are still in quarantine after an uninstall, so that `rossoctl uninstall` can warn about
 * them.
 */

import { annotations, labels } from '../../api/names.ts';
import { ApiError } from '../../engine/errors.ts';
import type { LiveReader } from '../../engine/types.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { stopCommand } from '../../workload/stop-command.ts';

/**
 * Returns one message for each such workload, ending in a command that stops it. Without `namespaces`, it searches all
 * namespaces.
 */
export async function quarantineWarnings(live: LiveReader, namespaces?: readonly string[]): Promise<readonly string[]> {
  const found = workloadRows.map(async ({ kind, watch }) => {
    const all = await live.list(watch.kind, { labels: labels.type }).catch(noneIfForbidden);
    return all.flatMap(({ metadata: { namespace = '', name = '', annotations: own = {} } }) => {
      if (own[annotations.quarantine] === undefined || namespaces?.includes(namespace) === false) return [];
      return `${kind} ${namespace}/${name} is in quarantine and keeps its closed pods, but without the platform a new pod can start open. To stop it: ${stopCommand(namespace, { kind, name })}`;
    });
  });
  return (await Promise.all(found)).flat();
}

function noneIfForbidden(error: unknown): readonly never[] {
  if (error instanceof ApiError && error.status === 403) return [];
  throw error;
}
