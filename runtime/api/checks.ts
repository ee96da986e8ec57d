/** The outcome of a check of `rossoctl doctor`, and the checks that the operator makes for it. */

export interface Outcome {
  readonly result: 'ok' | 'warning' | 'failed' | 'unknown';
  /** What was seen and, unless it is ok, what to do. */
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

export interface OperatorCheck extends Outcome {
  readonly id: OperatorCheckId;
}

/** Never rejects, and takes five seconds at most. Callers at the same time share one round. */
export type MakeChecks = () => Promise<readonly OperatorCheck[]>;

export const ok = (message: string): Outcome => ({ result: 'ok', message });
export const warning = (message: string): Outcome => ({ result: 'warning', message });
export const failed = (message: string): Outcome => ({ result: 'failed', message });
export const unknown = (message: string): Outcome => ({ result: 'unknown', message });
