/** Verifies one access token: its form, its key, its signature, its claims (RFC 7515, 7519, 9068). */

import {
  type CompactVerifyGetKey,
  compactVerify,
  decodeProtectedHeader,
  errors,
  type ProtectedHeaderParameters,
} from 'jose';
import { bytesOfBase64Url } from '../../encoding/base64.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { Bearer } from '../decision.ts';
import { bearerOf } from '../facts/bearer.ts';
import { type ClaimViolation, type Expectations, earlyViolation, lateViolation } from './claims.ts';

/**
 * Why a token is refused. It is also used as a metric label. `key-unknown` means that the token matches none of the
 * issuer's keys that we have.
 */
export type TokenViolation = 'malformed' | 'algorithm' | 'type' | 'key-unknown' | 'signature' | ClaimViolation;

export type TokenResult =
  /** `untilMs` is the wall-clock time at which the token expires, including the allowed clock skew. */
  | { readonly kind: 'valid'; readonly untilMs: number; readonly bearer: Bearer }
  /** `bearer` is set if the signature is valid and a later check failed. */
  | { readonly kind: 'invalid'; readonly violation: TokenViolation; readonly bearer?: Bearer };

/**
 * Finds the key that a token names in the current key set. Throws jose's `JWKSNoMatchingKey` or
 * `JWKSMultipleMatchingKeys`.
 */
export type KeyFor = CompactVerifyGetKey;

/**
 * RFC 7518 section 3.1 without `none` and HS*, and EdDSA by both of its names (RFC 8037, RFC 9864). All are asymmetric, because
 * a shared secret would let every verifier forge tokens.
 */
const algorithms = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
];

/**
 * The accepted values of the `typ` header: those of RFC 9068 section 2.1, and the generic JWT types. If the header is
 * missing, only the claims decide.
 */
const types: readonly unknown[] = [undefined, 'jwt', 'at+jwt', 'application/at+jwt', 'application/jwt'];

const invalid = (violation: TokenViolation): TokenResult => ({ kind: 'invalid', violation });

/**
 * Requires canonical base64url, so that a token has only one spelling. It never throws, whatever the token contains.
 */
export async function verifyToken(
  token: string,
  keyFor: KeyFor,
  expectations: Expectations,
  now: Date,
): Promise<TokenResult> {
  if (!token.split('.').every((part) => bytesOfBase64Url(part) !== undefined)) return invalid('malformed');
  const header = headerOf(token);
  const claims = unverifiedClaims(token);
  if (header === undefined || claims === undefined) return invalid('malformed');
  const violation = headerViolation(header);
  if (violation !== undefined) return invalid(violation);
  const context = { ...expectations, claims, nowSeconds: now.getTime() / 1000 };
  const refused = earlyViolation(context) ?? (await signatureViolation(token, keyFor));
  if (refused !== undefined) return invalid(refused);
  const bearer = bearerOf(claims);
  const late = lateViolation(context);
  if (late !== undefined) return { kind: 'invalid', violation: late, bearer };
  return { kind: 'valid', untilMs: (Number(claims['exp']) + expectations.skewSeconds) * 1000, bearer };
}

function headerOf(token: string): ProtectedHeaderParameters | undefined {
  try {
    return decodeProtectedHeader(token);
  } catch {
    return undefined;
  }
}

function headerViolation({ alg, typ }: ProtectedHeaderParameters): TokenViolation | undefined {
  if (typeof alg !== 'string' || !algorithms.includes(alg)) return 'algorithm';
  return types.includes(typeof typ === 'string' ? typ.toLowerCase() : typ) ? undefined : 'type';
}

/** The maximum number of keys to try for one token, which limits the work that a forged token can cause. */
const maxTries = 4;

async function signatureViolation(token: string, keyFor: KeyFor): Promise<TokenViolation | undefined> {
  try {
    await compactVerify(token, keyFor, { algorithms });
    return undefined;
  } catch (error) {
    if (error instanceof errors.JWKSMultipleMatchingKeys)
      return (await isSignedByOneOf(token, error)) ? undefined : 'key-unknown';
    if (error instanceof errors.JWKSNoMatchingKey) return 'key-unknown';
    if (!(error instanceof errors.JWSSignatureVerificationFailed)) return 'malformed';
    // A token without a `kid` may be signed with a key that we have not fetched yet.
    return headerOf(token)?.kid === undefined ? 'key-unknown' : 'signature';
  }
}

/** Several keys fit if the token has no `kid`, or the issuer lists one `kid` twice. */
async function isSignedByOneOf(token: string, keys: errors.JWKSMultipleMatchingKeys): Promise<boolean> {
  let tries = 0;
  for await (const key of keys) {
    if ((await signatureViolation(token, () => key)) === undefined) return true;
    if (++tries === maxTries) break;
  }
  return false;
}
