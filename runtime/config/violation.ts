/** The result type of all configuration checks. */

/** One mistake in a configuration. `path` is a dotted path, or empty for the whole document. */
export interface Violation {
  readonly path: string;
  /** The line number, starting at 1, if the configuration was parsed from text. */
  readonly line?: number | undefined;
  /** What is wrong and what is allowed, without the path. */
  readonly message: string;
}
