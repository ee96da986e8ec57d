/**
 * Looks up the addresses at which the operator's leader may be listening. A sidecar tries each replica directly before
 * it tries the Service.
 */

import { isIP } from 'node:net';
import { replicasHost, replicasService } from '../../api/replicas-service.ts';
import type { FindAddresses, FindPorts } from '../outbound/find.ts';

export interface OperatorAddress {
  readonly address: string;
  readonly port: number;
}

export interface OperatorAddresses {
  /** The address of each replica, starting with a random one. Empty if the install has no headless Service. */
  readonly replicas: readonly OperatorAddress[];
  /** The addresses that `OPERATOR_ADDRESS` resolves to. Behind them, kube-proxy chooses a replica. */
  readonly service: readonly OperatorAddress[];
}

export interface Finders {
  readonly find: FindAddresses;
  /** Looks up SRV records. Without it, the replicas are expected to listen on the Service's port. */
  readonly findPorts?: FindPorts | undefined;
}

/** Throws if neither the Service nor the headless Service resolves. */
export async function findOperator(host: string, port: number, finders: Finders): Promise<OperatorAddresses> {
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

/**
 * A headless Service does not map ports, so the replicas' own port (the setting `streamPort`) is read from its SRV
 * records.
 */
async function replicasOf(
  host: string,
  defaultPort: number,
  { find, findPorts }: Finders,
): Promise<readonly OperatorAddress[]> {
  const name = replicasHost(host);
  if (name === undefined) return [];
  const addresses = await find(name);
  const ports = (await findPorts?.(name, replicasService.portName).catch(() => undefined)) ?? [defaultPort];
  return ports.flatMap((port) => addresses.map((address) => ({ address, port })));
}
