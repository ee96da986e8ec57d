/**
 * Parses the SPIRE agent's `JWTSVIDResponse`, and checks the token's subject, audiences and expiry. The signature is
 * not checked here, because the recipient of the token verifies it.
 */

import { bytesOfBase64Url } from '../../encoding/base64.ts';
import { isObject } from '../../encoding/json.ts';
import { type JsonObject, parseStrictJson } from '../../encoding/strict-json.ts';
import { decodeResponse } from './messages.ts';

export interface JwtSvid {
  /** The compact JWS. It is a bearer credential. */
  readonly token: string;
  readonly spiffeId: string;
  /** The expiry in epoch milliseconds. */
  readonly expires: number;
  /** The time of issue in epoch milliseconds, if the token has an `iat` claim. */
  readonly issued?: number;
}

export interface JwtAsked {
  /** The token must have all of these audiences. There is at least one. */
  readonly audiences: readonly string[];
  /** The subject that the token must have. */
  readonly spiffeId: string;
  /** The current time in epoch milliseconds. */
  readonly now: number;
}

const limits = { bytes: 64 * 1024, depth: 16 };

/** Returns the first token in the response, or an error message that never quotes the token. Never throws. */
export function readJwtSvid(bytes: Uint8Array, asked: JwtAsked): JwtSvid | string {
  const message = decodeResponse('JWTSVIDResponse', bytes)?.svids[0];
  if (message === undefined) return 'the response contains no JWT-SVID';
  const { svid: token, spiffeId } = message;
  const claims = claimsOf(token);
  if (claims === undefined) return 'the JWT-SVID cannot be read';
  if (spiffeId !== asked.spiffeId || claims['sub'] !== spiffeId) return `the JWT-SVID is not for ${asked.spiffeId}`;
  // RFC 7519 section 4.1.3: one string or a list.
  const audiences = [claims['aud']].flat();
  if (!asked.audiences.every((audience) => audiences.includes(audience)))
    return 'the JWT-SVID lacks one of the requested audiences';
  const expires = Number(claims['exp']) * 1000;
  if (typeof claims['exp'] !== 'number' || !(expires > asked.now)) return 'the JWT-SVID has expired or has no expiry';
  return { token, spiffeId, expires, ...(typeof claims['iat'] === 'number' ? { issued: claims['iat'] * 1000 } : {}) };
}

function claimsOf(token: string): JsonObject | undefined {
  const [, payload = ''] = /^[\w-]+\.([\w-]+)\.[\w-]+$/.exec(token) ?? [];
  const bytes = bytesOfBase64Url(payload);
  if (bytes === undefined) return undefined;
  const parsed = parseStrictJson(bytes, limits);
  return 'value' in parsed && isObject(parsed.value) ? parsed.value : undefined;
}
