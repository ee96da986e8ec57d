/**
 * Finds the workload that a pod belongs to. It follows owner references, and falls back on names only if no reference
 * is available.
 */

import { targetKindOf } from '../api/kinds.ts';
import { groupOf, type TargetRef } from '../api/target-ref.ts';
import type { KubeObject, OwnerReference } from '../engine/types.ts';

/**
 * The pod's workload, or in `none` the reason why it has none. `via` says how it was found. `kind` and `group` are
 * absent if only a name is known.
 */
export type Owner =
  | { readonly kind?: string; readonly group?: string; readonly name: string; readonly via: string }
  | { readonly none: string };

/** Looks up a pod's direct owner. Returns `unknown` if the owner cannot be read, and undefined if it does not exist. */
export type OwnerLookUp = (kind: 'ReplicaSet' | 'Job', name: string) => KubeObject | undefined | 'unknown';

const hashLabel = 'pod-template-hash';

/**
 * Also works for a pod that is being created and has no name yet. A ReplicaSet's Deployment is taken from the
 * ReplicaSet's owner reference. Only if the ReplicaSet cannot be read is the Deployment's name derived from the
 * ReplicaSet's. Never throws.
 */
export function ownerOf(pod: KubeObject, lookUp: OwnerLookUp): Owner {
  const owner = controllerOf(pod);
  if (owner === undefined) return fromNames(pod);
  switch (`${groupOf(owner.apiVersion)}/${owner.kind}`) {
    case 'apps/ReplicaSet':
      return ofReplicaSet(owner, pod, lookUp);
    case 'batch/Job':
      return ofJob(owner, lookUp);
    default:
      if (targetKindOf(owner) !== undefined) return referenced(owner, 'owner reference');
      return { none: `its owner ${owner.apiVersion} ${owner.kind} ${owner.name} is of no kind that can be targeted` };
  }
}

/** Whether `target` names the owner. An owner that is known only by name matches a target of any kind. */
export function matches(owner: Owner, target: TargetRef): boolean {
  if ('none' in owner || owner.name !== target.name) return false;
  return owner.kind === undefined || (owner.kind === target.kind && owner.group === groupOf(target.apiVersion));
}

function ofReplicaSet(owner: OwnerReference, pod: KubeObject, lookUp: OwnerLookUp): Owner {
  const replicaSet = lookUp('ReplicaSet', owner.name);
  if (replicaSet === undefined || replicaSet === 'unknown') return byTemplateHash(owner, pod);
  return parentOr(owner, replicaSet, 'apps/Deployment');
}

/** The Deployment controller names a ReplicaSet `<deployment>-<pod-template-hash>`. */
function byTemplateHash(owner: OwnerReference, pod: KubeObject): Owner {
  const name = withoutHash(owner.name, pod);
  return name === undefined
    ? referenced(owner, 'owner reference; the ReplicaSet could not be read')
    : deployment(name, `name and template hash of ReplicaSet ${owner.name}`);
}

function ofJob(owner: OwnerReference, lookUp: OwnerLookUp): Owner {
  const job = lookUp('Job', owner.name);
  if (job === undefined || job === 'unknown') return referenced(owner, 'owner reference; the Job could not be read');
  return parentOr(owner, job, 'batch/CronJob');
}

/**
 * Returns the controller of `object` if it has the expected kind. Otherwise returns `object` itself, to which `owner`
 * refers.
 */
function parentOr(owner: OwnerReference, object: KubeObject, expected: string): Owner {
  const parent = controllerOf(object);
  return parent !== undefined && `${groupOf(parent.apiVersion)}/${parent.kind}` === expected
    ? referenced(parent, `owner reference of ${owner.kind} ${owner.name}`)
    : referenced(owner, 'owner reference');
}

function fromNames(pod: KubeObject): Owner {
  const { generateName, name } = pod.metadata ?? {};
  const stem = generateName?.replace(/-+$/, '');
  if (stem !== undefined && stem !== '') {
    const trimmed = withoutHash(stem, pod);
    return trimmed === undefined
      ? { name: stem, via: 'generateName' }
      : deployment(trimmed, 'generateName and template hash');
  }
  return name ? { name, via: 'its own name' } : { none: 'it has no owner and no name' };
}

/** Removes the pod's template hash from the end of a name, so that `weather-7d9f8c6b5` becomes `weather`. */
function withoutHash(name: string, pod: KubeObject): string | undefined {
  const hash = pod.metadata.labels?.[hashLabel];
  if (!hash || !name.endsWith(`-${hash}`)) return undefined;
  return name.slice(0, -hash.length - 1) || undefined;
}

/**
 * Returns the controlling owner. A sole owner without a `controller` field also counts, as is common in hand-written
 * manifests.
 */
function controllerOf(object: KubeObject): OwnerReference | undefined {
  const owners = object.metadata?.ownerReferences ?? [];
  const [sole] = owners.length === 1 ? owners : [];
  return owners.find((owner) => owner.controller === true) ?? (sole?.controller === undefined ? sole : undefined);
}

function referenced(owner: OwnerReference, via: string): Owner {
  return { kind: owner.kind, group: groupOf(owner.apiVersion), name: owner.name, via };
}

function deployment(name: string, via: string): Owner {
  return { kind: 'Deployment', group: 'apps', name, via };
}

/**
 * Returns the owner with `controller: true`. Unlike `controllerOf`, it does not accept a sole owner without that field.
 */
export function declaredController({ metadata }: KubeObject): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true);
}

/** Returns the controller's uid as a value for a cache index. */
export function controllerUid(object: KubeObject): readonly string[] {
  const controller = declaredController(object);
  return controller === undefined ? [] : [controller.uid];
}
