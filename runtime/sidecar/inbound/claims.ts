/** Rules for a token's claims (RFC 7519, RFC 9068). The first broken rule wins. */

import type { Json, JsonObject } from '../../encoding/strict-json.ts';

export interface Expectations {
  /** Compared character by character (RFC 7519 section 4.1.1). */
  readonly issuer: string;
  /** The token must name one of them. */
  readonly audiences: readonly string[];
  /** How far the clock of the issuer may be from ours, either way. */
  readonly skewSeconds: number;
}

/** Also a metric label. */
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
  // A token without an end would be good forever (RFC 9068 section 2.2 demands it).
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

/** The first rule that unverified claims break. */
export const earlyViolation = (context: ClaimContext): ClaimViolation | undefined => firstOf(early, context);

/** The first rule that verified claims break. */
export const lateViolation = (context: ClaimContext): ClaimViolation | undefined => firstOf(late, context);

function firstOf(rules: readonly Rule[], context: ClaimContext): ClaimViolation | undefined {
  return rules.find(([, isBroken]) => isBroken(context))?.[0];
}

/** `aud` as a list (RFC 7519 section 4.1.3); empty for what is neither text nor a list of texts. */
export function audiencesOf(aud: Json | undefined): readonly string[] {
  if (typeof aud === 'string') return [aud];
  if (!Array.isArray(aud)) return [];
  const texts = aud.filter((each) => typeof each === 'string');
  return texts.length === aud.length ? texts : [];
}

const hasAny = (claims: JsonObject, names: readonly string[]): boolean =>
  names.some((name) => Object.hasOwn(claims, name));

/** What providers put into an access token to name its client, its scopes or its use. */
const ofAccess = ['azp', 'appid', 'client_id', 'cid', 'scope', 'scp', 'idtyp', 'typ', 'token_use'];

/** No claim marks an ID token with every provider. `docs/security.md` lists those that cannot be told from an access token. */
const signsOfAnotherUse: readonly ((claims: JsonObject) => boolean)[] = [
  // Keycloak names the use in `typ`, and Amazon Cognito in `token_use`.
  ({ typ, token_use: use }) =>
    [typ, use].some((each) => typeof each === 'string' && /^(id|refresh|offline|logout)$/i.test(each)),
  // OpenID Connect Core 3.1.3.6 and 3.3.2.11, and Back-Channel Logout.
  (claims) => hasAny(claims, ['at_hash', 'c_hash', 's_hash', 'events']),
  // Okta begins the `jti` of an access token with `AT.`.
  ({ jti }) => typeof jti === 'string' && jti.startsWith('ID.'),
  // Microsoft Entra ID names the client in an access token.
  (claims) =>
    hasAny(claims, ['tid']) && ['1.0', '2.0'].some((ver) => ver === claims['ver']) && !hasAny(claims, ofAccess),
  // Authentik's access token is its ID token with `azp` and `uid` added.
  (claims) => claims['acr'] === 'goauthentik.io/providers/oauth2/default' && !hasAny(claims, ['uid', ...ofAccess]),
  // A nonce alone is no sign: access tokens of Keycloak and Authentik have carried one.
  (claims) => hasAny(claims, ['nonce']) && !hasAny(claims, ofAccess),
];

/** Accepting ID tokens would let any client of a user act as that user. */
function isForAnotherUse(claims: JsonObject): boolean {
  return signsOfAnotherUse.some((isShown) => isShown(claims));
}
