/** The fleet's routes in an operator bed: the Service leads to operator processes, and people have the Roles of the manual. */

import assert from 'node:assert/strict';
import { fleet } from '../../runtime/api/fleet-access.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, operatorPodLabels } from '../../runtime/api/names.ts';
import type { Api } from '../../runtime/cli/cluster/connection.ts';
import { type FleetClient, openFleet } from '../../runtime/cli/fleet/client.ts';
import { markReady } from '../operator-cluster/objects.ts';
import { eventually } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { ownAddress } from '../support/own-address.ts';
import { untilSucceeds } from '../support/until.ts';

/**
 * Leads the Service to the process, and waits until the API server's proxy reaches it. The proxy wants a pod behind each address and
 * refuses loopback; the controllers make no endpoints for a pod without a node.
 */
export async function exposeFleet(
  api: Api,
  { name, webhookPort, healthPort }: Pick<OperatorProcess, 'name' | 'webhookPort' | 'healthPort'>,
  namespace: string = install.namespace,
): Promise<FleetClient> {
  const metadata = { namespace, name, labels: operatorPodLabels };
  const containers = [{ name: 'operator', image: 'none', ports: [{ name: 'health', containerPort: healthPort }] }];
  const pod = await untilSucceeds(() =>
    api.client.create(kinds.pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } }),
  );
  await markReady(api.client, pod, { podIP: ownAddress(), podIPs: [{ ip: ownAddress() }] });
  const service = { namespace, name: fleet.service };
  await api.client.mergePatch({ kind: kinds.service, ...service }, { spec: { selector: null } });
  const addresses = [{ ip: ownAddress(), targetRef: { kind: 'Pod', namespace, name } }];
  const subsets = [{ addresses, ports: [{ name: 'https', port: webhookPort }] }];
  const client = await openFleet(api, { operatorNamespace: namespace });
  await eventually(async () => {
    // Again each time: the controller may not have seen yet that the selector is gone.
    await applyAll(api.client, [{ apiVersion: 'v1', kind: 'Endpoints', metadata: service, subsets }]);
    assert.equal((await client.get(`${fleet.api}namespaces`)).status, 200);
  });
  return client;
}

/** The value of a route, once it has status 200. */
export function viewOf<T>(client: FleetClient, route: string): Promise<T> {
  return untilSucceeds(async () => {
    const answer = await client.json<T>(route);
    if ('error' in answer) throw new Error(answer.message);
    return answer.value;
  });
}
