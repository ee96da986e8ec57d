/** A test issuer with its own keys, and requests as Envoy passes them. */

import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { exportJWK, type JWK, SignJWT } from 'jose';
import type { RequestHead } from '../../../../runtime/sidecar/decision.ts';

export const issuer = 'https://idp.example/realms/team1';
export const now = new Date('2026-01-02T03:04:05.000Z');
export const nowSeconds = now.getTime() / 1000;

export interface TestKey {
  readonly kid: string;
  readonly alg: string;
  readonly privateKey: KeyObject;
  readonly jwk: JWK;
}

let rsaKeys: { publicKey: KeyObject; privateKey: KeyObject } | undefined;
const rsa = () => (rsaKeys ??= generateKeyPairSync('rsa', { modulusLength: 2048 }));

const made = {
  RS256: rsa,
  PS384: rsa,
  ES256: () => generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  ES512: () => generateKeyPairSync('ec', { namedCurve: 'P-521' }),
  EdDSA: () => generateKeyPairSync('ed25519'),
};

export type TestAlgorithm = keyof typeof made;

export async function testKey(kid: string, alg: TestAlgorithm = 'ES256'): Promise<TestKey> {
  const { publicKey, privateKey } = made[alg]();
  return { kid, alg, privateKey, jwk: { ...(await exportJWK(publicKey)), kid, alg, use: 'sig' } };
}

export const jwksOf = (...keys: readonly TestKey[]): Buffer =>
  Buffer.from(JSON.stringify({ keys: keys.map(({ jwk }) => jwk) }));

/** The claims of a valid token for `agent-a`. */
export const goodClaims = {
  iss: issuer,
  aud: ['agent-a', 'account'],
  sub: 'user-1',
  iat: nowSeconds - 10,
  exp: nowSeconds + 300,
  typ: 'Bearer',
};

export interface TokenSpec {
  /** Overrides of the valid claims. An undefined value removes the claim. */
  readonly claims?: Readonly<Record<string, unknown>>;
  /** Changes to the header. */
  readonly header?: Readonly<Record<string, unknown>>;
}

export function signed(
  { kid, alg, privateKey }: TestKey,
  { claims = {}, header = {} }: TokenSpec = {},
): Promise<string> {
  const payload = Object.fromEntries(Object.entries({ ...goodClaims, ...claims }).filter(([, it]) => it !== undefined));
  return new SignJWT(payload).setProtectedHeader({ alg, kid, typ: 'JWT', ...header }).sign(privateKey);
}

export interface HeadSpec extends Partial<Omit<RequestHead, 'values'>> {
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
}

/** Builds an inbound GET of `/` on port 8000, with overrides. */
export function head({ headers = {}, ...rest }: HeadSpec = {}): RequestHead {
  return {
    direction: 'inbound',
    method: 'GET',
    path: '/',
    authority: 'agent-a:8000',
    destination: { address: '10.0.0.7', port: 8000 },
    isTls: false,
    hasBody: false,
    values: (name) => [headers[name] ?? []].flat(),
    ...rest,
  };
}

export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
