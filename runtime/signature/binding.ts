/** Checks identity binding: whether the signer's SPIFFE ID is allowed to sign this card. */

import { plainText } from '../encoding/plain-text.ts';
import type { SpiffeId } from './x509/spiffe-id.ts';

export interface ExpectedIdentity {
  /** The signer's trust domain must equal this exactly. If it is empty, no signer matches. */
  readonly trustDomain: string;
  /** The workload that must have signed. If absent, any workload in the trust domain may sign. */
  readonly workload?: { readonly namespace: string; readonly serviceAccount: string };
}

export interface Binding {
  readonly reason: 'Bound' | 'TrustDomainMismatch' | 'WorkloadMismatch';
  /** Explains the result and, after a mismatch, what to do. */
  readonly message: string;
}

export function bindingOf({ text, trustDomain }: SpiffeId, expected: ExpectedIdentity): Binding {
  const { workload } = expected;
  if (trustDomain !== expected.trustDomain) {
    const wanted =
      expected.trustDomain === ''
        ? 'no trust domain is configured'
        : `the trust domain must be ${expected.trustDomain}: sign it with an SVID of that trust domain, or set the signer's in spec.identityBinding.trustDomain`;
    return { reason: 'TrustDomainMismatch', message: `the card is signed by ${shown(text)}; ${wanted}` };
  }
  if (workload === undefined) return { reason: 'Bound', message: `the card is signed by ${shown(text)}` };
  const wanted = `spiffe://${trustDomain}/ns/${workload.namespace}/sa/${workload.serviceAccount}`;
  if (text === wanted) return { reason: 'Bound', message: `the card is signed by ${shown(text)}, the workload itself` };
  return {
    reason: 'WorkloadMismatch',
    message: `the card is signed by ${shown(text)}; the workload is ${shown(wanted)}: sign it with the workload's own SVID`,
  };
}

function shown(id: string): string {
  return plainText(id, 300);
}
