/** Builds the CA bundle deterministically, so that every replica publishes the same PEM text. */

import type { X509Certificate } from 'node:crypto';
import { certificatesIn, isIssuedBy, isValid } from './authority.ts';

export interface BundleRules {
  /** Only CAs with this common name are kept, which drops those that others added. */
  readonly commonName: string;
  readonly now: Date;
}

const maxAuthorities = 5;

/** Collects the valid CAs from several PEM texts: without duplicates, newest first, at most five. */
export function bundleOf(texts: readonly string[], { commonName, now }: BundleRules): string {
  const found = new Map<string, X509Certificate>();
  for (const certificate of texts.flatMap(certificatesIn)) {
    const isOurs = certificate.ca && subjectName(certificate) === commonName;
    if (isOurs && isValid(certificate, now)) found.set(certificate.fingerprint256, certificate);
  }
  return [...found.values()].sort(newestFirst).slice(0, maxAuthorities).join('');
}

function subjectName({ subject }: X509Certificate): string | undefined {
  return /^CN=(.*)$/m.exec(subject)?.[1];
}

function newestFirst(one: X509Certificate, other: X509Certificate): number {
  const byDate = other.validFromDate.getTime() - one.validFromDate.getTime();
  return byDate === 0 ? one.fingerprint256.localeCompare(other.fingerprint256) : byDate;
}

/**
 * Returns the fingerprint of the CA in `bundle` that signed the first certificate of `chain`. Expiry is not checked.
 */
export function issuerIn(bundle: string, chain: string): string | undefined {
  const [leaf] = certificatesIn(chain);
  if (leaf === undefined) return undefined;
  return certificatesIn(bundle).find((authority) => isIssuedBy(leaf, authority))?.fingerprint256;
}
