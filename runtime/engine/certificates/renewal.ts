/** Decides when the CA and the serving certificate need renewal, and renews them. */

import { certificatesIn, isIssuedBy, makeAuthority, makeLeaf } from './authority.ts';
import { bundleOf } from './ca-bundle.ts';
import type { CertificateSet } from './secret.ts';

export interface RenewalPolicy {
  /** The common name of the CAs. */
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  /** The lifetime of a CA. CAs and leaves are replaced after two thirds of their lifetime. */
  readonly authorityMs: number;
  /** The lifetime of a leaf. It is at most a third of `authorityMs`, so that the CA's expiry never shortens a leaf. */
  readonly leafMs: number;
}

const dayMs = 86_400_000;

export const defaultLifetimes = { authorityMs: 365 * dayMs, leafMs: 90 * dayMs } as const;

/** Certificates are backdated because an API server's clock may be behind ours. */
const backdateMs = 5 * 60_000;

function isDue(notAfter: Date, lifetimeMs: number, now: Date): boolean {
  return notAfter.getTime() - now.getTime() <= lifetimeMs / 3;
}

function from(now: Date, lifetimeMs: number) {
  return { notBefore: new Date(now.getTime() - backdateMs), notAfter: new Date(now.getTime() + lifetimeMs) };
}

/** Renews the CA if it is missing or due. Previous CAs stay in the bundle until they expire; the leaf is unchanged. */
export async function withAuthority(
  certificates: CertificateSet,
  policy: RenewalPolicy,
  now: Date,
): Promise<CertificateSet> {
  const rules = { commonName: policy.commonName, now };
  const [current] = certificatesIn(certificates.authority?.certificate ?? '');
  const isGood = current !== undefined && !isDue(current.validToDate, policy.authorityMs, now);
  if (isGood && certificates.authority !== undefined) {
    return { ...certificates, bundle: bundleOf([certificates.authority.certificate, certificates.bundle], rules) };
  }
  const authority = await makeAuthority(policy.commonName, from(now, policy.authorityMs));
  return { ...certificates, authority, bundle: bundleOf([authority.certificate, certificates.bundle], rules) };
}

/** Returns the reason why the leaf must be replaced, or undefined if it can stay. */
export function leafDue(certificates: CertificateSet, policy: RenewalPolicy, now: Date): string | undefined {
  const [leaf] = certificatesIn(certificates.leaf?.certificate ?? '');
  const [authority] = certificatesIn(certificates.authority?.certificate ?? '');
  if (leaf === undefined) return 'there is none';
  if (isDue(leaf.validToDate, policy.leafMs, now)) return 'it expires';
  if (!policy.dnsNames.every((name) => leaf.checkHost(name) !== undefined)) return 'it is for other names';
  if (!policy.ipAddresses.every((address) => leaf.checkIP(address) !== undefined)) return 'it is for other addresses';
  return authority !== undefined && isIssuedBy(leaf, authority) ? undefined : 'its authority is replaced';
}

/** Replaces the leaf with one signed by the newest CA. */
export async function withLeaf(
  certificates: CertificateSet,
  policy: RenewalPolicy,
  now: Date,
): Promise<CertificateSet> {
  const { authority } = certificates;
  if (authority === undefined) return certificates;
  const { dnsNames, ipAddresses } = policy;
  return { ...certificates, leaf: await makeLeaf({ authority, dnsNames, ipAddresses, ...from(now, policy.leafMs) }) };
}
