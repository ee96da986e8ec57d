/** ServiceAccount tokens that a TokenRequest would not give, signed with the key of a test's own API server. */

import { createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { decodeJwt, decodeProtectedHeader, type JWTPayload, SignJWT } from 'jose';
import type { ControlPlane } from '../lab/control-plane.ts';

/** `token`, with `claims` in place of its own. */
export function tokenLike(plane: Pick<ControlPlane, 'certificatesDir'>, token: string, claims: JWTPayload) {
  return new SignJWT({ ...decodeJwt(token), ...claims })
    .setProtectedHeader({ ...decodeProtectedHeader(token), alg: 'ES256' })
    .sign(createPrivateKey(readFileSync(path.join(plane.certificatesDir, 'service-account.key'))));
}
