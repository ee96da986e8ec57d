/**
 * Lets a single `kubectl apply` install both the platform and agents. kubectl rejects a custom resource whose CRD is in
 * the same apply, so the custom resources are carried in a ConfigMap and the operator applies them later.
 */

import { carrierComponent } from '../constructs/platform/carried-resources.ts';
import { hasSchedulingGate } from '../constructs/scheduling-gate.ts';
import { type CarriedResource, canBeCarried, carriedData } from '../runtime/api/carried-resources.ts';
import { targetOf, workloadOf } from './targets.ts';
import { isOperator, type Manifest } from './tree.ts';

/** A ConfigMap holds 1 MiB. */
const maxBytes = 1_000_000;

/**
 * Moves the AgentRuntimes and AgentCards into the platform's ConfigMap `rossoctl-resources`. Manifests with only a
 * platform or only agents are returned unchanged. Throws if the resources do not fit into the ConfigMap.
 */
export function forOneApply(manifests: readonly Manifest[]): readonly Manifest[] {
  const gated = new Set(manifests.filter(hasSchedulingGate).map(workloadOf));
  const moved = new Set<Manifest>();
  const filled = manifests.map((manifest) => {
    if (!isForCarrying(manifest) || manifest.kind !== 'ConfigMap') return manifest;
    const serves = servedBy(manifest, manifests);
    const resources = manifests.flatMap((object): readonly CarriedResource[] => {
      if (!canBeCarried(object) || !serves(object.metadata.namespace)) return [];
      moved.add(object);
      return [{ object, isGated: gated.has(targetOf(object) ?? '') }];
    });
    const data = carriedData({ mode: 'apply', resources });
    if (Buffer.byteLength(Object.values(data).join('')) > maxBytes) {
      throw new Error(
        `${resources.length} AgentRuntimes and AgentCards are too many to be applied together with the platform: give the agents an environment of their own`,
      );
    }
    return { ...manifest, data };
  });
  return filled.filter((manifest) => !moved.has(manifest));
}

/**
 * Whether the object is the ConfigMap `rossoctl-resources` or part of its RBAC. These objects are left out for Pulumi,
 * Argo CD and Flux, which can apply the custom resources in the right order themselves.
 */
export function isForCarrying(manifest: Manifest): boolean {
  return isOperator(manifest) && manifest.metadata.labels?.['app.kubernetes.io/component'] === carrierComponent;
}

/** Returns a test for whether the operator that reads this ConfigMap may apply resources in a namespace. */
function servedBy({ metadata }: Manifest, manifests: readonly Manifest[]): (namespace: string) => boolean {
  const isBound = (manifest: Manifest) => {
    const { subjects = [] } = manifest as { readonly subjects?: readonly { readonly namespace?: string }[] };
    return isForCarrying(manifest) && subjects.some(({ namespace }) => namespace === metadata.namespace);
  };
  const namespaces = new Set(manifests.filter(isBound).map((binding) => binding.metadata.namespace));
  return (namespace) => namespaces.has(undefined) || namespaces.has(namespace);
}
