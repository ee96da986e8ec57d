/** What injected containers have in common: their volumes, and a security context that passes Pod Security "restricted". */

import type { Container, SecurityContext } from '../../../api/kubernetes.ts';
import type { SidecarIds } from '../../../config/injection/id-ranges.ts';
import type { Mounted } from './volumes.ts';

export interface Sidecar {
  readonly container: Container;
  readonly volumes: readonly Mounted['volume'][];
}

/** Joins a container with what is mounted into it. */
export function sidecar(container: Container, mounted: readonly Mounted[]): Sidecar {
  return {
    container: { ...container, volumeMounts: mounted.map(({ mount }) => mount) },
    volumes: mounted.map(({ volume }) => volume),
  };
}

/**
 * All sidecars share one uid, so they can share files without an `fsGroup` on the pod. Every field is explicit, so pod-level
 * settings have no effect on them.
 */
export function sidecarSecurity({ user, group }: SidecarIds): SecurityContext {
  return {
    runAsUser: user,
    runAsGroup: group,
    runAsNonRoot: true,
    privileged: false,
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

/** proxy-init writes packet filter rules, which takes root and two capabilities. It is never privileged. */
export const proxyInitSecurity: SecurityContext = Object.freeze({
  ...sidecarSecurity({ user: 0, group: 0 }),
  runAsNonRoot: false,
  capabilities: { drop: ['ALL'], add: ['NET_ADMIN', 'NET_RAW'] },
});
