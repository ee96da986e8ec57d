/** The addresses at which a sidecar looks for the holder of the Lease, in the order in which it tries them. */

import { isIP } from 'node:net';
import { replicasHost, replicasService } from '../../api/replicas-service.ts';
import type { FindAddresses, FindPorts } from '../outbound/find.ts';

export interface Place {
  readonly address: string;
  readonly port: number;
}

export interface Places {
  /** Each replica's own address, beginning with a random one. None if the platform has no headless Service. */
  readonly replicas: readonly Place[];
  /** Those of `OPERATOR_ADDRESS`, where kube-proxy chooses the replica. */
  readonly service: readonly Place[];
}

export interface Finders {
  readonly find: FindAddresses;
  /** Without it the replicas are expected on the Service's port. */
  readonly findPorts?: FindPorts | undefined;
}

/** Throws if neither name has an address. */
export async function placesOf(host: string, port: number, finders: Finders): Promise<Places> {
  if (isIP(host) !== 0) return { replicas: [], service: [{ address: host, port }] };
  const [replicas, found] = await Promise.all([
    replicasOf(host, port, finders).catch(() => []),
    finders.find(host).catch((error: unknown) => ({ error })),
  ]);
  if ('error' in found && replicas.length === 0) throw found.error;
  const addresses = 'error' in found ? [] : found;
  const others = replicas.filter((replica) => replica.port !== port || !addresses.includes(replica.address));
  const first = Math.floor(Math.random() * others.length);
  return {
    replicas: [...others.slice(first), ...others.slice(0, first)],
    service: addresses.map((address) => ({ address, port })),
  };
}

/** A headless Service maps no ports, so the pods' own port, the setting `streamPort`, is read from its SRV records. */
async function replicasOf(host: string, usual: number, { find, findPorts }: Finders): Promise<readonly Place[]> {
  const name = replicasHost(host);
  if (name === undefined) return [];
  const addresses = await find(name);
  const ports = (await findPorts?.(name, replicasService.portName).catch(() => undefined)) ?? [usual];
  return ports.flatMap((port) => addresses.map((address) => ({ address, port })));
}
