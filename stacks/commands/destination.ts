/**
 * Parses `--registry`, `--load` and `--cluster`, which tell `rossoctl init` and `rossoctl image` where to send images.
 */

import { type ImageSettings, ImageSettingsSchema, imageSettingsViolations } from '../../images/settings.ts';
import { type Arguments, valueOf } from '../../runtime/cli/arguments.ts';
import { CliError } from '../../runtime/cli/cli-error.ts';
import { violationsOf } from '../../runtime/config/check.ts';

/** Undefined if none of the flags is given. Throws `CliError` for a value that a stack's settings would refuse. */
export function givenDestination(given: Arguments): ImageSettings | undefined {
  const entries = ['registry', 'load', 'cluster'].flatMap((flag) => {
    const value = valueOf(given, flag);
    return value === undefined ? [] : [[flag, value] as const];
  });
  if (entries.length === 0) return undefined;
  const settings: ImageSettings = Object.fromEntries(entries);
  const [malformed] = violationsOf(ImageSettingsSchema, settings);
  const [violation] = malformed === undefined ? imageSettingsViolations(settings) : [malformed];
  if (violation === undefined) return settings;
  throw new CliError(violation.path === '' ? violation.message : `--${violation.path}: ${violation.message}`);
}
