/** What `prepare-realm` finds, and how it says so. */

/** `message` names the thing and, unless it is ok or missing, the next step. */
export interface StepResult {
  readonly result: 'ok' | 'created' | 'differs' | 'failed' | 'unknown';
  readonly message: string;
  /** Further lines. */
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

export const isObstacle = ({ result }: Step): boolean => result === 'differs' || result === 'failed';
