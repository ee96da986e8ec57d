/**
 * Signs ServiceAccount tokens with the key of a test's own API server, for claims that a TokenRequest would not issue.
 */

import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { decodeJwt, decodeProtectedHeader, type JWTPayload, SignJWT } from 'jose';
import type { ControlPlane } from '../lab/control-plane.ts';

/** Returns a copy of `token` in which `claims` override the original claims. */
export function tokenLike(plane: Pick<ControlPlane, 'certificatesDir'>, token: string, claims: JWTPayload) {
  return new SignJWT({ ...decodeJwt(token), ...claims })
    .setProtectedHeader({ ...decodeProtectedHeader(token), alg: 'ES256' })
    .sign(createPrivateKey(readFileSync(path.join(plane.certificatesDir, 'service-account.key'))));
}
