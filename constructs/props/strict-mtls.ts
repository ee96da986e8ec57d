/**
 * Detects strict mutual TLS on a platform whose feature gates turn SPIFFE identities off. The webhook would reject
 * every affected pod.
 */

import { type FeatureGates, gateDefaults } from '../../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { defined } from './refusal.ts';

type Gates = Partial<FeatureGates>;

/** Returns true if pods of this type get the proxy but no SPIFFE identity. */
export function lacksIdentity(gates: Gates = {}, type: 'agent' | 'tool' = 'agent'): boolean {
  const { globalEnabled, envoyProxy, injectTools, spiffeHelper } = { ...gateDefaults, ...(defined(gates) as Gates) };
  return globalEnabled && envoyProxy && !spiffeHelper && (type === 'agent' || injectTools);
}

/** Returns the error message. `permissive` is the setting with which the user can select permissive mode. */
export function strictProblem(permissive: string): string {
  return `strict needs an identity, which no pod gets with featureGates.spiffeHelper: false, so every pod would be refused: set spiffeHelper: true, or ${permissive}`;
}

/** The paths are relative to the configuration. */
export function strictViolations(config: Pick<PartialConfig, 'mtls'> = {}, gates?: Gates): readonly Violation[] {
  if (config.mtls?.mode !== 'strict' || !lacksIdentity(gates)) return [];
  return [{ path: 'mtls.mode', message: strictProblem('mtls.mode: permissive') }];
}
