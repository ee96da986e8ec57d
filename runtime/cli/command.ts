/** The interfaces that a command implements. */

import type { Arguments, Flag } from './arguments.ts';

/** The standard streams of a command. */
export interface Terminal {
  readonly stdin: AsyncIterable<Uint8Array>;
  out(text: string): void;
  /** One line. */
  err(line: string): void;
  /** For `withProgress`: the state of long work each second, then undefined. Without it no progress is shown. */
  progress?(line: string | undefined): void;
}

export interface Command {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  readonly usage: string;
  /** Paragraphs of `--help`, before the flags. */
  readonly help: string;
  /** What the positional argument is, for completion: `FILE` completes paths, `a|b` these words, anything else nothing. */
  readonly argument?: string;
  readonly flags: readonly Flag[];
  /** Imports the implementation lazily, so that `--help` stays fast. */
  load(): Promise<Program>;
}

export interface Program {
  /** Returns the exit code. Throws `CliError` for wrong usage. */
  run(given: Arguments, terminal: Terminal, commands: readonly Command[]): Promise<number>;
}
