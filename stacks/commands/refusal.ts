/** How the commands of a project end when their input or the world outside does not let them finish. */

import type { Arguments } from '../../runtime/cli/arguments.ts';
import { CliError, exitCodes } from '../../runtime/cli/cli-error.ts';
import type { Terminal } from '../../runtime/cli/command.ts';
import { plainText } from '../../runtime/encoding/plain-text.ts';

/** Errors of these classes are mistakes in our code, and are reported as such. */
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
