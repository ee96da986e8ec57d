/**
 * The result of each step of `prepare-realm`. A step checks one thing in Keycloak, and the command prints one line for
 * it.
 */

/** `message` names the thing that was checked and, if there is a problem, says what to do. */
export interface StepResult {
  readonly result: 'ok' | 'created' | 'differs' | 'failed' | 'unknown';
  readonly message: string;
  /** Additional lines to print below the message. */
  readonly details?: readonly string[];
}

export type Step = StepResult | { readonly result: 'missing'; readonly message: string; create(): Promise<unknown> };

export const ok = (message: string): StepResult => ({ result: 'ok', message });
export const differs = (message: string): StepResult => ({ result: 'differs', message });
export const unknown = (message: string): StepResult => ({ result: 'unknown', message });
export const failed = (message: string, details: readonly string[] = []): StepResult => ({
  result: 'failed',
  message,
  details,
});
export const missing = (message: string, create: () => Promise<unknown>): Step => ({
  result: 'missing',
  message,
  create,
});

/** Whether the step found a problem that a person must fix before the command can go on. */
export const isObstacle = ({ result }: Step): boolean => result === 'differs' || result === 'failed';
