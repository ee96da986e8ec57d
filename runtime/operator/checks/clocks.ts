/** Compares the issuer's clock with those of the API server and of agents' pods. */

import { failed, type OperatorCheck, type Outcome, ok, unknown } from '../../api/checks.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import type { ClockOffset } from '../../process/clock-offset.ts';

/** What tokens tolerate, but not less than can be measured. */
export function toleratedSkewMs({ identity }: PlatformConfig): number {
  return Math.max(identity.clockSkewSeconds, 10) * 1_000;
}

/** `90 s ahead of`, `90 s behind`. */
export function skewText(ms: number): string {
  return `${Math.round(Math.abs(ms) / 1_000)} s ${ms > 0 ? 'ahead of' : 'behind'}`;
}

const remedy = ({ identity }: PlatformConfig) =>
  `Tokens are refused as expired or not yet valid beyond identity.clockSkewSeconds (${identity.clockSkewSeconds}). Synchronize the clocks by NTP.`;

export function issuerClock(
  issuer: ClockOffset | undefined,
  apiServer: ClockOffset | undefined,
  config: PlatformConfig,
): Outcome {
  // Keycloak sends none, unless a proxy before it adds one.
  if (issuer === undefined) return ok("The issuer's clock is not compared: no answer of it had a Date header.");
  if (apiServer === undefined) return unknown('The API server has not told its time.');
  const skewMs = Math.max(0, issuer.minMs - apiServer.maxMs) + Math.min(0, issuer.maxMs - apiServer.minMs);
  if (Math.abs(skewMs) <= toleratedSkewMs(config)) return ok("The issuer's clock agrees with the API server's.");
  return failed(
    `The clock of the issuer at ${config.identity.url} is ${skewText(skewMs)} the API server's. ${remedy(config)}`,
  );
}

export interface PodSkew {
  readonly namespace: string;
  readonly pod: string;
  /** The issuer's clock less the pod's. */
  readonly clockSkewMs: number;
}

/** The worst pod of each namespace, since only those who may see the namespace are told. */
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
