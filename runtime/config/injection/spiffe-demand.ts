/** Tells whether any setting asks for a SPIFFE identity. If none does, a cluster without SPIRE lacks nothing. */

import { labels } from '../../api/names.ts';
import type { Effective } from '../layers.ts';

/** The first setting that cannot work without an identity; undefined if there is none. */
export function spiffeNeed({ config }: Effective): string | undefined {
  if (config.mtls.mode === 'strict') return 'mtls.mode: strict';
  if (config.identity.clientAuth === 'spiffe') return 'identity.clientAuth: spiffe';
  return config.tokenExchange.routes.some(({ mtls }) => mtls === 'required')
    ? 'a route with mtls: required'
    : undefined;
}

/** The name of the first setting or pod label that asks for an identity; undefined if there is none. */
export function spiffeDemand(
  effective: Effective,
  podLabels: Readonly<Record<string, string>> = {},
): string | undefined {
  const { config, gates, origins } = effective;
  const isSet = (path: string) => (origins.get(path)?.layer ?? 'default') !== 'default';
  const rows: readonly (readonly [name: string, asks: boolean])[] = [
    ...Object.keys(config.spiffe).map((key) => [`spiffe.${key}`, isSet(`spiffe.${key}`)] as const),
    ['featureGates.spiffeHelper: true', gates.spiffeHelper && isSet('featureGates.spiffeHelper')],
    [`the pod label ${labels.spiffeHelperInject}`, podLabels[labels.spiffeHelperInject] === 'true'],
  ];
  return spiffeNeed(effective) ?? rows.find(([, asks]) => asks)?.[0];
}
