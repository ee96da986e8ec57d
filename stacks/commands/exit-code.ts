/**
 * The error handling that the commands `init`, `image` and `synth` share. It turns an expected failure into a message
 * and an exit code.
 */

import type { Arguments } from '../../runtime/cli/arguments.ts';
import { CliError, exitCodes } from '../../runtime/cli/cli-error.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { plainText } from '../../runtime/encoding/plain-text.ts';

/** Errors of these classes are bugs in our code. They are rethrown, so that the command line reports them as such. */
const bugs = [TypeError, RangeError, ReferenceError];

/** Runs a command that takes only flags. If it fails, this prints the reason and returns exit code 1. */
export async function exitCodeOf(given: Arguments, terminal: Terminal, work: () => Promise<void>): Promise<number> {
  const [unexpected] = given.positionals;
  if (unexpected !== undefined) throw new CliError(`unexpected argument ${unexpected}; this command takes flags only`);
  try {
    await work();
    return exitCodes.ok;
  } catch (error) {
    if (!(error instanceof Error) || [CliError, ...bugs].some((kind) => error instanceof kind)) throw error;
    for (const line of `rossoctl: ${error.message}`.split('\n')) terminal.err(plainText(line));
    return exitCodes.denied;
  }
}
