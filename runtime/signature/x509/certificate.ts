/** Parses an X.509 certificate from strict DER, and caches the result by fingerprint. */

import { type KeyObject, X509Certificate } from 'node:crypto';
import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { checkDer, constructed, cursor, DerError, latin1, oidOf, only, smallIntegerOf, tags, timeOf } from './der.ts';
import { type Extensions, extensionsIn } from './extensions.ts';

export interface Certificate extends Extensions {
  readonly der: Buffer;
  /** SHA-256 of the DER, hex. */
  readonly fingerprint: string;
  /** The raw name bytes, compared exactly. RFC 5280 section 7.1 allows looser matching, which no issuer needs. */
  readonly issuer: string;
  readonly subject: string;
  /** Epoch milliseconds, both inclusive. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** The OID of the algorithm with which the issuer signed the certificate. */
  readonly signatureAlgorithm: string;
  /** Undefined for keys that OpenSSL does not know. */
  readonly publicKey: KeyObject | undefined;
  /** Checks the signature only, not names, dates or usage. */
  isSignedBy(key: KeyObject): boolean;
}

/** This limit is generous. An RSA-4096 leaf with the longest SPIFFE ID is under 6 KiB. */
const maxBytes = 64 * 1024;
/**
 * The estimated bytes that a cached certificate uses besides its DER, for the native object, the key and the fields.
 */
const overhead = 6 * 1024;
const cache = createLru<Certificate | string>(16 * 1024 * 1024);

export function clearCertificateCache(): void {
  cache.clear();
}

/** Parses exactly one certificate, or returns a string that says why it cannot. Never throws. */
export function certificateOf(der: Buffer): Certificate | string {
  if (der.length > maxBytes) return `it is larger than ${maxBytes} bytes`;
  const fingerprint = sha256Hex(der);
  const known = cache.get(fingerprint);
  if (known !== undefined) return known;
  const certificate = readCertificate(der, fingerprint);
  cache.set(fingerprint, certificate, typeof certificate === 'string' ? 512 : der.length + overhead);
  return certificate;
}

function readCertificate(given: Buffer, fingerprint: string): Certificate | string {
  // Copy the bytes. Caching a slice of Node's buffer pool would keep the whole pool in memory.
  const der = Buffer.from(new Uint8Array(given));
  try {
    checkDer(der);
    const fields = fieldsOf(der);
    const x509 = new X509Certificate(der);
    // OpenSSL ignores trailing bytes, so compare the input with `raw`, the part that it parsed.
    if (!x509.raw.equals(der)) return 'it is not exactly one DER certificate';
    return {
      ...fields,
      der,
      fingerprint,
      publicKey: publicKeyOf(x509),
      isSignedBy: (key) => isSignedBy(x509, key),
    };
  } catch (error) {
    if (error instanceof DerError) return `it is not a DER certificate: ${error.message}`;
    // OpenSSL's messages are not fit for users.
    return 'it is not a readable certificate';
  }
}

type Fields = Omit<Certificate, 'der' | 'fingerprint' | 'publicKey' | 'isSignedBy'>;

/** Reads the fields of a version 3 certificate (RFC 5280 section 4.1). Throws `DerError`. */
function fieldsOf(der: Uint8Array): Fields {
  const outer = cursor(only(der, tags.sequence).content);
  const body = cursor(outer.required(tags.sequence).content);
  const outerAlgorithm = outer.required(tags.sequence);
  outer.required(tags.bitString);
  outer.end();
  const version = body.optional(constructed(0));
  if (version === undefined || smallIntegerOf(only(version.content, tags.integer)) !== 2) {
    throw new DerError('its version is not 3');
  }
  body.required(tags.integer);
  const algorithm = body.required(tags.sequence);
  const issuer = latin1(body.required(tags.sequence).encoded);
  const validity = cursor(body.required(tags.sequence).content);
  const notBefore = timeOf(validity.required(tags.utcTime, tags.generalizedTime));
  const notAfter = timeOf(validity.required(tags.utcTime, tags.generalizedTime));
  validity.end();
  const subject = latin1(body.required(tags.sequence).encoded);
  body.required(tags.sequence);
  body.optional(0x81);
  body.optional(0x82);
  const extensions = extensionsIn(body.optional(constructed(3))?.content);
  body.end();
  // The outer algorithm is not signed, so it must equal the signed inner one (RFC 5280 section 4.1.1.2).
  if (!Buffer.from(algorithm.encoded).equals(outerAlgorithm.encoded)) {
    throw new DerError('its inner and outer signature algorithms differ');
  }
  const signatureAlgorithm = oidOf(cursor(algorithm.content).required(tags.oid));
  return { ...extensions, issuer, subject, notBefore, notAfter, signatureAlgorithm };
}

function publicKeyOf(x509: X509Certificate): KeyObject | undefined {
  try {
    return x509.publicKey;
  } catch {
    return undefined;
  }
}

function isSignedBy(x509: X509Certificate, key: KeyObject): boolean {
  try {
    return x509.verify(key);
  } catch {
    return false;
  }
}
