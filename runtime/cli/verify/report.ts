/** Formats the result of verifying a card, as a table of steps or as one JSON object. */

import type { KeyObject } from 'node:crypto';
import { plainText } from '../../encoding/plain-text.ts';
import { kubeTime } from '../../encoding/time.ts';
import { readCard } from '../../signature/document.ts';
import { isRefusal } from '../../signature/refusal.ts';
import {
  type Attempt,
  attemptsOf,
  steps,
  type Verification,
  type VerificationStep,
  type VerifyOptions,
  verifyCard,
} from '../../signature/verify.ts';

/**
 * The output of `--json`. `verified` means that the signature is valid and that the signer is allowed to sign this
 * card.
 */
export interface VerifyReport {
  readonly verified: boolean;
  readonly bound: boolean;
  /** Whether the signature and its certificate chain are valid, regardless of who signed. */
  readonly signatureValid: boolean;
  readonly spiffeId: string | null;
  readonly keyId: string | null;
  readonly algorithm: string | null;
  readonly profile: string | null;
  readonly expires: string | null;
  /** `ok`, or the reason why the card is not verified. */
  readonly reason: string;
  readonly detail: string;
  /** JSON pointers to the parts of the card that the signature does not cover. */
  readonly unsigned: readonly string[];
}

export interface Judged {
  readonly verdict: VerifyReport;
  /** One attempt per signature that was tried. */
  readonly attempts: readonly Attempt[];
}

export function judged(body: Uint8Array, options: VerifyOptions): Judged {
  const read = readCard(body);
  if ('refused' in read) return { verdict: verdictOf({ isValid: false, ...read }), attempts: [] };
  const attempts = attemptsOf(read.card, options);
  return { verdict: verdictOf(verifyCard(read.card, options)), attempts: isRefusal(attempts) ? [] : attempts };
}

const bindingReasons = {
  Bound: 'ok',
  TrustDomainMismatch: 'trust-domain-mismatch',
  WorkloadMismatch: 'workload-mismatch',
} as const;

const unknown = { spiffeId: null, keyId: null, algorithm: null, profile: null, expires: null, unsigned: [] } as const;

function verdictOf(result: Verification): VerifyReport {
  if (!result.isValid) {
    const { reason, detail } = result;
    return { verified: false, bound: false, signatureValid: false, ...unknown, reason, detail };
  }
  const { isBound, binding, spiffeId, keyId = null, algorithm, profile, expires, unsigned } = result;
  return {
    verified: isBound,
    bound: isBound,
    signatureValid: true,
    spiffeId,
    keyId,
    algorithm,
    profile,
    expires: kubeTime(expires),
    reason: bindingReasons[binding.reason],
    detail: binding.message,
    unsigned,
  };
}

const titles: Readonly<Record<VerificationStep, string>> = {
  header: 'protected header',
  chain: 'certificate chain',
  identity: 'SPIFFE ID',
  key: 'key and algorithm',
  payload: 'canonical payload',
  input: 'signing input',
  signature: 'signature',
};

/** Formats the steps and the verdict for the terminal. */
export function tableOf({ verdict, attempts }: Judged): string {
  const { verified, reason, detail, expires, unsigned } = verdict;
  const lines = attempts.flatMap((attempt, at) => [
    ...(attempts.length > 1 ? [`signature ${at + 1}`] : []),
    ...attemptLines(attempt),
  ]);
  const left =
    unsigned.length === 0
      ? []
      : [`not covered by the signature: ${unsigned.map((each) => plainText(each, 200)).join(', ')}`];
  const end = verified ? `verified until ${expires}` : `not verified (${reason}): ${detail}`;
  return `${[...lines, ...left, end].join('\n')}\n`;
}

/** Returns a line for each step. Steps after a failed one did not run and are marked with `-`. */
function attemptLines(attempt: Attempt): readonly string[] {
  const { ended, binding } = attempt;
  const last = ended === undefined ? steps.length : steps.indexOf(ended.step);
  const taken = steps.map((step, at) => {
    if (at < last) return row(at + 1, titles[step], 'pass', notes[step](attempt));
    if (at > last || ended === undefined) return row(at + 1, titles[step], '-', '');
    return row(at + 1, titles[step], 'FAIL', `${ended.refusal.reason}: ${ended.refusal.detail}`);
  });
  if (binding === undefined) return taken;
  const isBound = binding.reason === 'Bound';
  return [...taken, row(undefined, 'identity binding', isBound ? 'pass' : 'FAIL', binding.message)];
}

function row(number: number | undefined, title: string, mark: string, note: string): string {
  return `  ${String(number ?? '').padStart(1)}  ${title.padEnd(18)} ${mark.padEnd(4)}  ${note}`.trimEnd();
}

/** The note that is printed for each step that passed. */
const notes: Readonly<Record<VerificationStep, (attempt: Attempt) => string>> = {
  header: ({ header }) => `${header?.algorithm.name}, ${header?.x5c.length} in x5c, kid ${header?.keyId ?? 'none'}`,
  chain: ({ path }) =>
    `${path?.certificates.length} certificates with the anchor, valid until ${kubeTime(new Date(path?.expires ?? 0))}`,
  identity: ({ identity }) => plainText(identity?.text ?? '', 300),
  key: ({ header, path }) => `the ${keyName(path?.leaf.publicKey)} key of the leaf fits ${header?.algorithm.name}`,
  payload: ({ payload }) => (payload === undefined ? 'computed in every accepted form' : `profile ${payload.profile}`),
  input: () => 'the protected header as served, and the payload',
  signature: () => 'made by the key of the leaf certificate',
};

function keyName(key: KeyObject | undefined): string {
  return key?.asymmetricKeyDetails?.namedCurve ?? (key?.asymmetricKeyType ?? '').toUpperCase();
}
