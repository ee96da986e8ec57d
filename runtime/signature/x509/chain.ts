/** Validates the path from the signing certificate to a trust anchor. Paths are cached; dates are checked at every use. */

import { bytesOfBase64 } from '../../encoding/base64.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { createLru } from '../../encoding/lru.ts';
import { isRefusal, refusal, type SignatureRefusal } from '../refusal.ts';
import { type Certificate, certificateOf } from './certificate.ts';
import {
  authorityRefusal,
  dateRefusal,
  leafRefusal,
  type NamedCertificate,
  signatureAlgorithmRefusal,
} from './certificate-rules.ts';
import { constraintViolation } from './name-constraints.ts';
import type { TrustBundle } from './trust-bundle.ts';

/** The maximum number of certificates in `x5c`. */
export const maxCertificates = 8;

/** A certificate path that is valid at the requested time, with the leaf first and the anchor last. */
export interface Path {
  readonly leaf: Certificate;
  readonly certificates: readonly Certificate[];
  /** The earliest expiry in the path, in epoch milliseconds. */
  readonly expires: number;
}

/**
 * A path whose dates are not checked yet: the certificates from `x5c`, and every acceptable anchor that issued the last
 * of them.
 */
interface UndatedPath {
  readonly sent: readonly NamedCertificate[];
  readonly anchors: readonly NamedCertificate[];
}

const cache = createLru<UndatedPath | SignatureRefusal>(16 * 1024 * 1024);

export function clearChainCache(): void {
  cache.clear();
}

/**
 * Validates `x5c` from the protected header, which lists the leaf first and each certificate before its issuer (RFC
 * 7515 section 4.1.6). Never throws.
 */
export function validatePath(x5c: readonly string[], bundle: TrustBundle, now: Date): Path | SignatureRefusal {
  const built = cachedPath(x5c, bundle);
  return isRefusal(built) ? built : datedPath(built, now.getTime());
}

function cachedPath(x5c: readonly string[], bundle: TrustBundle): UndatedPath | SignatureRefusal {
  if (x5c.length > maxCertificates) {
    return refusal('limit-exceeded', `x5c holds ${x5c.length} certificates; at most ${maxCertificates} are allowed`);
  }
  const key = `${bundle.hash} ${sha256Hex(JSON.stringify(x5c))}`;
  const known = cache.get(key);
  if (known !== undefined) return known;
  const built = build(x5c, bundle);
  cache.set(key, built, isRefusal(built) ? 2048 : weightOf(built));
  return built;
}

function weightOf({ sent }: UndatedPath): number {
  return sent.reduce((sum, { certificate }) => sum + certificate.der.length + 4096, 1024);
}

function build(x5c: readonly string[], bundle: TrustBundle): UndatedPath | SignatureRefusal {
  const all = readAll(x5c);
  if (isRefusal(all)) return all;
  if (bundle.anchors.length === 0) {
    return refusal('no-trust-anchors', `the trust bundle holds no certificate: ${bundle.warnings[0] ?? 'it is empty'}`);
  }
  const sent = withoutAnchors(all, bundle);
  return sentRefusal(sent) ?? linksRefusal(all) ?? anchored(sent, bundle);
}

/**
 * Checks a chain, leaf first, without a trust bundle and without checking dates. Returns a refusal if no anchor could
 * make it valid.
 */
export function chainRefusal(certificates: readonly Certificate[]): SignatureRefusal | undefined {
  const all = certificates.map((certificate, at) => ({ certificate, name: nameOf(at) }));
  return sentRefusal(all) ?? linksRefusal(all);
}

function sentRefusal(sent: readonly NamedCertificate[]): SignatureRefusal | undefined {
  const [leaf, ...authorities] = sent;
  if (leaf === undefined) return refusal('x5c-missing', 'there is no certificate');
  return leafRefusal(leaf) ?? firstOf(authorities, authorityRefusal) ?? firstOf(sent, signatureAlgorithmRefusal);
}

function nameOf(at: number): string {
  return at === 0 ? 'the leaf certificate' : `certificate ${at + 1} of x5c`;
}

function readAll(x5c: readonly string[]): readonly NamedCertificate[] | SignatureRefusal {
  const all: NamedCertificate[] = [];
  for (const [at, text] of x5c.entries()) {
    const name = nameOf(at);
    const der = bytesOfBase64(text);
    const certificate = der === undefined ? 'it is not plain base64 (RFC 4648 section 4)' : certificateOf(der);
    if (typeof certificate === 'string') return refusal('x5c-malformed', `${name} cannot be read: ${certificate}`);
    all.push({ certificate, name });
  }
  return all;
}

/** Drops trust anchors from the end of `x5c`, but never the leaf. */
function withoutAnchors(all: readonly NamedCertificate[], { anchors }: TrustBundle): readonly NamedCertificate[] {
  const known = new Set(anchors.map(({ fingerprint }) => fingerprint));
  const last = all.findLastIndex(({ certificate }, at) => at === 0 || !known.has(certificate.fingerprint));
  return all.slice(0, last + 1);
}

function firstOf(
  named: readonly NamedCertificate[],
  rule: (named: NamedCertificate) => SignatureRefusal | undefined,
): SignatureRefusal | undefined {
  for (const each of named) {
    const found = rule(each);
    if (found !== undefined) return found;
  }
  return undefined;
}

function linksRefusal(all: readonly NamedCertificate[]): SignatureRefusal | undefined {
  for (const [at, { certificate, name }] of all.entries()) {
    const issuer = all[at + 1];
    if (issuer !== undefined && !isIssuedBy(certificate, issuer.certificate)) {
      return refusal(
        'untrusted-chain',
        `${issuer.name} did not issue ${name}; x5c lists each issuer after what it issued`,
      );
    }
  }
  return undefined;
}

function anchored(sent: readonly NamedCertificate[], { anchors }: TrustBundle): UndatedPath | SignatureRefusal {
  const last = sent.at(-1);
  const issuers = anchors
    .filter((anchor) => last !== undefined && isIssuedBy(last.certificate, anchor))
    .map((certificate): NamedCertificate => ({ certificate, name: 'the trust anchor' }));
  if (issuers.length === 0) {
    return refusal('untrusted-chain', `no certificate of the trust bundle issued ${last?.name}, the last of the chain`);
  }
  const verdicts = issuers.map((anchor) => ({ anchor, verdict: pathRefusal([...sent, anchor]) }));
  const good = verdicts.filter(({ verdict }) => verdict === undefined).map(({ anchor }) => anchor);
  const [first] = verdicts;
  return good.length === 0 && first?.verdict !== undefined ? first.verdict : { sent, anchors: good };
}

/** Returns whether the names and key identifiers match and the issuer's key signed the certificate. */
function isIssuedBy(certificate: Certificate, issuer: Certificate): boolean {
  const { authorityKey } = certificate;
  const isSameKey = authorityKey === undefined || issuer.subjectKey === undefined || authorityKey === issuer.subjectKey;
  if (certificate.issuer !== issuer.subject || !isSameKey || issuer.publicKey === undefined) return false;
  return certificate.isSignedBy(issuer.publicKey);
}

/**
 * Checks the rules that need the anchor: that it is a CA, and the path length and name constraints of the whole path.
 */
function pathRefusal(path: readonly NamedCertificate[]): SignatureRefusal | undefined {
  const anchor = path.slice(-1);
  return firstOf(anchor, authorityRefusal) ?? lengthRefusal(path) ?? constraintRefusal(path);
}

/** Checks path length constraints. Self-issued CA certificates are not counted (RFC 5280 section 4.2.1.9). */
function lengthRefusal(path: readonly NamedCertificate[]): SignatureRefusal | undefined {
  let below = 0;
  for (const { certificate, name } of path.slice(1)) {
    const { pathLength = Infinity } = certificate;
    if (below > pathLength) {
      return refusal('pathlen-violated', `${name} allows ${pathLength} authorities below it; there are ${below}`);
    }
    if (!isSelfIssued(certificate)) below += 1;
  }
  return undefined;
}

function constraintRefusal(path: readonly NamedCertificate[]): SignatureRefusal | undefined {
  for (const [at, { certificate: issuer }] of path.entries()) {
    const { constraints } = issuer;
    if (at === 0 || constraints === undefined) continue;
    for (const [depth, { certificate, name }] of path.slice(0, at).entries()) {
      const why = depth > 0 && isSelfIssued(certificate) ? undefined : constraintViolation(constraints, certificate);
      if (why !== undefined) return refusal('name-constraints', `${name} is not allowed: ${why}`);
    }
  }
  return undefined;
}

function isSelfIssued({ issuer, subject }: Certificate): boolean {
  return issuer === subject;
}

/**
 * Checks the dates of the path. If several anchors have the same name and key, picks the one that stays valid longest.
 */
function datedPath({ sent, anchors }: UndatedPath, now: number): Path | SignatureRefusal {
  const outOfDate = firstOf(sent, (named) => dateRefusal(named, now));
  if (outOfDate !== undefined) return outOfDate;
  const valid = anchors.filter((named) => dateRefusal(named, now) === undefined);
  const [anchor, ...others] = valid.length > 0 ? valid : anchors;
  const [leaf] = sent;
  if (anchor === undefined || leaf === undefined) return refusal('untrusted-chain', 'the path has no anchor');
  const best = others.reduce((a, b) => (b.certificate.notAfter > a.certificate.notAfter ? b : a), anchor);
  const refused = dateRefusal(best, now);
  if (refused !== undefined) return refused;
  const certificates = [...sent, best].map(({ certificate }) => certificate);
  return {
    leaf: leaf.certificate,
    certificates,
    expires: Math.min(...certificates.map(({ notAfter }) => notAfter)),
  };
}
