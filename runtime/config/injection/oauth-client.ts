/**
 * Determines which OAuth client the pods of a workload use. The injection webhook, the AgentRuntime controller and
 * client registration all use this file, because they must agree.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { spiffeId } from '../../api/names.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { realmKey } from '../providers.ts';
import type { PlatformConfig } from '../schema/platform.ts';

export interface ClientSubject {
  readonly namespace: string;
  /** The workload's name. */
  readonly name: string;
  /** Undefined or empty means the ServiceAccount `default`. */
  readonly serviceAccount: string | undefined;
}

/** The settings that decide the form of a client's ID. */
interface NamingSettings {
  readonly identity: Pick<PlatformConfig['identity'], 'clientAuth'>;
  readonly spiffe: Pick<PlatformConfig['spiffe'], 'trustDomain'>;
}

/**
 * Returns the identity with which the pods authenticate. It is also the client's ID, unless an existing client with
 * another ID was adopted.
 */
export function clientIdentity({ identity, spiffe }: NamingSettings, subject: ClientSubject): string {
  const { namespace, name, serviceAccount } = subject;
  if (identity.clientAuth === 'client-secret') return `${namespace}/${name}`;
  if (identity.clientAuth === 'spiffe') return spiffeId(spiffe.trustDomain, namespace, serviceAccount);
  return `system:serviceaccount:${namespace}:${serviceAccount || 'default'}`;
}

/**
 * Returns the value of `status.identity.clientFor`, a hash that changes whenever the pods need another client. `logsIn`
 * is false for a client that is only an audience, such as that of a tool without a sidecar.
 */
export function clientFor(config: PlatformConfig, subject: ClientSubject, logsIn: boolean): string {
  const proof = logsIn ? config.identity.clientAuth : 'none';
  return sha256Hex([realmKey(config.identity), proof, clientIdentity(config, subject)].join('\0')).slice(0, 16);
}

/**
 * Returns the ID of the client that these pods log in with, or undefined until the operator has registered it for the
 * current settings.
 */
export function registeredClientId(
  { status }: AgentRuntime,
  config: PlatformConfig,
  subject: ClientSubject,
): string | undefined {
  const { idpRegistered, clientId, clientFor: registeredFor } = status?.identity ?? {};
  return idpRegistered === true && registeredFor === clientFor(config, subject, true) ? clientId : undefined;
}
