/**
 * The parts that all injected containers share: how volumes are attached, and their security contexts. All but
 * `proxy-init` pass the "restricted" Pod Security level.
 */

import type { Container, SecurityContext } from '../../../api/kubernetes.ts';
import type { SidecarIds } from '../../../config/injection/id-ranges.ts';
import type { Mounted } from './volumes.ts';

export interface Sidecar {
  readonly container: Container;
  readonly volumes: readonly Mounted['volume'][];
}

/** Adds the mounts to the container, and returns it together with the volumes that the pod needs for them. */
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
