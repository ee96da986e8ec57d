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
  /** Of a result about a team's pod, which only those who may see the namespace get. */
  readonly namespace?: string;
}

export const ok = (message: string): Outcome => ({ result: 'ok', message });
export const warning = (message: string): Outcome => ({ result: 'warning', message });
export const failed = (message: string): Outcome => ({ result: 'failed', message });
export const unknown = (message: string): Outcome => ({ result: 'unknown', message });
