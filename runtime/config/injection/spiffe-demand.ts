/**
 * Tells whether any setting asks for a SPIFFE identity. If none does, it is not a problem that a cluster has no SPIRE.
 */

import { labels } from '../../api/names.ts';
import type { Effective } from '../layers.ts';

/** Returns the first setting that cannot work without a SPIFFE identity, or undefined if there is none. */
export function spiffeNeed({ config }: Effective): string | undefined {
  if (config.mtls.mode === 'strict') return 'mtls.mode: strict';
  if (config.identity.clientAuth === 'spiffe') return 'identity.clientAuth: spiffe';
  return config.tokenExchange.routes.some(({ mtls }) => mtls === 'required')
    ? 'a route with mtls: required'
    : undefined;
}

/**
 * Returns the first setting or pod label that needs an identity or shows that the user expects one, or undefined if
 * there is none.
 */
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
