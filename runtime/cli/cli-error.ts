/** The exit codes, and the error that ends a command with a one-line message. */

/**
 * `denied` is any negative result, such as a failed check. `usage` also covers unreadable input. Only `inject
 * --exit-code` uses `notInjected`.
 */
export const exitCodes = { ok: 0, denied: 1, usage: 2, notInjected: 3 } as const;

export interface CliErrorDetails extends ErrorOptions {
  /** The same command may succeed a moment later, so `--wait` keeps waiting. */
  readonly isTransient?: boolean;
  /** The next step for the user, which becomes the last sentence of the message. */
  readonly remedy?: string;
}

/** An error in the usage or the input. It is printed as one line and gives exit code 2. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly isTransient: boolean;
  /** The message without the remedy. */
  readonly problem: string;

  constructor(problem: string, details: CliErrorDetails = {}) {
    super(details.remedy === undefined ? problem : `${problem}. ${details.remedy}`, details);
    this.problem = problem;
    this.isTransient = details.isTransient ?? false;
  }
}
