/**
 * Parses the trust bundles that the SPIFFE Workload API sends. An X.509 bundle is the root certificates of one trust
 * domain as concatenated DER, and a JWT bundle is a JWK set.
 */

import { isObject } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type JsonObject, parseStrictJson } from '../../encoding/strict-json.ts';
import { type Certificate, certificateOf } from '../../signature/x509/certificate.ts';
import { elements } from '../../signature/x509/der.ts';
import { isTrustDomain } from '../../signature/x509/spiffe-id.ts';
import { decodeResponse } from './messages.ts';

export interface Bundle {
  /** The certificates in the order in which they were received. */
  readonly certificates: readonly Certificate[];
  /** The same certificates in PEM. */
  readonly pem: string;
}

/** The part of the input that could be parsed, and a warning for each part that could not. */
export interface Parsed<T> {
  readonly value: T;
  readonly warnings: readonly string[];
}

/** A map keyed by trust domain, in sorted order. */
export type ByTrustDomain<T> = ReadonlyMap<string, T>;

/** Bounds the work spent on external input. */
const max = { bytes: 1024 * 1024, certificates: 100, trustDomains: 200 };
const jwksLimits = { bytes: 1024 * 1024, depth: 16 };

/** Parses concatenated DER certificates. An invalid certificate is left out with a warning. Never throws. */
export function derBundle(bytes: Uint8Array): Parsed<Bundle> {
  const parts = derParts(bytes);
  if (typeof parts === 'string') return { value: bundleOf([]), warnings: [parts] };
  const read = parts.slice(0, max.certificates).map((der, at) => {
    const certificate = certificateOf(der);
    return typeof certificate === 'string' ? `certificate ${at + 1} is left out: ${certificate}` : certificate;
  });
  const more = parts.length - max.certificates;
  const warnings = read.filter((each) => typeof each === 'string');
  return {
    value: bundleOf(read.filter((each) => typeof each !== 'string')),
    warnings: more > 0 ? [...warnings, `${more} certificates beyond ${max.certificates} are left out`] : warnings,
  };
}

/** Splits concatenated DER elements, or returns a problem. Never throws. */
export function derParts(bytes: Uint8Array): readonly Buffer[] | string {
  if (bytes.length > max.bytes) return `there are more than ${max.bytes} bytes of certificates`;
  try {
    return elements(bytes).map(({ encoded: { buffer, byteOffset, length } }) =>
      Buffer.from(buffer, byteOffset, length),
    );
  } catch {
    return 'the data is not a sequence of DER certificates';
  }
}

/** Encodes certificates as PEM, in the given order. */
export function pemOf(certificates: readonly Pick<Certificate, 'der'>[]): string {
  return certificates
    .map(({ der }) => {
      const lines = der.toString('base64').replaceAll(/.{64}/g, '$&\n').trimEnd();
      return `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`;
    })
    .join('');
}

function bundleOf(certificates: readonly Certificate[]): Bundle {
  return { certificates, pem: pemOf(certificates) };
}

/** Parses an `X509BundlesResponse`, or returns undefined if it is malformed. Never throws. */
export function readX509Bundles(bytes: Uint8Array): Parsed<ByTrustDomain<Bundle>> | undefined {
  const answer = decodeResponse('X509BundlesResponse', bytes);
  return answer === undefined ? undefined : x509Bundles(answer.bundles);
}

/**
 * Parses a `JWTBundlesResponse`, which has a JWK set for each trust domain, or returns undefined if it is malformed.
 * Never throws.
 */
export function readJwtBundles(bytes: Uint8Array): Parsed<ByTrustDomain<JsonObject>> | undefined {
  const answer = decodeResponse('JWTBundlesResponse', bytes);
  return answer === undefined ? undefined : byTrustDomain(answer.bundles, keySet);
}

/** Parses the bundle of each trust domain. A bundle without any valid certificate is left out. Never throws. */
export function x509Bundles(bundles: Readonly<Record<string, Uint8Array>>): Parsed<ByTrustDomain<Bundle>> {
  return byTrustDomain(bundles, (bytes) => {
    const { value, warnings } = derBundle(bytes);
    return value.certificates.length > 0 ? { value, warnings } : (warnings[0] ?? 'it is empty');
  });
}

function keySet(bytes: Uint8Array): Parsed<JsonObject> | string {
  const parsed = parseStrictJson(bytes, jwksLimits);
  if ('violation' in parsed) return parsed.violation.message;
  const isSet = isObject(parsed.value) && Array.isArray(parsed.value['keys']);
  return isSet ? { value: parsed.value as JsonObject, warnings: [] } : 'it is not a JWK set';
}

/** The SPIRE agent names a trust domain either by its ID, `spiffe://example.org`, or by its bare name. */
function byTrustDomain<T>(
  bundles: Readonly<Record<string, Uint8Array>>,
  read: (bytes: Uint8Array) => Parsed<T> | string,
): Parsed<ByTrustDomain<T>> {
  const entries = Object.entries(bundles).sort(([a], [b]) => (a < b ? -1 : 1));
  const value = new Map<string, T>();
  const warnings: string[] = [];
  for (const [key, bytes] of entries.slice(0, max.trustDomains)) {
    const name = key.replace(/^spiffe:\/\//, '');
    const found = isTrustDomain(name) ? read(bytes) : 'the name is not a valid trust domain';
    const of = `the bundle of ${plainText(name, 255)}`;
    if (typeof found === 'string') warnings.push(`${of} is left out: ${found}`);
    else {
      value.set(name, found.value);
      warnings.push(...found.warnings.map((warning) => `${of}: ${warning}`));
    }
  }
  const more = entries.length - max.trustDomains;
  if (more > 0) warnings.push(`${more} bundles beyond ${max.trustDomains} are left out`);
  return { value, warnings };
}
