/**
 * Builds the client metadata for a dynamic registration, and extracts what the operator needs from the provider's
 * client information response (RFC 7591, section 3.2.1).
 */

import { isEqualJson, isObject, member } from '../../../encoding/json.ts';
import type { Json } from '../../../encoding/strict-json.ts';

const tokenExchange = 'urn:ietf:params:oauth:grant-type:token-exchange';

export function statedMetadata(identity: string) {
  return {
    client_name: identity,
    grant_types: ['client_credentials', tokenExchange],
    // The default would be `code`, which needs a redirect URI.
    response_types: [],
    redirect_uris: [],
    token_endpoint_auth_method: 'client_secret_basic',
  };
}

export interface IssuedClient {
  readonly id: string;
  /** Empty if the provider did not issue a secret. */
  readonly secret: string;
  /** `sinceMs` and `expiresMs` are in epoch milliseconds. `expiresMs` is 0 if the secret does not expire. */
  readonly sinceMs: number;
  readonly expiresMs: number;
  /** The client configuration endpoint and its token (RFC 7592). Empty if the provider has none. */
  readonly uri: string;
  readonly token: string;
  /**
   * The managed fields as the provider accepted them. A provider may replace any value, so drift is measured against
   * these.
   */
  readonly accepted: Readonly<Record<string, unknown>>;
}

export function textIn(answer: Json, name: string): string {
  const value = member(answer, name);
  return typeof value === 'string' ? value : '';
}

/**
 * Merges a response into what was known `before`. Any response may carry a new secret or token, which invalidates the
 * old one. Values that the response omits are kept (RFC 7592, section 3).
 */
export function issuedClient(answer: Json, nowMs: number, before?: IssuedClient): IssuedClient {
  const none = { id: textIn(answer, 'client_id'), secret: '', sinceMs: nowMs, expiresMs: 0, uri: '', token: '' };
  const old = before ?? { ...none, accepted: statedPart(answer) };
  const secret = textIn(answer, 'client_secret') || old.secret;
  const held = secret === old.secret ? old : none;
  const expires = member(answer, 'client_secret_expires_at');
  return {
    ...old,
    secret,
    sinceMs: held.sinceMs,
    expiresMs: typeof expires === 'number' ? Math.min(Math.max(expires * 1000, 0), latestMs) : held.expiresMs,
    uri: textIn(answer, 'registration_client_uri') || old.uri,
    token: textIn(answer, 'registration_access_token') || old.token,
  };
}

/** The latest time that a `Date` can hold. */
const latestMs = 8.64e15;

/**
 * Returns the managed fields of a response in comparable form: lists are sorted, and a missing field equals an empty
 * list.
 */
export function statedPart(answer: Json): IssuedClient['accepted'] {
  const entries = Object.keys(statedMetadata('')).map((name) => {
    const value = member(answer, name) ?? [];
    return [name, Array.isArray(value) ? value.map(String).sort() : value] as const;
  });
  return Object.fromEntries(entries);
}

export function driftOf(answer: Json, { accepted }: IssuedClient): readonly string[] {
  return Object.entries(statedPart(answer)).flatMap(([name, value]) =>
    isEqualJson(value, accepted[name]) ? [] : [name],
  );
}

/** The fields that the provider sets, and that an update must not contain. */
const providersOwn = [
  'registration_access_token',
  'registration_client_uri',
  'client_secret_expires_at',
  'client_id_issued_at',
];

/**
 * Returns the body of an update. An update replaces the whole client, so it repeats the fields that people have added
 * (RFC 7592, section 2.2).
 */
export function updateOf(answer: Json, identity: string): object {
  const fields = Object.entries(isObject(answer) ? answer : {}).filter(([name]) => !providersOwn.includes(name));
  return { ...Object.fromEntries(fields), ...statedMetadata(identity) };
}

/**
 * Whether the secret is in the last fifth of its lifetime. There is no request for a new secret, but providers may
 * issue one in the response to an update.
 */
export function isRenewalDue({ sinceMs, expiresMs }: IssuedClient, nowMs: number): boolean {
  return expiresMs > 0 && nowMs >= expiresMs - (expiresMs - sinceMs) / 5;
}

/**
 * Returns the requested grant types that the provider did not give. Returns none if its response lists no grant types
 * at all.
 */
export function withheldGrants({ accepted: { grant_types: granted } }: IssuedClient): readonly string[] {
  if (!Array.isArray(granted) || granted.length === 0) return [];
  return statedMetadata('').grant_types.filter((grant) => !granted.includes(grant));
}
