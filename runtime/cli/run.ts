/** The entry point of the CLI. It runs `main` with the arguments and standard streams of this process. */

import { exitCodes } from './cli-error.ts';
import { main } from './main.ts';
import { terminalOn } from './progress.ts';

/** Standard output closing early (`| head`) is not an error, but a full disk is. */
process.stdout.on('error', ({ code = 'unknown reason' }: NodeJS.ErrnoException) => {
  if (code === 'EPIPE') return;
  process.stderr.write(`rossoctl: standard output cannot be written: ${code}\n`);
  process.exit(exitCodes.usage);
});

process.exitCode = await main(process.argv.slice(2), terminalOn(process));
