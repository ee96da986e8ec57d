/** Fetches the list of sidecars from the operator's leader, through the API server's pod proxy. */

import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { install, operatorPodLabels } from '../../api/names.ts';
import { type SidecarsPage, sidecarsPath } from '../../api/sidecars-page.ts';
import { member } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { liveReader } from '../../engine/client/client.ts';
import { objectPath } from '../../engine/client/paths.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import type { LiveReader } from '../../engine/types.ts';
import { isRunning } from '../../workload/pods.ts';
import { selectorText } from '../../workload/selector.ts';
import type { Api } from '../cluster/connection.ts';

/** `unavailable` may be temporary, as during a failover. `forbidden` names the permissions that the user lacks. */
export type PageResult =
  | { readonly page: SidecarsPage }
  | { readonly unavailable: string }
  | { readonly forbidden: string };

export async function readSidecarsPage(api: Api, operatorNamespace: string, namespace?: string): Promise<PageResult> {
  try {
    const leader = await findLeader(liveReader(api.client), operatorNamespace);
    return 'unavailable' in leader ? leader : await fetchPage(api, leader, namespace);
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    return {
      forbidden: `you may not ask the operator: you need get on leases and pods/proxy, and list on pods, in namespace ${operatorNamespace}`,
    };
  }
}

/** Without leader election there is no Lease, and the only replica is the leader. */
async function findLeader(reader: LiveReader, namespace: string): Promise<Pod | { readonly unavailable: string }> {
  const [lease, all] = await Promise.all([
    reader.get(kinds.lease, { namespace, name: install.lease }),
    reader.list(kinds.pod, { namespace, labels: selectorText({ matchLabels: operatorPodLabels }) }),
  ]);
  const pods = all.filter(isRunning);
  if (pods.length === 0) {
    return {
      unavailable: `namespace ${namespace} has no pod of the operator; if it is elsewhere, give --operator-namespace`,
    };
  }
  const [name] = lease?.spec?.holderIdentity?.split('_') ?? [];
  const leader = pods.find(({ metadata }) => metadata.name === name) ?? (pods.length === 1 ? pods[0] : undefined);
  return leader ?? { unavailable: `no pod of the operator holds the Lease ${namespace}/${install.lease}` };
}

async function fetchPage({ transport }: Api, { metadata, spec }: Pod, namespace?: string): Promise<PageResult> {
  const { name = '' } = metadata;
  const port = spec.containers
    .flatMap(({ ports = [] }) => ports)
    .find((each) => each.name === 'metrics')?.containerPort;
  const path = `${objectPath(kinds.pod, { namespace: metadata.namespace, name })}:${port}/proxy${sidecarsPath}`;
  try {
    const page = await transport.request({ method: 'GET', path, query: { namespace }, retries: 0, deadlineMs: 10_000 });
    if (Array.isArray(member(page, 'runtimes'))) return { page: page as SidecarsPage };
    return { unavailable: `the operator's pod ${name} does not hold the Lease, or has not read the cluster yet` };
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) {
      return { unavailable: `the operator's pod ${name} is gone, or is of a release that does not report sidecars` };
    }
    if (!(error instanceof ApiUnreachable || (error instanceof ApiError && error.status !== 403))) throw error;
    return {
      unavailable: `the API server gets no answer from port ${port} of the operator's pod ${name}: ${plainText(error.message, 300)}`,
    };
  }
}
