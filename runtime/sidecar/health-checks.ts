/** The names of all health checks that a sidecar container reports. `docs/reference/sidecar.md` explains each of them. */

import type { Check, Health } from '../process/health.ts';

/** While one of these checks fails, the pod is not ready. */
export const readinessChecks = [
  'starting',
  'stopping',
  'envoy',
  'spiffe-identity',
  'capture-rules',
  'svid-files',
  'issuer-keys',
  'oauth-client',
  'client-identity',
] as const;

/** A failure of one of these checks is reported, but the pod stays ready. */
export const degradedChecks = [
  'issuer',
  'issuer-keys',
  'oauth-client',
  'client-authentication',
  'token-requests',
  'spiffe-identity',
  'operator',
  'capture-refusals',
  'saved-state',
  'jwt-svid',
] as const;

/** Accepts only the names above, so that a new check cannot be registered without being listed. */
export interface SidecarHealth extends Health {
  ready(name: (typeof readinessChecks)[number], check: Check): () => void;
  degraded(name: (typeof degradedChecks)[number], check: Check): () => void;
}
