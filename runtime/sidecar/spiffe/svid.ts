/**
 * Parses and validates the SPIRE agent's `X509SVIDResponse`. The result is the pod's certificate chain (its X.509-SVID)
 * with the private key and trust bundles, or the reason why the response cannot be used.
 */

import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { plainText } from '../../encoding/plain-text.ts';
import { type Certificate, certificateOf } from '../../signature/x509/certificate.ts';
import { leafRefusal } from '../../signature/x509/certificate-rules.ts';
import { maxCertificates } from '../../signature/x509/chain.ts';
import { parseSpiffeId, type SpiffeId, spiffeIdOf } from '../../signature/x509/spiffe-id.ts';
import { type Bundle, type ByTrustDomain, derBundle, derParts, pemOf, x509Bundles } from './bundle.ts';
import { decodeResponse } from './messages.ts';

export interface X509Svid {
  /** For example, `spiffe://cluster.local/ns/team1/sa/weather`. */
  readonly spiffeId: string;
  readonly trustDomain: string;
  /** The leaf first, then each issuer; the root is in `bundle`. */
  readonly chain: readonly Certificate[];
  readonly chainPem: string;
  /** The private key in PKCS#8. It goes to Envoy and to the SVID files, and must never be logged. */
  readonly keyPem: string;
  /** The earliest expiry in the chain, in epoch milliseconds, inclusive. */
  readonly notAfter: number;
  /** The roots of the SVID's own trust domain. There is at least one. */
  readonly bundle: Bundle;
  /** The roots of the federated trust domains. The SVID's own domain is never included. */
  readonly federated: ByTrustDomain<Bundle>;
  /** A message for each part of the response that was ignored, such as a root that could not be parsed. */
  readonly warnings: readonly string[];
}

/** The reasons for rejecting a response of the SPIRE agent. They are also used as metric labels. */
export const svidReasons = Object.freeze([
  'malformed-message',
  'no-svid',
  'invalid-spiffe-id',
  'trust-domain-mismatch',
  'malformed-certificate',
  'unfit-certificate',
  'spiffe-id-mismatch',
  'malformed-key',
  'key-mismatch',
  'no-bundle',
] as const);

export type SvidReason = (typeof svidReasons)[number];

export interface SvidRefusal {
  readonly reason: SvidReason;
  /** A message without a final full stop. It never contains any part of the key. */
  readonly detail: string;
}

type Answer = NonNullable<ReturnType<typeof decodeResponse<'X509SVIDResponse'>>>;
type SvidMessage = Answer['svids'][number];

/** Reads the first (default) SVID, which must belong to `trustDomain` if that is set. The caller checks expiry. Never throws. */
export function readX509Svid(bytes: Uint8Array, trustDomain: string | undefined): X509Svid | SvidRefusal {
  const answer = decodeResponse('X509SVIDResponse', bytes);
  if (answer === undefined) return refused('malformed-message', 'it is not an X509SVIDResponse');
  const [message] = answer.svids;
  if (message === undefined) return refused('no-svid', 'it contains no SVID');
  const id = idOf(message, trustDomain);
  if ('reason' in id) return id;
  const chain = chainOf(message, id);
  if ('reason' in chain) return chain;
  const key = keyOf(message, chain);
  if ('reason' in key) return key;
  return withBundles({ ...id, ...chain, ...key }, message, answer);
}

export function isSvidRefusal(read: X509Svid | SvidRefusal): read is SvidRefusal {
  return 'reason' in read;
}

function refused(reason: SvidReason, detail: string): SvidRefusal {
  return { reason, detail: plainText(detail, 600) };
}

type Named = Pick<X509Svid, 'spiffeId' | 'trustDomain'>;

function idOf({ spiffeId }: SvidMessage, trustDomain: string | undefined): Named | SvidRefusal {
  const id: SpiffeId | undefined = parseSpiffeId(spiffeId);
  if (id === undefined) {
    return refused('invalid-spiffe-id', `${JSON.stringify(plainText(spiffeId, 200))} is no SPIFFE ID of a workload`);
  }
  if (trustDomain !== undefined && id.trustDomain !== trustDomain) {
    return refused(
      'trust-domain-mismatch',
      `${spiffeId} is of the trust domain ${id.trustDomain}, and the platform's is ${trustDomain}: set spiffe.trustDomain to what SPIRE serves`,
    );
  }
  return { spiffeId: id.text, trustDomain: id.trustDomain };
}

type Chain = Pick<X509Svid, 'chain' | 'chainPem' | 'notAfter'>;

function chainOf({ x509Svid }: SvidMessage, { spiffeId }: Named): Chain | SvidRefusal {
  const chain = certificatesOf(x509Svid);
  if (typeof chain === 'string') return refused('malformed-certificate', `the certificates of ${spiffeId}: ${chain}`);
  const [leaf] = chain;
  if (leaf === undefined) return refused('malformed-certificate', `${spiffeId} comes without a certificate`);
  // Only the leaf is checked: the SPIRE agent is trusted, and peers verify the chain.
  const unfit = leafRefusal({ certificate: leaf, name: 'the leaf certificate' });
  if (unfit !== undefined) return refused('unfit-certificate', unfit.detail);
  const found = spiffeIdOf(leaf);
  if ('reason' in found) return refused('spiffe-id-mismatch', found.detail);
  if (found.text !== spiffeId) {
    return refused('spiffe-id-mismatch', `the agent says ${spiffeId} and the certificate ${found.text}`);
  }
  return { chain, chainPem: pemOf(chain), notAfter: Math.min(...chain.map(({ notAfter }) => notAfter)) };
}

function certificatesOf(bytes: Uint8Array): readonly Certificate[] | string {
  const parts = derParts(bytes);
  if (typeof parts === 'string') return parts;
  if (parts.length > maxCertificates) return `there are ${parts.length}; at most ${maxCertificates} are allowed`;
  const read = parts.map(certificateOf);
  return read.find((each) => typeof each === 'string') ?? read.filter((each) => typeof each !== 'string');
}

function keyOf({ x509SvidKey }: SvidMessage, { chain }: Chain): Pick<X509Svid, 'keyPem'> | SvidRefusal {
  const key = privateKeyOf(x509SvidKey);
  if (key === undefined) return refused('malformed-key', 'its key cannot be read as PKCS#8');
  const certified = chain[0]?.publicKey;
  // Reports a mismatch once here instead of in every handshake.
  if (certified === undefined || !createPublicKey(key).equals(certified)) {
    return refused('key-mismatch', 'its key does not match its certificate');
  }
  return { keyPem: key.export({ format: 'pem', type: 'pkcs8' }) };
}

function privateKeyOf(bytes: Uint8Array): KeyObject | undefined {
  try {
    return createPrivateKey({ key: Buffer.from(bytes), format: 'der', type: 'pkcs8' });
  } catch {
    return undefined;
  }
}

function withBundles(
  svid: Omit<X509Svid, 'bundle' | 'federated' | 'warnings'>,
  message: SvidMessage,
  { federatedBundles, crl }: Answer,
): X509Svid | SvidRefusal {
  const own = derBundle(message.bundle);
  if (own.value.certificates.length === 0) {
    return refused('no-bundle', `the trust bundle of ${svid.trustDomain}: ${own.warnings[0] ?? 'it is empty'}`);
  }
  const federated = x509Bundles(federatedBundles);
  // A federated bundle must not add roots to our own trust domain.
  const others = new Map([...federated.value].filter(([domain]) => domain !== svid.trustDomain));
  return {
    ...svid,
    bundle: own.value,
    federated: others,
    warnings: [
      ...own.warnings.map((warning) => `the bundle of ${svid.trustDomain}: ${warning}`),
      ...federated.warnings,
      ...(crl.length === 0 ? [] : ['the revocation lists that came with the SVID are not checked']),
    ],
  };
}
