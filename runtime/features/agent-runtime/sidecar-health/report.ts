/** Reduces a sidecar's `/readyz?verbose` response to what the conditions need. */

import { captureChecks } from '../../../api/capture-checks.ts';
import { type FailedCheck, readFailedChecks } from '../../../api/sidecar-health.ts';
import { isObject } from '../../../encoding/json.ts';
import { type Json, parseStrictJson } from '../../../encoding/strict-json.ts';

export type { FailedCheck };

export interface SidecarReport {
  /** Each failed check appears once. Those that keep the pod from being ready come first. */
  readonly failedChecks: readonly FailedCheck[];
  /** The application's non-loopback TCP ports, if the sidecar reports them. */
  readonly listening?: readonly number[];
  /** The TCP ports that are open on loopback, if the sidecar reports any. */
  readonly loopback?: readonly number[];
  /** The sidecar mounts the credentials Secret and tries `client-secret-next.txt` too. */
  readonly readsNextSecret?: true;
  /** The sidecar tests its own capture rules. Sidecars of earlier releases do not. */
  readonly watchesCapture?: true;
}

const maxPorts = 64;
const limits = { bytes: 65_536, depth: 8 };

/** Returns undefined if the body is not a health report. */
export function readReport(body: Uint8Array): SidecarReport | undefined {
  const parsed = parseStrictJson(body, limits);
  const report = 'violation' in parsed ? undefined : parsed.value;
  const failedChecks = readFailedChecks(report);
  if (!isObject(report) || failedChecks === undefined) return undefined;
  const [listening, loopback = []] = [portsOf(report['listening']), portsOf(report['loopback'])];
  const found: SidecarReport =
    report['readsNextSecret'] === true ? { failedChecks, readsNextSecret: true } : { failedChecks };
  const checks: readonly Json[] = Array.isArray(report['checks']) ? report['checks'] : [];
  const watchesCapture = checks.some((line) => isObject(line) && line['name'] === captureChecks.rules);
  return {
    ...found,
    ...(watchesCapture && { watchesCapture }),
    ...(listening && { listening }),
    ...(loopback.length > 0 && { loopback }),
  };
}

function portsOf(list: Json | undefined): readonly number[] | undefined {
  return Array.isArray(list) && list.length <= maxPorts
    ? list.filter((port: Json) => typeof port === 'number')
    : undefined;
}
