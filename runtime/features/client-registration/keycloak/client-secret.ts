/**
 * Replaces or regenerates the secret of a Keycloak client, and reads the expiry date that the realm's rotation policy
 * gives it.
 */

import { member } from '../../../encoding/json.ts';
import type { AdminRequest } from '../../../oauth/admin-session.ts';
import type { ClientProvider, EnsuredClient, Expiry, OwnClient } from '../provider.ts';
import { attributeOf, attributes, type KeycloakClient, update } from './representation.ts';

export interface ClientSecretOptions {
  readonly request: AdminRequest;
  readonly now: () => Date;
  readonly readOwn: (client: OwnClient) => Promise<KeycloakClient | undefined>;
}

/**
 * Returns the attributes that record when the secret was set. `served` is the last rotation request that was carried
 * out.
 */
export function secretAttributes(now: Date, served: string): Readonly<Record<string, string>> {
  return { [attributes.secretSince]: now.toISOString(), [attributes.secretRequest]: served };
}

export function expiryOf(live: KeycloakClient): Expiry | undefined {
  const msOf = (name: 'secretCreated' | 'secretExpires') => Number(attributeOf(live, name)) * 1000;
  const expiresMs = new Date(msOf('secretExpires')).getTime();
  // Keycloak does not record a creation time for a secret that the operator chose.
  const issuedMs = msOf('secretCreated') || Date.parse(attributeOf(live, 'secretSince') ?? '') || 0;
  return expiresMs > 0 ? { expiresMs, issuedMs: Math.min(issuedMs, expiresMs) } : undefined;
}

export function createSecretChanges(
  options: ClientSecretOptions,
): Required<Pick<ClientProvider, 'replaceSecret' | 'regenerateSecret'>> {
  const { request, now, readOwn } = options;

  /** Reads the client again, and throws if an administrator has meanwhile disabled it or regenerated its secret. */
  async function readUnchanged(client: EnsuredClient): Promise<KeycloakClient> {
    const live = await readOwn(client);
    if (live === undefined) throw new Error(`client ${client.clientId} is gone`);
    if (live.enabled === false || live.secret !== client.secret?.value)
      throw new Error(`client ${client.clientId} has changed`);
    return live;
  }

  return {
    replaceSecret: async (client, secret, served) => {
      const live = await readUnchanged(client);
      const body = update(live, { secret, attributes: secretAttributes(now(), served) });
      await request('rotate', 'PUT', `/clients/${live.id}`, body);
    },
    regenerateSecret: async (client, keepsOld) => {
      const path = `/clients/${(await readUnchanged(client)).id}/client-secret`;
      const secret = member(await request('rotate', 'POST', path), 'value');
      // Keycloak keeps the previous secret valid for a while, even if that secret had already expired.
      if (!keepsOld) await request('rotate', 'DELETE', `${path}/rotated`);
      if (typeof secret !== 'string') throw new Error(`Keycloak did not return the new secret of ${client.clientId}`);
      return secret;
    },
  };
}
