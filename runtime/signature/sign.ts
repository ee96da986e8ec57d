/** Signs a card with an X.509-SVID. The signature covers the card's canonical JSON (RFC 8785). */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { plainText } from '../encoding/plain-text.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import { type Algorithm, algorithmOf, keyRefusal, signatureOf } from './algorithms.ts';
import { readCard } from './document.ts';
import { signingInput } from './jws.ts';
import { payloadOf } from './payloads.ts';
import { isRefusal } from './refusal.ts';
import { type SdkPayload, sdkPayloadOf } from './sdk-payload.ts';
import { maxSignatures } from './verify.ts';
import type { Certificate } from './x509/certificate.ts';
import { chainRefusal, maxCertificates } from './x509/chain.ts';
import { pemCertificates } from './x509/pem.ts';
import { spiffeIdOf } from './x509/spiffe-id.ts';

export interface SignOptions {
  /** The unencrypted private key in PEM. It never appears in an error message. */
  readonly key: string;
  /** The certificates in PEM, leaf first and each followed by its issuer. The root may be left out. */
  readonly chain: string;
  /** If true, existing signatures are dropped. By default they are kept. */
  readonly replace?: boolean;
}

export interface Signed {
  readonly card: JsonObject;
  readonly warnings: readonly string[];
}

/** The input that is at fault. */
export type Subject = 'card' | 'key' | 'chain';

/** Reports why a card cannot be signed. The message is written for the user and says what to do. */
export class SignError extends Error {
  override readonly name = 'SignError';
  readonly subject: Subject;
  /** True if the input could not be parsed, false if it was parsed and then rejected. */
  readonly isUnreadable: boolean;

  constructor(subject: Subject, message: string, isUnreadable = false) {
    super(message);
    this.subject = subject;
    this.isUnreadable = isUnreadable;
  }
}

const refused = (subject: Subject, message: string) => new SignError(subject, message);
const unreadable = (subject: Subject, message: string) => new SignError(subject, message, true);

/**
 * Appends a signature to the card. Throws `SignError`. The caller must check the certificates' dates.
 *
 * If the A2A SDKs would verify a different payload, a second signature is added for them. It has no `x5c`, so the
 * operator never accepts it in place of the first, which also covers the empty members.
 */
export function signCard(body: Uint8Array, options: SignOptions): Signed {
  const read = readCard(body);
  if ('refused' in read) throw refused('card', `the card cannot be signed: ${read.detail}`);
  if (read.isEnveloped) {
    throw refused(
      'card',
      'the card is in an envelope (agentCard beside attestations), which would be lost; sign what is in agentCard',
    );
  }
  const kept = options.replace === true ? [] : signaturesOf(read.card);
  if (kept.length >= maxSignatures) {
    const message = `the card has ${kept.length} signatures, and verifiers accept at most ${maxSignatures}; replace them`;
    throw refused('card', message);
  }
  const chain = chainOf(options.chain);
  const { key, algorithm } = keyOf(options.key, chain);
  const header = { alg: algorithm.name, kid: chain.leaf.fingerprint.slice(0, 16), typ: 'JOSE' };
  const entry = (members: object, payload: string): Json => {
    const encodedHeader = base64url(JSON.stringify(members));
    const signature = signatureOf(algorithm, key, signingInput(encodedHeader, base64url(payload)));
    return { protected: encodedHeader, signature: signature.toString('base64url') };
  };
  const { text } = payloadOf(read.card, 'jcs');
  const x5c = chain.certificates.map(({ der }) => der.toString('base64'));
  const signatures = [...kept, entry({ ...header, x5c }, text)];
  const sdk = sdkPayloadOf(read.card);
  const forSdks = 'text' in sdk && sdk.text !== text ? [entry(header, sdk.text)] : [];
  const fits = signatures.length + forSdks.length <= maxSignatures;
  const { signatures: _, ...card } = read.card;
  return {
    card: { ...card, signatures: fits ? [...signatures, ...forSdks] : signatures },
    warnings: [...goWarning(read.card, text), ...roundingWarnings(body), ...sdkWarning(sdk, fits)],
  };
}

const base64url = (text: string): string => Buffer.from(text).toString('base64url');

function sdkWarning(sdk: SdkPayload, fits: boolean): readonly string[] {
  const consequence = 'clients of the A2A SDKs (1.x) will refuse the signature';
  if (!fits)
    return [`${consequence}: there is no room for a second one without the empty members; replace the signatures`];
  if ('text' in sdk) return [];
  const named = plainText(sdk.unknown.slice(0, maxListed).join(', '), 400);
  return [`${consequence}: they verify only members of A2A 1.0, and these are not: ${named}; remove or convert them`];
}

/** Parses a PEM chain, leaf first. Throws `SignError`. */
export function certificatesOf(chain: string): readonly Certificate[] {
  return chainOf(chain).certificates;
}

function signaturesOf({ signatures }: JsonObject): readonly Json[] {
  if (signatures === undefined || signatures === null) return [];
  if (Array.isArray(signatures)) return signatures as readonly Json[];
  throw refused('card', 'the signatures of the card are not a list; remove or replace them');
}

interface Chain {
  readonly leaf: Certificate;
  readonly certificates: readonly Certificate[];
}

function chainOf(pem: string): Chain {
  const { certificates, problems } = pemCertificates(pem);
  const [problem] = problems;
  if (problem !== undefined) throw unreadable('chain', `the chain cannot be used: ${problem}`);
  const [leaf] = certificates;
  if (leaf === undefined)
    throw unreadable('chain', 'the chain holds no PEM block CERTIFICATE; give the SVID with its intermediates');
  if (certificates.length > maxCertificates) {
    throw refused(
      'chain',
      `the chain has ${certificates.length} certificates; verifiers accept at most ${maxCertificates}`,
    );
  }
  const identity = spiffeIdOf(leaf);
  const refusal = chainRefusal(certificates) ?? (isRefusal(identity) ? identity : undefined);
  if (refusal !== undefined) {
    const remedy = 'give the X.509-SVID of the workload, then the issuer of each certificate';
    throw refused('chain', `${refusal.detail}; ${remedy}`);
  }
  return { leaf, certificates };
}

function keyOf(pem: string, { leaf }: Chain): { readonly key: KeyObject; readonly algorithm: Algorithm } {
  const key = privateKey(pem);
  if (!new X509Certificate(leaf.der).checkPrivateKey(key)) {
    const remedy = 'give the key that the SVID was issued for';
    throw refused('key', `the key is not that of the first certificate of the chain; ${remedy}`);
  }
  const algorithm = leaf.publicKey === undefined ? undefined : algorithmOf(leaf.publicKey);
  if (algorithm === undefined) {
    throw refused('key', 'the key cannot sign a card: RSA, P-256, P-384 and P-521 are allowed');
  }
  const refusal = keyRefusal(algorithm, leaf.publicKey);
  if (refusal !== undefined) throw refused('key', refusal.detail);
  return { key, algorithm };
}

/** Parses the key. OpenSSL's own error is hidden, because it may quote the key. */
function privateKey(pem: string): KeyObject {
  if (/-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(pem)) {
    throw unreadable('key', 'the key is encrypted; decrypt it first (openssl pkey)');
  }
  try {
    return createPrivateKey(pem);
  } catch {
    throw unreadable('key', 'the key cannot be read: a private key in PEM is needed (PKCS #8, PKCS #1 or SEC 1)');
  }
}

function goWarning(card: JsonObject, text: string): readonly string[] {
  if (payloadOf(card, 'go-clean').text === text) return [];
  return [
    'the Go operator cannot verify this card: it has empty values, or characters or names that Go encodes differently (profiles jcs and go-clean differ)',
  ];
}

const maxListed = 8;
/** Matches JSON strings and numbers. Strings are matched only so that the digits inside them are skipped. */
const tokens = /"(?:[^"\\]|\\.)*"|-?[0-9][0-9.eE+-]*/g;
const longInteger = /^-?[0-9]{16,}$/;

/** Warns of the first few integers that lose precision. `body` must be strict JSON. */
function roundingWarnings(body: Uint8Array): readonly string[] {
  const found: string[] = [];
  for (const [written] of new TextDecoder().decode(body).matchAll(tokens)) {
    if (!longInteger.test(written)) continue;
    const read = Number(written).toLocaleString('en', { useGrouping: false });
    const warning = `the number ${written} is too large for a JSON number: ${read} is signed and written; write it as a string if the exact value matters`;
    if (read !== written) found.push(warning);
    if (found.length === maxListed) break;
  }
  return found;
}
