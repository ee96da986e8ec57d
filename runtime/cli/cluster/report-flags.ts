/** Reads the flags that the reports on a cluster share: the namespace, the form of the output, and how long to wait. */

import { parseDuration } from '../../encoding/duration.ts';
import { yamlText } from '../../encoding/yaml-text.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';

export type Form = 'json' | 'yaml';

/** Undefined: all namespaces. */
export function selectedNamespace(given: Arguments): string | undefined {
  const namespace = givenNamespace(given);
  if (namespace !== undefined && given.switches.has('all-namespaces')) {
    throw new CliError('--namespace and --all-namespaces say two things; give one');
  }
  return namespace;
}

/** Undefined: text for people. */
export function formOf(given: Arguments): Form | undefined {
  const form = valueOf(given, 'output');
  if (form === undefined || form === 'json' || form === 'yaml') return form;
  throw new CliError(`--output: ${JSON.stringify(form)} is neither json nor yaml`);
}

export function textIn(form: Form, report: object): string {
  return form === 'json' ? `${JSON.stringify(report, undefined, 2)}\n` : yamlText(report);
}

const longestWaitMs = 86_400_000;

/** `unit` is that of a plain number. Without it one is refused. */
export function waitMsOf(given: Arguments, unit = ''): number | undefined {
  const wait = valueOf(given, 'wait');
  const waitMs = wait === undefined ? undefined : parseDuration(wait.replace(/^\d+$/, `$&${unit}`));
  if (wait !== undefined && (waitMs === undefined || waitMs > longestWaitMs)) {
    throw new CliError(`--wait: ${JSON.stringify(wait)} is no duration of up to 24h, such as 90s or 5m`);
  }
  return waitMs;
}
