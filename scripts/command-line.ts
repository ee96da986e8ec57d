/** Parses the flags of this checkout's scripts, so that they all handle `--help` and wrong usage in the same way. */

import { type ParseArgsConfig, parseArgs } from 'node:util';

/**
 * Returns the values of the flags. For `--help` it prints `usage` and exits with code 0. For wrong usage it exits with
 * code 2.
 */
export function parseCommandLine<const T extends NonNullable<ParseArgsConfig['options']>>(usage: string, options: T) {
  try {
    const { values } = parseArgs({ options: { ...options, help: { type: 'boolean', short: 'h' } }, strict: true });
    if ('help' in values && values.help === true) {
      process.stdout.write(usage);
      return process.exit(0);
    }
    return values as ReturnType<typeof parseArgs<{ options: T }>>['values'];
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}`);
    return process.exit(2);
  }
}
