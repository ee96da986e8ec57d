/**
 * Lists the JWS algorithms that a card may be signed with (RFC 7518 sections 3.3 and 3.4), and signs and verifies with
 * them. Any other algorithm is rejected.
 */

import { constants, type KeyObject, sign, verify } from 'node:crypto';
import { refusal, type SignatureRefusal } from './refusal.ts';

export interface Algorithm {
  /** The value of `alg` in the protected header. */
  readonly name: string;
  readonly hash: 'sha256' | 'sha384' | 'sha512';
  readonly keyType: 'rsa' | 'ec';
  /** For EC keys, the OpenSSL name of the one curve that the standard allows for this algorithm. */
  readonly curve?: string;
  /** For EC keys, the length of a signature: r followed by s, each as long as the curve's order. */
  readonly signatureBytes?: number;
}

const rows: readonly Algorithm[] = [
  { name: 'RS256', hash: 'sha256', keyType: 'rsa' },
  { name: 'RS384', hash: 'sha384', keyType: 'rsa' },
  { name: 'RS512', hash: 'sha512', keyType: 'rsa' },
  { name: 'ES256', hash: 'sha256', keyType: 'ec', curve: 'prime256v1', signatureBytes: 64 },
  { name: 'ES384', hash: 'sha384', keyType: 'ec', curve: 'secp384r1', signatureBytes: 96 },
  { name: 'ES512', hash: 'sha512', keyType: 'ec', curve: 'secp521r1', signatureBytes: 132 },
];

export const algorithmNames: readonly string[] = rows.map(({ name }) => name);

const minRsaBits = 2048;

/** Looks up an `alg` value. The comparison is case-sensitive. */
export function algorithmNamed(name: unknown): Algorithm | undefined {
  return rows.find((row) => row.name === name);
}

/** Returns the algorithm to sign with: RS256 for an RSA key, and the algorithm of its curve for an EC key. */
export function algorithmOf(key: KeyObject): Algorithm | undefined {
  return rows.find((row) => isOfType(key, row));
}

/** Returns a refusal if the key does not fit the algorithm or is too weak. */
export function keyRefusal(algorithm: Algorithm, key: KeyObject | undefined): SignatureRefusal | undefined {
  const { name, keyType, curve } = algorithm;
  if (key === undefined || !isOfType(key, algorithm)) {
    const wanted = keyType === 'rsa' ? 'an RSA key' : `a key on the curve ${curve}`;
    return refusal('alg-key-mismatch', `${name} needs ${wanted}; the leaf certificate has ${keyText(key)}`);
  }
  const weakness = keyType === 'rsa' ? rsaWeakness(key) : undefined;
  return weakness === undefined ? undefined : refusal('weak-key', `the key of the leaf certificate ${weakness}`);
}

/** Returns why a key is unacceptable for a certificate authority, or undefined if it is acceptable. */
export function keyWeakness(key: KeyObject | undefined): string | undefined {
  const algorithm = key === undefined ? undefined : algorithmOf(key);
  if (key === undefined || algorithm === undefined)
    return `is ${keyText(key)}; only RSA, P-256, P-384 and P-521 are supported`;
  return algorithm.keyType === 'rsa' ? rsaWeakness(key) : undefined;
}

function isOfType(key: KeyObject, { keyType, curve }: Algorithm): boolean {
  return key.asymmetricKeyType === keyType && (curve === undefined || key.asymmetricKeyDetails?.namedCurve === curve);
}

function rsaWeakness({
  asymmetricKeyDetails: { modulusLength = 0, publicExponent = 0n } = {},
}: KeyObject): string | undefined {
  if (modulusLength < minRsaBits) return `has ${modulusLength} bits; RSA needs at least ${minRsaBits}`;
  return publicExponent < 3n || publicExponent % 2n === 0n ? 'has an invalid RSA exponent' : undefined;
}

function keyText(key: KeyObject | undefined): string {
  if (key === undefined) return 'a key of an unknown kind';
  const { asymmetricKeyType = 'unknown', asymmetricKeyDetails: { namedCurve, modulusLength } = {} } = key;
  const size = namedCurve ?? (modulusLength === undefined ? '' : `${modulusLength} bits`);
  return `a key of the kind ${asymmetricKeyType} ${size}`.trimEnd();
}

/**
 * Verifies a signature, and never throws. An ECDSA signature must be r and s concatenated, so one in DER (Node's
 * default) fails the length check.
 */
export function isSignatureOf(
  { hash, keyType, signatureBytes }: Algorithm,
  key: KeyObject,
  { input, signature }: { readonly input: Uint8Array; readonly signature: Uint8Array },
): boolean {
  if (signatureBytes !== undefined && signature.length !== signatureBytes) return false;
  try {
    return keyType === 'ec'
      ? verify(hash, input, { key, dsaEncoding: 'ieee-p1363' }, signature)
      : verify(hash, input, { key, padding: constants.RSA_PKCS1_PADDING }, signature);
  } catch {
    return false;
  }
}

/** Signs `input`, and returns the signature in the form that JWS requires. */
export function signatureOf({ hash, keyType }: Algorithm, key: KeyObject, input: Uint8Array): Buffer {
  return keyType === 'ec'
    ? sign(hash, input, { key, dsaEncoding: 'ieee-p1363' })
    : sign(hash, input, { key, padding: constants.RSA_PKCS1_PADDING });
}

/** Returns whether the signature is well-formed for this algorithm and key, regardless of what was signed. */
export function hasSignatureForm({ signatureBytes }: Algorithm, key: KeyObject, signature: Uint8Array): boolean {
  const bytes = signatureBytes ?? Math.ceil((key.asymmetricKeyDetails?.modulusLength ?? 0) / 8);
  if (signature.length !== bytes) return false;
  if (signatureBytes === undefined) return true;
  const half = signatureBytes / 2;
  return [signature.subarray(0, half), signature.subarray(half)].every((part) => part.some((byte) => byte !== 0));
}
