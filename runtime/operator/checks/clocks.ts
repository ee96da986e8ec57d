/** The check `clocks`: compares the token issuer's clock with the clocks of the API server and of the agents' pods. */

import { type CheckOutcome, failed, type OperatorCheck, ok, unknown } from '../../api/checks.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import type { ClockOffset } from '../../process/clock-offset.ts';

/**
 * Returns the skew that token validation tolerates, but at least 10 s, because smaller differences cannot be measured
 * reliably.
 */
export function toleratedSkewMs({ identity }: PlatformConfig): number {
  return Math.max(identity.clockSkewSeconds, 10) * 1_000;
}

/** Formats a skew as `90 s ahead of` or `90 s behind`. */
export function skewText(ms: number): string {
  return `${Math.round(Math.abs(ms) / 1_000)} s ${ms > 0 ? 'ahead of' : 'behind'}`;
}

const remedy = ({ identity }: PlatformConfig) =>
  `Tokens are refused as expired or not yet valid beyond identity.clockSkewSeconds (${identity.clockSkewSeconds}). Synchronize the clocks by NTP.`;

export function issuerClock(
  issuer: ClockOffset | undefined,
  apiServer: ClockOffset | undefined,
  config: PlatformConfig,
): CheckOutcome {
  // Keycloak sends no Date header, unless a proxy in front of it adds one.
  if (issuer === undefined) return ok("The issuer's clock is not compared: its response had no Date header.");
  if (apiServer === undefined) return unknown("The API server's time could not be read.");
  const skewMs = Math.max(0, issuer.minMs - apiServer.maxMs) + Math.min(0, issuer.maxMs - apiServer.minMs);
  if (Math.abs(skewMs) <= toleratedSkewMs(config)) return ok("The issuer's clock agrees with the API server's.");
  return failed(
    `The clock of the issuer at ${config.identity.url} is ${skewText(skewMs)} the API server's. ${remedy(config)}`,
  );
}

export interface PodSkew {
  readonly namespace: string;
  readonly pod: string;
  /** The issuer's clock minus the pod's clock. */
  readonly clockSkewMs: number;
}

/**
 * Reports the pod with the largest skew in each namespace. Results are per namespace, because a viewer gets only those
 * for namespaces that it may see.
 */
export function podClocks(skews: readonly PodSkew[], config: PlatformConfig): readonly OperatorCheck[] {
  const skewed = skews
    .filter(({ clockSkewMs }) => Math.abs(clockSkewMs) > toleratedSkewMs(config))
    .toSorted((a, b) => Math.abs(a.clockSkewMs) - Math.abs(b.clockSkewMs));
  return [...new Map(skewed.map((each) => [each.namespace, each])).values()].map(({ namespace, pod, clockSkewMs }) => ({
    id: 'clocks',
    namespace,
    ...failed(`The clock of pod ${namespace}/${pod} is ${skewText(-clockSkewMs)} its issuer's. ${remedy(config)}`),
  }));
}
