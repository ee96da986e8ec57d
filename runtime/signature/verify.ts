/**
 * Verifies the signatures of a card against a trust bundle. Each signature carries its certificate chain in `x5c` and
 * is checked in seven steps (A2A section 8.4, RFC 7515, X509-SVID).
 */

import type { SignatureReason } from '../api/conditions.ts';
import { sha256Hex } from '../encoding/digest.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import { hasSignatureForm, isSignatureOf, keyRefusal } from './algorithms.ts';
import { type Binding, bindingOf, type ExpectedIdentity } from './binding.ts';
import { readSignature, type Signature, signingInput } from './jws.ts';
import { type Payload, type Profile, payloadOf, payloadsOf } from './payloads.ts';
import { isRefusal, refusal, type SignatureRefusal } from './refusal.ts';
import { type Path, validatePath } from './x509/chain.ts';
import { type SpiffeId, spiffeIdOf } from './x509/spiffe-id.ts';
import type { TrustBundle } from './x509/trust-bundle.ts';

export interface VerifyOptions extends ExpectedIdentity {
  readonly bundle: TrustBundle;
  /** The time at which every certificate in the path must be valid. No clock skew is allowed. */
  readonly now: Date;
  /** The payload profiles to accept. Defaults to all. */
  readonly profiles?: 'all' | 'jcs';
}

export type Verification =
  | {
      readonly isValid: true;
      readonly isBound: boolean;
      readonly binding: Binding;
      readonly spiffeId: string;
      /** The `kid` of the signature. It is only reported. */
      readonly keyId?: string;
      readonly algorithm: string;
      readonly profile: Profile;
      /** The earliest expiry of any certificate in the path. The verdict ends at this time. */
      readonly expires: Date;
      /**
       * The part of the card that the signature covers, plus that one entry of `signatures` without its unprotected
       * header.
       */
      readonly card: JsonObject;
      /** JSON pointers to at most 64 members that were served but are not covered by the signature. */
      readonly unsigned: readonly string[];
    }
  | { readonly isValid: false; readonly reason: SignatureReason; readonly detail: string };

/** The maximum number of entries in `signatures`. */
export const maxSignatures = 8;

/** The steps of verification, in order. */
export const steps = ['header', 'chain', 'identity', 'key', 'payload', 'input', 'signature'] as const;
export type VerificationStep = (typeof steps)[number];

/**
 * The result of verifying one entry of `signatures`. It holds what each step found and, in `ended`, the step that
 * failed.
 */
export interface Attempt {
  readonly header?: Signature;
  readonly path?: Path;
  readonly identity?: SpiffeId;
  readonly payload?: Payload;
  readonly binding?: Binding;
  readonly ended?: { readonly step: VerificationStep; readonly refusal: SignatureRefusal };
}

/**
 * Verifies a card. One valid signature is enough, and a signature by the expected identity is preferred. If all fail,
 * the signature that passed the most steps gives the reason. This function makes no network requests and never throws.
 */
export function verifyCard(card: JsonObject, options: VerifyOptions): Verification {
  const attempts = attemptsOf(card, options);
  if (isRefusal(attempts)) return { isValid: false, ...attempts };
  const best = bestOf(attempts);
  return succeeded(best) ?? failed(attempts, best);
}

/**
 * Tries each signature in turn, and stops at the first that is valid and bound. Returns a refusal if `signatures` is
 * missing, empty or too long. Never throws.
 */
export function attemptsOf(card: JsonObject, options: VerifyOptions): readonly Attempt[] | SignatureRefusal {
  const entries = entriesOf(card);
  if (isRefusal(entries)) return entries;
  const payloads = cachedPayloads(card, options.profiles ?? 'all');
  const attempts: Attempt[] = [];
  for (const entry of entries) {
    const attempt = verifyEntry(entry, payloads, options);
    attempts.push(attempt);
    if (attempt.binding?.reason === 'Bound') break;
  }
  return attempts;
}

function entriesOf({ signatures }: JsonObject): readonly Json[] | SignatureRefusal {
  if (signatures === undefined || signatures === null) return refusal('no-signature', 'the card has no signatures');
  if (!Array.isArray(signatures)) return refusal('no-signature', 'signatures is not a list');
  if (signatures.length === 0) return refusal('no-signature', 'the list of signatures is empty');
  if (signatures.length <= maxSignatures) return signatures as readonly Json[];
  return refusal(
    'limit-exceeded',
    `the card has ${signatures.length} signatures; at most ${maxSignatures} are allowed`,
  );
}

function verifyEntry(entry: Json, payloads: Payloads, options: VerifyOptions): Attempt {
  // 1. Read the certificate chain and the algorithm from the protected header.
  const header = readSignature(entry);
  if (isRefusal(header)) return { ended: { step: 'header', refusal: header } };
  // 2. Check that the chain leads to an anchor in the bundle, and that each certificate is fit for its position.
  const path = validatePath(header.x5c, options.bundle, options.now);
  if (isRefusal(path)) return { header, ended: { step: 'chain', refusal: path } };
  // 3. Read the signer's SPIFFE ID from the leaf certificate.
  const identity = spiffeIdOf(path.leaf);
  if (isRefusal(identity)) return { header, path, ended: { step: 'identity', refusal: identity } };
  // 4. Check that the leaf's public key fits the algorithm.
  const key = path.leaf.publicKey;
  const keyProblem = keyRefusal(header.algorithm, key);
  if (key === undefined || keyProblem !== undefined) {
    return { header, path, identity, ended: { step: 'key', refusal: keyProblem ?? noKey } };
  }
  const known = { header, path, identity };
  // 5. Rebuild the payload from the card, in each accepted profile.
  const candidates = payloads();
  if (isRefusal(candidates)) return { ...known, ended: { step: 'payload', refusal: candidates } };
  for (const payload of candidates) {
    // 6. Build the signing input from the header as served and this payload.
    const input = signingInput(header.protected, payload.encoded);
    // 7. Verify the signature.
    if (!isSignatureOf(header.algorithm, key, { input, signature: header.signature })) continue;
    return { ...known, payload, binding: bindingOf(identity, options) };
  }
  const hasForm = hasSignatureForm(header.algorithm, key, header.signature);
  return { ...known, ended: { step: 'signature', refusal: hasForm ? mismatch : malformedSignature(header) } };
}

const noKey = refusal('alg-key-mismatch', 'the leaf certificate has no public key that can be read');
const mismatch = refusal(
  'payload-mismatch',
  'the signature does not match the card: it was changed after it was signed, or it was not signed with the key of the leaf certificate',
);

function malformedSignature({ algorithm }: Signature): SignatureRefusal {
  const why = algorithm.keyType === 'ec' ? ': r and s must be concatenated, not DER' : '';
  return refusal('signature-invalid', `the signature does not have the form of ${algorithm.name}${why}`);
}

/** Returns the card's payloads. All signatures share one such function, so that each profile is computed only once. */
type Payloads = () => Iterable<Payload> | SignatureRefusal;

function cachedPayloads(card: JsonObject, which: 'all' | 'jcs'): Payloads {
  const source = payloadsOf(card, which);
  const made: Payload[] = [];
  let refused: SignatureRefusal | undefined;

  function* all(): Generator<Payload, undefined> {
    for (let at = 0; ; at++) {
      const payload = made[at] ?? source.next().value;
      if (payload === undefined) return undefined;
      made[at] = payload;
      yield payload;
    }
  }

  return () => {
    if (made.length === 0 && refused === undefined) {
      // The first profile keeps every value, so if it can be serialised, the others can too.
      const first = firstOf(source);
      if (isRefusal(first)) refused = first;
      else made.push(first);
    }
    return refused ?? all();
  };
}

function firstOf(source: Generator<Payload, undefined>): Payload | SignatureRefusal {
  try {
    return source.next().value ?? refusal('malformed-json', 'the card has no canonical form');
  } catch (error) {
    if (error instanceof TypeError) return refusal('malformed-json', error.message);
    throw error;
  }
}

function bestOf(attempts: readonly Attempt[]): Attempt {
  return attempts.reduce((best, attempt) => (rank(attempt) > rank(best) ? attempt : best), {});
}

function rank({ binding, ended }: Attempt): number {
  if (binding !== undefined) return binding.reason === 'Bound' ? 100 : 99;
  return ended === undefined ? -1 : steps.indexOf(ended.step);
}

function succeeded(attempt: Attempt): Verification | undefined {
  const { header, path, identity, payload, binding } = attempt;
  if (header === undefined || path === undefined || identity === undefined) return undefined;
  if (payload === undefined || binding === undefined) return undefined;
  return {
    isValid: true,
    isBound: binding.reason === 'Bound',
    binding,
    spiffeId: identity.text,
    ...(header.keyId === undefined ? {} : { keyId: header.keyId }),
    algorithm: header.algorithm.name,
    profile: payload.profile,
    expires: new Date(path.expires),
    card: { ...payload.tree, signatures: [{ protected: header.protected, signature: header.encoded }] },
    unsigned: payload.unsigned,
  };
}

function failed(attempts: readonly Attempt[], best: Attempt): Verification {
  const { reason, detail } = best.ended?.refusal ?? refusal('no-signature', 'no signature was tried');
  const isOne = attempts.length === 1;
  const reported = isOne
    ? detail
    : `none of ${attempts.length} signatures is valid; the ${ordinal(attempts.indexOf(best))}: ${detail}`;
  return { isValid: false, ...refusal(reason, reported) };
}

function ordinal(at: number): string {
  return ['first', 'second', 'third', 'fourth', 'fifth', 'sixth', 'seventh', 'eighth'][at] ?? `${at + 1}th`;
}

/**
 * Returns the SHA-256, in hex, of a card's canonical JSON (RFC 8785) without `signatures`. The card must come from
 * `readCard`.
 */
export function cardHash(card: JsonObject): string {
  return sha256Hex(payloadOf(card, 'jcs').text);
}
