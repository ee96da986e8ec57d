/**
 * Builds the URLs and bodies, and interprets the responses, for a pod that registers its own client through Keycloak's
 * admin API. `register-client.ts` sends the requests.
 */

import { isObject } from '../encoding/json.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import type { ProviderError } from './admin-session.ts';

/** A value, or a sentence for the administrator that says why there is none and what to do. */
export type KeycloakResult<T> = { readonly value: T } | { readonly problem: string };

const tokenPath = /^(https?:\/\/.+)\/realms\/([^/]+)\/protocol\/openid-connect\/token$/;

/** Derives the realm's clients URL from a Keycloak token URL. */
export function clientsUrl(tokenUrl: string): KeycloakResult<string> {
  const [, server, realm] = tokenPath.exec(tokenUrl) ?? [];
  if (server === undefined || realm === undefined) {
    return {
      problem: `TOKEN_URL is ${tokenUrl}, which is not the token URL of a Keycloak realm: leave tokenExchange.tokenUrl empty and set identity.url and identity.realm`,
    };
  }
  return { value: `${server}/admin/realms/${realm}/clients` };
}

/** The fields of a confidential client that gets tokens for itself and cannot be used for a user's login. */
export const serviceClientFields = {
  protocol: 'openid-connect',
  enabled: true,
  publicClient: false,
  serviceAccountsEnabled: true,
  standardFlowEnabled: false,
  implicitFlowEnabled: false,
  directAccessGrantsEnabled: false,
} as const;

/**
 * Returns an agent's client, which has a secret, gets tokens for itself, and may exchange its callers' tokens (RFC
 * 8693).
 */
export function clientRepresentation(clientId: string): JsonObject {
  return {
    clientId,
    name: clientId,
    description: 'An agent, registered by its pod',
    ...serviceClientFields,
    // Keycloak's default puts all of a user's roles into each token, and their clients into its audience.
    fullScopeAllowed: false,
    attributes: { 'standard.token.exchange.enabled': 'true' },
  };
}

/** The largest response is that of `/admin/serverinfo`, at about 300 kB. */
export const maxAdminBytes = 2_097_152;

const role = 'give the service account of its client the role manage-clients of the realm’s client realm-management';

const refusals: Readonly<Record<number, string>> = {
  401: `Keycloak does not take the token of the admin credentials: ${role}`,
  403: `the admin credentials may not manage clients: ${role}`,
  404: 'Keycloak has no such realm: check identity.url and identity.realm',
};

/** Explains a failed request to the administrator. */
export function problemOf({ operation, status = 0, message, response }: ProviderError): string {
  if (response === '') return `Keycloak ${message}`;
  if (operation !== 'login') {
    const known = refusals[status];
    return known === undefined ? `Keycloak answers with status ${response}` : `${known}; it answered ${response}`;
  }
  if (status === 429 || status >= 500) return `the identity provider answers with status ${status}`;
  return `Keycloak does not take the admin credentials: the Secret that identity.adminCredentialsSecret names must hold a client of this realm that has a service account; it answered ${response}`;
}

/**
 * Returns Keycloak's internal ID of the client with exactly this client ID. It is used in URL paths, so its format is
 * validated.
 */
export function internalId(list: Json, clientId: string): string | undefined {
  const found = Array.isArray(list)
    ? (list as readonly Json[]).find((it) => isObject(it) && it['clientId'] === clientId)
    : undefined;
  const id = isObject(found) ? found['id'] : undefined;
  return typeof id === 'string' && /^[\w-]{1,64}$/.test(id) ? id : undefined;
}

export function secretIn(value: Json): KeycloakResult<string> {
  const secret = isObject(value) ? value['value'] : undefined;
  // The secret must be printable, because it is written to a file as a single line.
  if (typeof secret === 'string' && /^[\x21-\x7e]{1,4096}$/.test(secret)) return { value: secret };
  return { problem: 'Keycloak gives no secret for the client: it must be confidential, with a client secret' };
}

/** Derives the URL of `/admin/serverinfo` from the URL of a realm's clients. */
export function serverInfoUrl(clients: string): string {
  return clients.replace(/realms\/[^/]+\/clients$/, 'serverinfo');
}

/**
 * Returns the reason why the server cannot exchange tokens, or undefined if it can or does not say. Recent releases
 * hide their version from a realm's accounts, but still list their features.
 */
export function exchangeProblemIn(info: Json): string | undefined {
  const { systemInfo, features } = isObject(info) ? info : {};
  const version = isObject(systemInfo) ? systemInfo['version'] : undefined;
  const [release, major, minor] = /^(\d{1,4})\.(\d{1,4})/.exec(typeof version === 'string' ? version : '') ?? [];
  if (Number(major) < 26 || (Number(major) === 26 && Number(minor) < 2)) {
    return `Keycloak ${release} has no standard token exchange: upgrade it to 26.2 or later`;
  }
  const isOff = (it: Json) => isObject(it) && it['name'] === 'TOKEN_EXCHANGE_STANDARD_V2' && it['enabled'] === false;
  return Array.isArray(features) && (features as readonly Json[]).some(isOff)
    ? 'Keycloak runs without standard token exchange: turn on its feature token-exchange-standard'
    : undefined;
}
