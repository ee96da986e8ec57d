/** Parses the `Authorization` header of a request, and reads the claims of a token without verifying it. */

import { bytesOfBase64Url } from '../encoding/base64.ts';
import { isObject } from '../encoding/json.ts';
import { type JsonObject, parseStrictJson } from '../encoding/strict-json.ts';

export type Authorization =
  | { readonly kind: 'none' }
  /** The header uses a scheme other than Bearer. `scheme` is in lower case. */
  | { readonly kind: 'other'; readonly scheme: string }
  | { readonly kind: 'bearer'; readonly token: string }
  /** The request violates RFC 6750: it has several headers, no token, or invalid characters. */
  | { readonly kind: 'malformed'; readonly why: 'several' | 'no-token' | 'characters' }
  | { readonly kind: 'too-large' };

/** Longer header values are not parsed. */
export const maxTokenLength = 16_384;

/** RFC 6750 section 2.1, `b64token`. */
const token68 = /^[A-Za-z0-9._~+/-]+=*$/;

/** `values` are all values of the header. The scheme is case-insensitive (RFC 9110 section 11.1). */
export function authorizationOf(values: readonly string[]): Authorization {
  const [value, ...others] = values;
  if (value === undefined) return { kind: 'none' };
  if (others.length > 0) return { kind: 'malformed', why: 'several' };
  if (value.length > maxTokenLength) return { kind: 'too-large' };
  const [scheme = '', ...rest] = value.trim().split(/[ \t]+/);
  if (scheme === '') return { kind: 'none' };
  if (scheme.toLowerCase() !== 'bearer') return { kind: 'other', scheme: scheme.toLowerCase() };
  const [token] = rest;
  if (token === undefined) return { kind: 'malformed', why: 'no-token' };
  if (rest.length > 1 || !token68.test(token)) return { kind: 'malformed', why: 'characters' };
  return { kind: 'bearer', token };
}

const claimLimits = { bytes: maxTokenLength, depth: 32 };

/** Returns the claims of a compact JWS without verifying its signature. Returns undefined for any other token. */
export function unverifiedClaims(token: string): JsonObject | undefined {
  const parts = token.split('.');
  if (parts.length !== 3) return undefined;
  const bytes = bytesOfBase64Url(parts[1] ?? '');
  if (bytes === undefined) return undefined;
  const parsed = parseStrictJson(bytes, claimLimits);
  return 'value' in parsed && isObject(parsed.value) ? parsed.value : undefined;
}
