/**
 * The rules for the claims of an inbound access token (RFC 7519, RFC 9068). `token.ts` checks some before the signature
 * and the rest after it. The first broken rule is reported.
 */

import type { Json, JsonObject } from '../../encoding/strict-json.ts';

export interface Expectations {
  /** Compared character by character (RFC 7519 section 4.1.1). */
  readonly issuer: string;
  /** The token's `aud` must contain at least one of these. */
  readonly audiences: readonly string[];
  /** How far the issuer's clock may be ahead of or behind ours. */
  readonly skewSeconds: number;
}

/** The rule that a token breaks. It is also used as a metric label. */
export type ClaimViolation = 'claims' | 'issuer' | 'expired' | 'not-yet-valid' | 'token-use' | 'bound' | 'audience';

interface ClaimContext extends Expectations {
  readonly claims: JsonObject;
  readonly nowSeconds: number;
}

type Rule = readonly [violation: ClaimViolation, isBroken: (context: ClaimContext) => boolean];

/** Checked before the signature, to avoid a key lookup for such tokens. */
const early: readonly Rule[] = [
  ['claims', ({ claims: { iss } }) => typeof iss !== 'string'],
  ['issuer', ({ claims: { iss }, issuer }) => iss !== issuer],
  // A token without `exp` would be valid forever. RFC 9068 section 2.2 requires the claim.
  ['claims', ({ claims: { exp } }) => typeof exp !== 'number'],
  ['expired', ({ claims: { exp }, nowSeconds, skewSeconds }) => Number(exp) <= nowSeconds - skewSeconds],
];

/** Checked after the signature, so only holders of a genuine token learn these reasons. */
const late: readonly Rule[] = [
  ['claims', ({ claims: { nbf, iat } }) => [nbf, iat].some((time) => time !== undefined && typeof time !== 'number')],
  [
    'not-yet-valid',
    ({ claims: { nbf, iat }, nowSeconds, skewSeconds }) =>
      [nbf, iat].some((time) => typeof time === 'number' && time > nowSeconds + skewSeconds),
  ],
  ['token-use', ({ claims }) => isForAnotherUse(claims)],
  // RFC 7800: a bound token needs a proof of possession, which we do not check.
  ['bound', ({ claims: { cnf } }) => cnf !== undefined],
  ['audience', ({ claims: { aud }, audiences }) => !audiencesOf(aud).some((each) => audiences.includes(each))],
];

/** Returns the first broken rule of those that are checked before the signature. */
export const earlyViolation = (context: ClaimContext): ClaimViolation | undefined => firstOf(early, context);

/** Returns the first broken rule of those that are checked after the signature. */
export const lateViolation = (context: ClaimContext): ClaimViolation | undefined => firstOf(late, context);

function firstOf(rules: readonly Rule[], context: ClaimContext): ClaimViolation | undefined {
  return rules.find(([, isBroken]) => isBroken(context))?.[0];
}

/**
 * Returns `aud` as a list (RFC 7519 section 4.1.3). The list is empty unless `aud` is a string or a list of strings.
 */
export function audiencesOf(aud: Json | undefined): readonly string[] {
  if (typeof aud === 'string') return [aud];
  if (!Array.isArray(aud)) return [];
  const texts = aud.filter((each) => typeof each === 'string');
  return texts.length === aud.length ? texts : [];
}

const hasAny = (claims: JsonObject, names: readonly string[]): boolean =>
  names.some((name) => Object.hasOwn(claims, name));

/** Claims with which providers name the client, the scopes or the purpose of an access token. */
const accessTokenClaims = ['azp', 'appid', 'client_id', 'cid', 'scope', 'scp', 'idtyp', 'typ', 'token_use'];

/**
 * Tests that recognise an ID, refresh or logout token. There are several, because providers mark such tokens
 * differently. `docs/reference/tokens.md` lists the ID tokens that cannot be told from an access token.
 */
const signsOfAnotherUse: readonly ((claims: JsonObject) => boolean)[] = [
  // Keycloak names the use in `typ`, and Amazon Cognito in `token_use`.
  ({ typ, token_use: use }) =>
    [typ, use].some((each) => typeof each === 'string' && /^(id|refresh|offline|logout)$/i.test(each)),
  // These claims belong to ID tokens (OpenID Connect Core 3.1.3.6 and 3.3.2.11) and to back-channel logout tokens.
  (claims) => hasAny(claims, ['at_hash', 'c_hash', 's_hash', 'events']),
  // Okta begins the `jti` of an ID token with `ID.`, and that of an access token with `AT.`.
  ({ jti }) => typeof jti === 'string' && jti.startsWith('ID.'),
  // Microsoft Entra ID names the client in every access token, so an Entra token without a client is an ID token.
  (claims) =>
    hasAny(claims, ['tid']) &&
    ['1.0', '2.0'].some((ver) => ver === claims['ver']) &&
    !hasAny(claims, accessTokenClaims),
  // Authentik's access token is its ID token with `azp` and `uid` added.
  (claims) =>
    claims['acr'] === 'goauthentik.io/providers/oauth2/default' && !hasAny(claims, ['uid', ...accessTokenClaims]),
  // A nonce is not enough by itself, because access tokens of Keycloak and Authentik can have one too.
  (claims) => hasAny(claims, ['nonce']) && !hasAny(claims, accessTokenClaims),
];

/** Accepting ID tokens would let any client of a user act as that user. */
function isForAnotherUse(claims: JsonObject): boolean {
  return signsOfAnotherUse.some((isShown) => isShown(claims));
}
