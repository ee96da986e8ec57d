/**
 * The result of a check of `rossoctl doctor`, and the ids of the checks that the operator runs inside the cluster on
 * its behalf.
 */

export interface CheckOutcome {
  readonly result: 'ok' | 'warning' | 'failed' | 'unknown';
  /** What the check found and, unless the result is `ok`, what to do about it. */
  readonly message: string;
}

export type OperatorCheckId =
  | 'webhook-certificate'
  | 'rights'
  | 'issuer'
  | 'issuer-keys'
  | 'trust-bundle'
  | 'dns-names'
  | 'collector'
  | 'clocks';

export interface OperatorCheck extends CheckOutcome {
  readonly id: OperatorCheckId;
  /** Set if the result concerns a team's pod. Only viewers who may see this namespace receive the result. */
  readonly namespace?: string;
}

export const ok = (message: string): CheckOutcome => ({ result: 'ok', message });
export const warning = (message: string): CheckOutcome => ({ result: 'warning', message });
export const failed = (message: string): CheckOutcome => ({ result: 'failed', message });
export const unknown = (message: string): CheckOutcome => ({ result: 'unknown', message });
