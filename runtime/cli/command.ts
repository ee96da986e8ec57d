/** The interfaces that a command implements. */

import type { Arguments, Flag } from './arguments.ts';

/** The standard streams of a command. */
export interface Terminal {
  readonly stdin: AsyncIterable<Uint8Array>;
  out(text: string): void;
  /** Writes one line to standard error. */
  err(line: string): void;
  /**
   * `withProgress` calls this every second during long work, and with undefined at the end. If it is absent, no
   * progress is shown.
   */
  progress?(line: string | undefined): void;
}

export interface Command {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  readonly usage: string;
  /** The paragraphs that `--help` prints before the flags. */
  readonly help: string;
  /**
   * How shells complete the positional argument: `FILE` completes paths, `a|b` completes those words, and any other
   * value completes nothing.
   */
  readonly argument?: string;
  readonly flags: readonly Flag[];
  /** Imports the implementation lazily, so that `--help` stays fast. */
  load(): Promise<Program>;
}

export interface Program {
  /** Returns the exit code. Throws `CliError` for wrong usage. */
  run(given: Arguments, terminal: Terminal, commands: readonly Command[]): Promise<number>;
}
