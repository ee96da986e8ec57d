/**
 * The `proxy-init` container. It installs the iptables rules that redirect the pod's traffic to Envoy, reads them back
 * to verify them, and logs the result.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { CodedError, errorCode } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';
import { type Backend, backendChoice, backends, type Evidence, isNode } from './backend.ts';
import { type CaptureSettings, captureSettings } from './capture-settings.ts';
import { extrasToTry, missingExtrasWarnings } from './extras.ts';
import { type FailedCommand, type Failure, type FailureKind, failureOf, mostInformative } from './failure.ts';
import { checkText, removalText, restoreText } from './restore.ts';
import { captureRules, type Extras, type Family, families, type Rule } from './rules.ts';
import { deviations, type Holds, savedTables } from './saved.ts';

/**
 * Returns the exit code of the container. It is 0 only if every rule was verified, so that the application never starts
 * without traffic capture.
 */
export function proxyInit(env: Readonly<Record<string, string | undefined>>, log: Log): 0 | 1 {
  try {
    capture(captureSettings(env), log);
    return 0;
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    log.error(`traffic not captured: ${error.message}`, { code: error.code });
    return 1;
  }
}

/** Uses the first backend that accepts the rules, and removes leftovers of failed attempts and earlier runs. */
function capture(settings: CaptureSettings, log: Log): void {
  const evidence: Evidence = { wanted: settings.backend, saved: savedRules(), modules: readProcFile('/proc/modules') };
  if (isNode(evidence)) {
    throw new CodedError(
      'CAPTURE_FAILED',
      "the pod uses the node's network namespace, so its traffic cannot be captured: run the pod without hostNetwork",
    );
  }
  const { order, because } = backendChoice(evidence);
  const failures: Failure[] = [];
  for (const backend of order) {
    const outcome = captureWithBestExtras(backend, settings, evidence.saved[backend] ?? '');
    if ('rules' in outcome) {
      for (const other of backends) if (other !== backend) clear(other);
      const { ipv6, rules, warning, extras } = outcome;
      for (const message of missingExtrasWarnings(extras)) log.warn(message);
      if (warning !== undefined) log.warn('IPv6 is not captured: the pod has no IPv6 address', { why: warning });
      log.info('traffic captured', {
        backend,
        because: failures.length > 0 ? 'the other refused' : because,
        ipv6,
        rules,
      });
      return;
    }
    log.warn('backend refused the rules', { backend, why: outcome.sentence });
    failures.push(outcome);
    clear(backend);
  }
  throw new CodedError('CAPTURE_FAILED', mostInformative(failures)?.sentence ?? 'no backend was tried');
}

interface Captured {
  readonly ipv6: Ipv6;
  readonly extras: Extras;
  /** The number of IPv4 and IPv6 rules, not counting the jumps into our chains. */
  readonly rules: number;
  /** Why the IPv6 rules could not be installed. This is only a warning, because the pod has no IPv6 address. */
  readonly warning?: string;
}

/** The failures that a missing kernel module can cause. */
const missingModuleFailures: readonly FailureKind[] = ['no-match', 'no-table', 'no-backend', 'other'];

/**
 * Installs the rules with as many optional features as the kernel supports. If every attempt fails, returns the last
 * failure.
 */
function captureWithBestExtras(backend: Backend, settings: CaptureSettings, saved: string): Captured | Failure {
  const [best, ...fewer] = extrasToTry(savedTables(saved));
  let outcome = captureWith(backend, settings, best);
  for (const extras of fewer) {
    if ('rules' in outcome || !missingModuleFailures.includes(outcome.kind)) break;
    clear(backend);
    outcome = captureWith(backend, settings, extras);
  }
  return outcome;
}

function captureWith(backend: Backend, settings: CaptureSettings, extras: Extras): Captured | Failure {
  const ipv6 = ipv6In(readProcFile('/proc/net/if_inet6'));
  const v4 = captureFamily(backend, 'ipv4', captureRules(settings, 'ipv4', extras));
  if (typeof v4 !== 'number') return v4;
  if (ipv6 === 'off') return { ipv6, extras, rules: v4 };
  const v6 = captureFamily(backend, 'ipv6', captureRules(settings, 'ipv6', extras));
  if (typeof v6 === 'number') return { ipv6, extras, rules: v4 + v6 };
  return ipv6 === 'unused' ? { ipv6, extras, rules: v4, warning: v6.sentence } : v6;
}

/** Installs and verifies the rules of one IP family. Returns the number of rules, or the failure. */
function captureFamily(backend: Backend, family: Family, rules: readonly Rule[]): number | Failure {
  const before = save(backend, family);
  if ('command' in before) return failureOf(before);
  const restored = restore(backend, family, restoreText(rules, savedTables(before.text)));
  if (restored !== undefined) return failureOf(restored);
  const after = save(backend, family);
  if ('command' in after) return failureOf(after);
  const holds: Holds = (table, rule) => restore(backend, family, checkText(table, rule)) === undefined;
  const [wrong] = deviations(rules, savedTables(after.text), holds);
  if (wrong === undefined) return rules.length;
  const sentence = `${family} rules differ from those that were written: ${wrong}. Another program changes the rules of this pod, or the kernel ignored ours`;
  return { kind: 'other', sentence };
}

/**
 * Removes our chains from a backend. Errors are ignored, because a backend that does not work has none of our rules.
 */
function clear(backend: Backend): void {
  for (const family of families) {
    const current = save(backend, family);
    const text = 'text' in current ? removalText(savedTables(current.text)) : '';
    if (text !== '') restore(backend, family, text);
  }
}

function savedRules(): Evidence['saved'] {
  const textOf = (backend: Backend) => {
    const saved = save(backend, 'ipv4');
    return 'text' in saved ? saved.text : undefined;
  };
  return { nft: textOf('nft'), legacy: textOf('legacy') };
}

const prefix = { ipv4: 'iptables', ipv6: 'ip6tables' } as const;
const timeoutMs = 30_000;
/** How long to wait if another program holds the iptables lock. */
const lockSeconds = 10;

function save(backend: Backend, family: Family): { readonly text: string } | FailedCommand {
  return run(`${prefix[family]}-${backend}-save`, []);
}

/** Returns undefined on success. */
function restore(backend: Backend, family: Family, text: string): FailedCommand | undefined {
  const result = run(`${prefix[family]}-${backend}-restore`, ['--noflush', '--wait', String(lockSeconds)], text);
  return 'command' in result ? result : undefined;
}

function run(program: string, args: readonly string[], input = ''): { readonly text: string } | FailedCommand {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    input,
    encoding: 'utf8',
    timeout: timeoutMs,
    maxBuffer: 64 * 1024 * 1024,
  });
  if (status === 0 && error === undefined) return { text: stdout };
  return { command: [program, ...args].join(' '), output: `${stderr}\n${stdout}`, errorCode: errorCode(error) };
}

/** Reads a file in `/proc`. Returns undefined if this kernel does not have the file. */
function readProcFile(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * The state of IPv6 in the pod. It is `off` if the kernel has no IPv6, `unused` if the only address is loopback, and
 * `on` otherwise.
 */
type Ipv6 = 'off' | 'unused' | 'on';

/**
 * Parses `/proc/net/if_inet6`; pass undefined if that file does not exist. A link-local address counts as `on`, because
 * another pod on the same bridge can connect to it.
 */
export function ipv6In(addresses: string | undefined): Ipv6 {
  if (addresses === undefined) return 'off';
  const scopes = addresses
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => line.trim().split(/\s+/)[3]);
  return scopes.some((scope) => scope !== hostScope) ? 'on' : 'unused';
}

/** The scope of `::1`. */
const hostScope = '10';
