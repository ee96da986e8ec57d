/**
 * Facts about Istio's ambient mode: the labels that add a Namespace to the mesh, the ports and addresses that Istio
 * uses, and the rules by which the operator leaves a Namespace out.
 */

import { member } from '../encoding/json.ts';
import type { ManagedFields, ObjectMeta } from '../engine/types.ts';
import { annotations, labels } from './names.ts';

export const ambientLabels = { [labels.istioDataplaneMode]: 'ambient', [labels.istioDiscovery]: 'enabled' } as const;

/** The source addresses that Istio gives the kubelet's probes by default. */
export const ambientProbeRanges = ['169.254.7.127/32', 'fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128'] as const;

/** The ports on which ztunnel, the node proxy of ambient mode, listens inside every pod of the mesh. */
export const ztunnelPorts = {
  /** Istio redirects the pod's outgoing connections here. */
  outbound: 15_001,
  /** Istio redirects plain-text calls from outside the mesh here, and applies its policies to them. */
  plain: 15_006,
  /** Tunnels from other pods of the mesh arrive here. */
  tunnel: 15_008,
} as const;

export const allZtunnelPorts: readonly number[] = Object.values(ztunnelPorts);

export interface MeshExclusion {
  readonly reason: 'OptedOut' | 'SidecarMode';
  /** For example `the label istio-injection=enabled`. */
  readonly cause: string;
}

/**
 * Returns why the operator must not label a Namespace, or undefined if it may. The operator writes only the values in
 * `ambientLabels`, so any other value was chosen by somebody else and is respected.
 */
export function meshExclusion(namespace: ObjectMeta): MeshExclusion | undefined {
  if (namespace.annotations?.[annotations.istioMesh] === 'disabled') {
    return { reason: 'OptedOut', cause: `the annotation ${annotations.istioMesh}=disabled` };
  }
  const has = namespace.labels ?? {};
  const label = (key: string) => `the label ${key}=${has[key]}`;
  const [other] = Object.entries(ambientLabels).find(([key, value]) => (has[key] ?? value) !== value) ?? [];
  if (other !== undefined) return { reason: 'OptedOut', cause: label(other) };
  // Istio's injector reads the revision label only if `istio-injection` is absent.
  const injection = has['istio-injection'];
  if (injection === 'enabled') return { reason: 'SidecarMode', cause: label('istio-injection') };
  return injection === undefined && 'istio.io/rev' in has
    ? { reason: 'SidecarMode', cause: label('istio.io/rev') }
    : undefined;
}

/** Returns the keys of `ambientLabels` that the Namespace lacks or has with another value. */
export function missingAmbientLabels(namespace: ObjectMeta): readonly string[] {
  return Object.entries(ambientLabels).flatMap(([key, value]) => (namespace.labels?.[key] === value ? [] : [key]));
}

/** Returns the keys of `ambientLabels` that a field manager owns. */
export function ambientLabelsOf({ fieldsV1 }: ManagedFields): readonly string[] {
  const owned = member(member(fieldsV1, 'f:metadata'), 'f:labels');
  return Object.keys(ambientLabels).filter((key) => member(owned, `f:${key}`) !== undefined);
}
