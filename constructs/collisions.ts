/** Finds objects in an app that have the same identity in the cluster, where one would silently overwrite the other. */

import { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import { groupOf } from '../runtime/api/target-ref.ts';
import { grouped } from './group-by.ts';

/** Apps that already have the validation. */
const validatedApps = new WeakSet<IConstruct>();
/** The maximum number of messages. The remaining collisions are summarised in a count. */
const maxListed = 5;

/** Fails synthesis if any two objects in the construct's app have the same group, kind, namespace and name. */
export function refuseCollisions(construct: IConstruct): void {
  const { root } = construct.node;
  if (validatedApps.has(root)) return;
  validatedApps.add(root);
  root.node.addValidation({ validate: () => collisionsIn(root) });
}

interface Identity {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
}

/** A duplicate object and the paths of the constructs that create it. */
interface Collision {
  readonly identity: Identity;
  readonly paths: readonly string[];
}

function collisionsIn(root: IConstruct): string[] {
  const objects = root.node
    .findAll()
    .filter((construct) => ApiObject.isApiObject(construct))
    .map((object) => ({ path: object.node.path, identity: object.toJson() as Identity }));
  const collisions = [...grouped(objects, ({ identity }) => keyOf(identity)).values()].flatMap((same) =>
    same.slice(1, 2).map(({ identity }) => ({ identity, paths: same.map(({ path }) => path) })),
  );
  const messages = [...grouped(collisions, ({ paths }) => listed(duplicatedConstructs(paths))).values()].flatMap(
    collisionMessage,
  );
  const more = messages.length - maxListed;
  return more > 0 ? [...messages.slice(0, maxListed), `and ${more} more objects are defined more than once`] : messages;
}

/** Ignores the API version, which does not affect an object's identity. */
function keyOf({ apiVersion, kind, metadata }: Identity): string {
  return JSON.stringify([groupOf(apiVersion), kind, metadata?.namespace, metadata?.name]);
}

/** Strips the common suffix from the paths, which leaves the constructs that the user duplicated. */
function duplicatedConstructs(paths: readonly string[]): readonly string[] {
  const ids = paths.map((path) => path.split('/'));
  const shortest = Math.min(...ids.map(({ length }) => length));
  const differing = Array.from({ length: shortest }, (_, index) => index).find(
    (index) => new Set(ids.map((each) => each.at(-1 - index))).size > 1,
  );
  return ids.map((each) => each.slice(0, each.length - (differing ?? 0)).join('/'));
}

/** Reports all collisions between the same constructs in one message. */
function collisionMessage([first, ...others]: readonly Collision[]): readonly string[] {
  if (first === undefined) return [];
  const { identity, paths } = first;
  const name = [identity.metadata?.namespace ?? [], identity.metadata?.name ?? ''].flat().join('/');
  const what = `${identity.kind} ${name}`;
  if (others.length === 0)
    return [`${what} is defined ${paths.length} times, by ${listed(paths)}: ${remedyFor(identity)}`];
  const count = others.length === 1 ? 'one more object' : `${others.length} more objects`;
  const apart = 'remove all but one, or give each a different name';
  const remedy = identity.kind === 'Namespace' ? remedyFor(identity) : apart;
  return [
    `${what} and ${count} are defined ${paths.length} times, by ${listed(duplicatedConstructs(paths))}: ${remedy}`,
  ];
}

function listed(paths: readonly string[]): string {
  return paths.join(' and ');
}

function remedyFor({ kind }: Identity): string {
  return kind === 'Namespace'
    ? 'let only one of them create it, and set create: false (AgentPlatform: createNamespace: false) on the others'
    : 'give each a different name (prop name), or remove all but one';
}
