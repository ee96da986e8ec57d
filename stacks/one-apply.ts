/** Prepares manifests that have both the platform and agents for a single `kubectl apply`, or for tools that need no such help. */

import { carrierComponent } from '../constructs/platform/carried-resources.ts';
import { hasSchedulingGate } from '../constructs/scheduling-gate.ts';
import { type CarriedResource, canBeCarried, carriedData } from '../runtime/api/carried-resources.ts';
import { targetOf, workloadOf } from './targets.ts';
import { isOperator, type Manifest } from './tree.ts';

/** A ConfigMap holds 1 MiB. */
const mostBytes = 1_000_000;

/**
 * Moves the AgentRuntimes and AgentCards into the platform's ConfigMap `rossoctl-resources`, from which the operator applies them.
 * kubectl then succeeds on an empty cluster, where it would refuse kinds whose definitions are in the same apply. Manifests with only
 * a platform or only agents are returned as they are. Throws if the resources do not fit.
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
    if (Buffer.byteLength(Object.values(data).join('')) > mostBytes) {
      throw new Error(
        `${resources.length} AgentRuntimes and AgentCards are too many to be applied together with the platform: give the agents an environment of their own`,
      );
    }
    return { ...manifest, data };
  });
  return filled.filter((manifest) => !moved.has(manifest));
}

/** Whether the object is that ConfigMap or one of its roles. Pulumi, Argo CD and Flux apply the resources themselves and get none of these. */
export function isForCarrying(manifest: Manifest): boolean {
  return isOperator(manifest) && manifest.metadata.labels?.['app.kubernetes.io/component'] === carrierComponent;
}

/** The namespaces in which the operator of this ConfigMap may apply resources. */
function servedBy({ metadata }: Manifest, manifests: readonly Manifest[]): (namespace: string) => boolean {
  const isBound = (manifest: Manifest) => {
    const { subjects = [] } = manifest as { readonly subjects?: readonly { readonly namespace?: string }[] };
    return isForCarrying(manifest) && subjects.some(({ namespace }) => namespace === metadata.namespace);
  };
  const places = new Set(manifests.filter(isBound).map((binding) => binding.metadata.namespace));
  return (namespace) => places.has(undefined) || places.has(namespace);
}
