/**
 * Computes the dependencies among an app's objects. Pulumi creates the objects in that order and deletes them in
 * reverse.
 */

import { ApiObject, type App } from 'cdk8s';
import type { IConstruct } from 'constructs';
import { grouped } from '../constructs/group-by.ts';
import { AgentNamespace, AgentPlatform } from '../constructs/index.ts';
import { apiGroup } from '../runtime/api/names.ts';
import { isForCarrying } from './one-apply.ts';
import { targetOf, workloadOf } from './targets.ts';
import { groupOf, isBesideOperator, type Manifest, objectsOf } from './tree.ts';

/** An object and its dependencies. */
export interface Placed {
  readonly manifest: Manifest;
  readonly after: readonly Placed[];
  /** Other installs of the cluster rely on it too (`AgentPlatform.shared`). */
  readonly isShared: boolean;
}

interface Crd {
  readonly spec: { readonly group: string; readonly names: { readonly kind: string } };
}

/**
 * Validates the app and sorts its objects so that each comes after its dependencies. Throws if the app is invalid or
 * has a dependency cycle. The rules are:
 *
 * - Every object follows its construct dependencies, its Namespace and its CRD.
 * - The platform's objects follow the order of the groups in `tree.ts`, which puts webhooks after the operator.
 * - The bundled Keycloak starts together with the operator. No other part of the platform waits for it.
 * - Our custom resources follow the platform and Keycloak, so the operator still runs when they are deleted.
 * - A workload follows the resources that target it, as it may need its sidecars to become ready (decision 0020).
 */
export function placementOf(app: App): readonly Placed[] {
  const manifests = new Map([...objectsOf(app)].filter(([, manifest]) => !isForCarrying(manifest)));
  const needed = needs(manifests);
  const platforms = app.node.findAll().filter((each) => each instanceof AgentPlatform);
  const shared = new Set(platforms.flatMap((platform) => objectsIn(platform.shared)));
  const done = new Map<ApiObject, Placed>();
  const open = new Set<ApiObject>();
  const place = (object: ApiObject, manifest: Manifest): Placed => {
    const known = done.get(object);
    if (known !== undefined) return known;
    if (open.has(object)) throw new Error(cycleMessage(object));
    open.add(object);
    const after = [...needed(object, manifest)].flatMap((other) => {
      const theirs = manifests.get(other);
      return theirs === undefined || other === object ? [] : [place(other, theirs)];
    });
    open.delete(object);
    const placed = { manifest, after, isShared: shared.has(object) };
    done.set(object, placed);
    return placed;
  };
  for (const [object, manifest] of manifests) place(object, manifest);
  return [...done.values()];
}

function cycleMessage({ node }: ApiObject): string {
  const remedy = 'remove a dependency. A workload already depends on its AgentRuntime and AgentCard';
  return `[${node.path}] is part of a dependency cycle: ${remedy}`;
}

function needs(manifests: ReadonlyMap<ApiObject, Manifest>) {
  const targeting = grouped([...manifests], ([, manifest]) => targetOf(manifest));
  const namespaces = new Map<string, ApiObject>();
  const crds = new Map<string, ApiObject>();
  for (const [object, manifest] of manifests) {
    if (manifest.kind === 'Namespace') namespaces.set(manifest.metadata.name, object);
    if (manifest.kind === 'CustomResourceDefinition') crds.set(definedKind(manifest as Manifest & Crd), object);
  }
  const groups = platformGroups(manifests);
  const keycloak = [...manifests].flatMap(([object, manifest]) => (isBesideOperator(manifest) ? [object] : []));
  return (object: ApiObject, manifest: Manifest): ReadonlySet<ApiObject> => {
    const crd = crds.get(kindOf(manifest));
    const isOurs = manifest.apiVersion.startsWith(`${apiGroup}/`);
    const wholePlatform = isOurs ? [...(groups.at(-1)?.objects ?? []), ...keycloak] : [];
    const earlier = isPlatform(object)
      ? before(groups, isBesideOperator(manifest) ? 'Deployment' : manifest.kind)
      : wholePlatform;
    const own = [namespaces.get(manifest.metadata.namespace ?? ''), crd].filter((each) => each !== undefined);
    const ofIt = targeting.get(workloadOf(manifest)) ?? [];
    return new Set([...objectsIn(object.node.dependencies), ...own, ...earlier, ...ofIt.map(([other]) => other)]);
  };
}

function objectsIn(constructs: readonly IConstruct[]): readonly ApiObject[] {
  return constructs.flatMap(({ node }) => node.findAll()).filter((each) => ApiObject.isApiObject(each));
}

function isPlatform({ node }: ApiObject): boolean {
  return node.scopes.some((scope) => scope instanceof AgentPlatform || scope instanceof AgentNamespace);
}

interface Group {
  readonly name: string;
  readonly objects: readonly ApiObject[];
}

function platformGroups(manifests: ReadonlyMap<ApiObject, Manifest>): readonly Group[] {
  const platform = [...manifests].filter(([object, manifest]) => isPlatform(object) && !isBesideOperator(manifest));
  const byGroup = grouped(platform, ([, { kind }]) => groupOf(kind));
  return [...byGroup]
    .map(([name, members]) => ({ name, objects: members.map(([object]) => object) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The objects of the preceding group. Earlier groups follow transitively. */
function before(groups: readonly Group[], kind: string): readonly ApiObject[] {
  return groups.findLast(({ name }) => name < groupOf(kind))?.objects ?? [];
}

function definedKind({ spec }: Crd): string {
  return `${spec.group}/${spec.names.kind}`;
}

function kindOf({ apiVersion, kind }: Manifest): string {
  return `${apiVersion.split('/')[0] ?? ''}/${kind}`;
}
