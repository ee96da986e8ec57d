/** Parses the flags that several commands share: `--namespace`, `--output` and `--wait`. */

import { parseDuration } from '../../encoding/duration.ts';
import { yamlText } from '../../encoding/yaml-text.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';

export type OutputFormat = 'json' | 'yaml';

/** Returns the selected namespace, or undefined for all namespaces. */
export function selectedNamespace(given: Arguments): string | undefined {
  const namespace = givenNamespace(given);
  if (namespace !== undefined && given.switches.has('all-namespaces')) {
    throw new CliError('--namespace and --all-namespaces cannot be used together');
  }
  return namespace;
}

/** Returns the value of `--output`, or undefined for human-readable text. */
export function outputFormatOf(given: Arguments): OutputFormat | undefined {
  const format = valueOf(given, 'output');
  if (format === undefined || format === 'json' || format === 'yaml') return format;
  throw new CliError(`--output: ${JSON.stringify(format)} is neither json nor yaml`);
}

export function formatReport(format: OutputFormat, report: object): string {
  return format === 'json' ? `${JSON.stringify(report, undefined, 2)}\n` : yamlText(report);
}

const maxWaitMs = 86_400_000;

/** Parses `--wait`. A bare number gets the suffix `unit`, and is rejected if no unit is given. */
export function waitMsOf(given: Arguments, unit = ''): number | undefined {
  const wait = valueOf(given, 'wait');
  const waitMs = wait === undefined ? undefined : parseDuration(wait.replace(/^\d+$/, `$&${unit}`));
  if (wait !== undefined && (waitMs === undefined || waitMs > maxWaitMs)) {
    throw new CliError(`--wait: ${JSON.stringify(wait)} is not a duration of up to 24h, such as 90s or 5m`);
  }
  return waitMs;
}
