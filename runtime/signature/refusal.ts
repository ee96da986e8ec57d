/** Defines the result of a failed check of a signature: a machine-readable reason and an explanation for people. */

import type { SignatureReason } from '../api/conditions.ts';
import { plainText } from '../encoding/plain-text.ts';

export interface SignatureRefusal {
  readonly reason: SignatureReason;
  /** At most 1,000 characters and free of control characters, because it appears in conditions, logs and terminals. */
  readonly detail: string;
}

/** `detail` may quote untrusted text, so it is truncated and stripped of control characters. */
export function refusal(reason: SignatureReason, detail: string): SignatureRefusal {
  return { reason, detail: plainText(detail, 1000) };
}

export function isRefusal(value: object): value is SignatureRefusal {
  return 'reason' in value && 'detail' in value;
}
