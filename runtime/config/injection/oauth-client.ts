/** Which OAuth client the pods of a workload use. The webhook and both controllers must agree on it. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { spiffeId } from '../../api/names.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { realmKey } from '../schema/oauth-clients.ts';
import type { PlatformConfig } from '../schema/platform.ts';

export interface ClientSubject {
  readonly namespace: string;
  /** The workload's name. */
  readonly name: string;
  /** Undefined or empty: Kubernetes' default account. */
  readonly serviceAccount: string | undefined;
}

/** The settings that decide the form of a client's ID. */
interface NamingSettings {
  readonly identity: Pick<PlatformConfig['identity'], 'clientAuth'>;
  readonly spiffe: Pick<PlatformConfig['spiffe'], 'trustDomain'>;
}

/** What the pods prove to be. It is also the client's ID, unless an existing client with another ID was adopted. */
export function clientIdentity({ identity, spiffe }: NamingSettings, subject: ClientSubject): string {
  const { namespace, name, serviceAccount } = subject;
  if (identity.clientAuth === 'client-secret') return `${namespace}/${name}`;
  if (identity.clientAuth === 'spiffe') return spiffeId(spiffe.trustDomain, namespace, serviceAccount);
  return `system:serviceaccount:${namespace}:${serviceAccount || 'default'}`;
}

/**
 * The value of `status.identity.clientFor`: it changes when pods need another client. Without `logsIn` the client is only an
 * audience, as that of a tool without a sidecar.
 */
export function clientFor(config: PlatformConfig, subject: ClientSubject, logsIn: boolean): string {
  const proof = logsIn ? config.identity.clientAuth : 'none';
  return sha256Hex([realmKey(config.identity), proof, clientIdentity(config, subject)].join('\0')).slice(0, 16);
}

/** The ID of the client with which these pods log in, once the operator has registered it. */
export function registeredClientId(
  { status }: AgentRuntime,
  config: PlatformConfig,
  subject: ClientSubject,
): string | undefined {
  const { idpRegistered, clientId, clientFor: registeredFor } = status?.identity ?? {};
  return idpRegistered === true && registeredFor === clientFor(config, subject, true) ? clientId : undefined;
}
