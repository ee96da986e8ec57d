/**
 * Issues access tokens signed with one key, for tests that do not need a real identity provider. The test serves the
 * key set itself.
 */

import { exportJWK, generateKeyPair, SignJWT } from 'jose';

export interface Issuer {
  /** A JSON Web Key Set. */
  readonly jwks: { readonly keys: readonly object[] };
  /** Returns a token for the subject alice that is valid for an hour. */
  readonly tokenFor: (audience: string) => Promise<string>;
}

export async function createIssuer(name: string): Promise<Issuer> {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const kid = 'one';
  return {
    jwks: { keys: [{ ...(await exportJWK(publicKey)), kid, alg: 'ES256', use: 'sig' }] },
    tokenFor: (audience) =>
      new SignJWT({ azp: 'caller' })
        .setProtectedHeader({ alg: 'ES256', kid, typ: 'at+jwt' })
        .setIssuer(name)
        .setSubject('alice')
        .setAudience(audience)
        .setIssuedAt()
        .setExpirationTime('1h')
        .sign(privateKey),
  };
}
