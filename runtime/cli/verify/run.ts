/** `rossoctl verify`: verifies a signed agent card in the same way as the operator. It needs no cluster. */

import { bindingScopes } from '../../api/agent-card.ts';
import { trustDomainPattern } from '../../api/agent-runtime.ts';
import { isObject } from '../../encoding/json.ts';
import type { VerifyOptions } from '../../signature/verify.ts';
import { bundleText, parseTrustBundle, type TrustBundle } from '../../signature/x509/trust-bundle.ts';
import { type Arguments, cardFile, givenNamespace, required, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { documentsOf, type SourceText } from '../input/documents.ts';
import { readCardFile, readInput, refuseRepeatedStdin } from '../input/files.ts';
import { judged, tableOf } from './report.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const card = cardFile(given);
  const bundleFile = required(given, 'bundle', 'the file with the trust bundle');
  refuseRepeatedStdin([card, bundleFile]);
  const settings = settingsOf(given);
  const bundle = bundleOf(await readInput(bundleFile, terminal.stdin), valueOf(given, 'bundle-key') ?? '');
  for (const warning of bundle.warnings) terminal.err(`trust bundle: ${warning}`);
  const result = judged(await readCardFile(card, terminal), { bundle, ...settings });
  const { verdict } = result;
  terminal.out(given.switches.has('json') ? `${JSON.stringify(verdict, undefined, 2)}\n` : tableOf(result));
  return verdict.verified ? exitCodes.ok : exitCodes.denied;
}

function settingsOf(given: Arguments): Omit<VerifyOptions, 'bundle'> {
  const trustDomain = required(given, 'trust-domain', 'the trust domain whose identities may sign');
  if (!new RegExp(trustDomainPattern).test(trustDomain)) {
    throw new CliError(
      `--trust-domain: ${JSON.stringify(trustDomain)} is not a valid trust domain; use lower-case letters, digits, dots, dashes and underscores, without spiffe://`,
    );
  }
  const profiles = oneOf(given, 'profiles', ['all', 'jcs']);
  return { trustDomain, now: timeOf(valueOf(given, 'now')), profiles, ...workloadOf(given) };
}

function workloadOf(given: Arguments): Pick<VerifyOptions, 'workload'> {
  const scope = oneOf(given, 'scope', bindingScopes);
  if (scope === 'trustDomain') {
    const idle = ['namespace', 'service-account'].find((name) => valueOf(given, name) !== undefined);
    if (idle !== undefined) throw new CliError(`--${idle} has no effect without --scope workload`);
    return {};
  }
  const namespace = required(given, 'namespace', 'the namespace of the workload');
  givenNamespace(given);
  const serviceAccount = required(given, 'service-account', 'the ServiceAccount of the workload');
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(serviceAccount)) {
    const allowed = 'lower-case letters, digits, dashes and dots';
    throw new CliError(
      `--service-account: ${JSON.stringify(serviceAccount)} is not a valid ServiceAccount name; use ${allowed}`,
    );
  }
  return { workload: { namespace, serviceAccount } };
}

/** Returns the flag's value, which must be one of `values`. The first is the default. */
function oneOf<T extends string>(given: Arguments, flag: string, values: readonly [T, ...(readonly T[])]): T {
  const value = valueOf(given, flag) ?? values[0];
  const found = values.find((each) => each === value);
  if (found === undefined) throw new CliError(`--${flag}: ${JSON.stringify(value)} is not one of ${values.join(', ')}`);
  return found;
}

const rfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/;

/** Rejects February 30 and hour 24, which `Date` would silently roll over. */
function isOnCalendar(text: string): boolean {
  const [, date = '', hour = ''] = /^(.{10}).(..)/.exec(text) ?? [];
  return hour < '24' && new Date(`${date}T00:00:00Z`).toISOString().startsWith(date);
}

function timeOf(text: string | undefined): Date {
  if (text === undefined) return new Date();
  const time = new Date(text);
  if (!rfc3339.test(text) || Number.isNaN(time.getTime()) || !isOnCalendar(text)) {
    throw new CliError(`--now: ${JSON.stringify(text)} is not a valid time; write it like 2026-12-15T12:00:00Z`);
  }
  return time;
}

/**
 * Reads PEM, a SPIFFE bundle, or a ConfigMap that holds one. Throws `CliError` for a ConfigMap without a bundle. An
 * empty bundle is valid and trusts nothing.
 */
function bundleOf(source: SourceText, key: string): TrustBundle {
  if (!isManifest(source.text)) {
    if (key !== '') throw new CliError(`--bundle-key is for a ConfigMap, and ${source.file} is not one`);
    return parseTrustBundle(source.text);
  }
  const maps = documentsOf([source]).filter(({ kind }) => kind === 'ConfigMap');
  const [map] = maps;
  if (map === undefined)
    throw new CliError(`${source.file} holds Kubernetes objects, but no ConfigMap with a trust bundle`);
  if (maps.length > 1)
    throw new CliError(`${source.file} holds ${maps.length} ConfigMaps; give the one with the trust bundle`);
  const texts = textsOf(map.object['data']);
  const found = bundleText(texts, key, isObject(map.object['binaryData']) ? Object.keys(map.object['binaryData']) : []);
  if ('text' in found) return parseTrustBundle(found.text);
  const remedy = Object.keys(texts).length > 1 ? '; name the key with --bundle-key' : '';
  throw new CliError(`${map.origin}: ${found.problem}${remedy}`);
}

/** Looks for both `apiVersion` and `kind`, which neither PEM nor a SPIFFE bundle has. */
function isManifest(text: string): boolean {
  return ['apiVersion', 'kind'].every((name) => new RegExp(`^"?${name}"?\\s*:|[{,]\\s*"${name}"\\s*:`, 'm').test(text));
}

function textsOf(data: unknown): Readonly<Record<string, string>> {
  const entries = isObject(data) ? Object.entries(data) : [];
  return Object.fromEntries(entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
}
