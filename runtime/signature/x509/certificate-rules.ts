/**
 * Checks a single certificate against the rules for its position in the path (RFC 5280 section 6.1, X509-SVID section
 * 4).
 */

import { kubeTime } from '../../encoding/time.ts';
import { keyWeakness } from '../algorithms.ts';
import { refusal, type SignatureRefusal } from '../refusal.ts';
import type { Certificate } from './certificate.ts';
import { keyUsages } from './extensions.ts';

/** A certificate with the name that messages use for it, such as "the leaf certificate" or "the trust anchor". */
export interface NamedCertificate {
  readonly certificate: Certificate;
  readonly name: string;
}

/** RSA PKCS #1 and ECDSA with SHA-256, SHA-384 and SHA-512. */
const signatureAlgorithms: ReadonlySet<string> = new Set([
  '1.2.840.113549.1.1.11',
  '1.2.840.113549.1.1.12',
  '1.2.840.113549.1.1.13',
  '1.2.840.10045.4.3.2',
  '1.2.840.10045.4.3.3',
  '1.2.840.10045.4.3.4',
]);

/** Rejects unknown critical extensions. This rule applies to every certificate in the path. */
function extensionRefusal({ certificate: { unknownCritical }, name }: NamedCertificate): SignatureRefusal | undefined {
  if (unknownCritical === undefined) return undefined;
  return refusal(
    'unsupported-critical-extension',
    `${name} has the critical extension ${unknownCritical}, which is not supported`,
  );
}

/**
 * Checks that the leaf is a workload's X.509-SVID. Extended key usage is ignored, and `keyRefusal` checks the key
 * later.
 */
export function leafRefusal(named: NamedCertificate): SignatureRefusal | undefined {
  const { certificate, name } = named;
  const { isCa, keyUsage } = certificate;
  if (isCa) return refusal('leaf-is-ca', `${name} is a certificate authority, which may not sign cards`);
  if (keyUsage === undefined) return refusal('leaf-key-usage', `${name} has no key usage; an X.509-SVID must state it`);
  if ((keyUsage & keyUsages.digitalSignature) === 0) {
    return refusal('leaf-key-usage', `${name} is not for digital signatures (key usage)`);
  }
  if ((keyUsage & (keyUsages.keyCertSign | keyUsages.cRLSign)) !== 0) {
    return refusal('leaf-key-usage', `${name} may sign certificates or revocation lists, which an X.509-SVID may not`);
  }
  return extensionRefusal(named);
}

/** Checks that a certificate may act as a CA. This rule applies to the intermediates and the anchor. */
export function authorityRefusal(named: NamedCertificate): SignatureRefusal | undefined {
  const { certificate, name } = named;
  if (!certificate.isCa) return refusal('intermediate-not-ca', `${name} is not a certificate authority`);
  if (certificate.keyUsage !== undefined && (certificate.keyUsage & keyUsages.keyCertSign) === 0) {
    return refusal('intermediate-not-ca', `${name} may not sign certificates (key usage)`);
  }
  const weakness = keyWeakness(certificate.publicKey);
  if (weakness !== undefined) return refusal('weak-key', `the key of ${name} ${weakness}`);
  return extensionRefusal(named);
}

/** Rejects weak signature algorithms. This rule does not apply to the anchor, whose own signature is never checked. */
export function signatureAlgorithmRefusal({ certificate, name }: NamedCertificate): SignatureRefusal | undefined {
  if (signatureAlgorithms.has(certificate.signatureAlgorithm)) return undefined;
  return refusal(
    'weak-signature-algorithm',
    `${name} is signed with ${certificate.signatureAlgorithm}; only RSA and ECDSA with SHA-256, SHA-384 or SHA-512 are accepted`,
  );
}

/** Checks the validity period, which includes both ends (RFC 5280 section 4.1.2.5). No clock skew is allowed. */
export function dateRefusal(
  { certificate: { notBefore, notAfter }, name }: NamedCertificate,
  now: number,
): SignatureRefusal | undefined {
  if (now < notBefore) return refusal('not-yet-valid', `${name} is not valid before ${kubeTime(new Date(notBefore))}`);
  return now > notAfter ? refusal('expired', `${name} expired at ${kubeTime(new Date(notAfter))}`) : undefined;
}
