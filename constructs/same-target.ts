/** Indexes an app's constructs by their target, so that finding duplicates does not scan the whole tree. */

import type { IConstruct } from 'constructs';
import { groupOf, type TargetRef } from '../runtime/api/target-ref.ts';

/** For the root of each app, maps a subject to the constructs that registered it, in order of creation. */
const apps = new WeakMap<IConstruct, Map<string, IConstruct[]>>();

/**
 * Returns a subject, which is the key of the index. It consists of the type of construct, its namespace and its target.
 */
export function subjectOf(what: string, namespace: string | undefined, target?: TargetRef): string {
  const { apiVersion = '', kind, name } = target ?? {};
  return JSON.stringify([what, namespace, groupOf(apiVersion), kind, name]);
}

/** Adds a construct to the index, so that `sameTarget` finds it. Call it once per construct. */
export function registerSubject(construct: IConstruct, subject: string): void {
  const { root } = construct.node;
  const subjects = apps.get(root) ?? new Map<string, IConstruct[]>();
  apps.set(root, subjects);
  const same = subjects.get(subject);
  if (same === undefined) subjects.set(subject, [construct]);
  else same.push(construct);
}

/** Every other construct of the app that was registered for the subject and is still in the app. */
export function sameTarget(construct: IConstruct, subject: string): readonly IConstruct[] {
  const all = apps.get(construct.node.root)?.get(subject) ?? [];
  return all.filter((other) => other !== construct && isInApp(other));
}

/** Returns false if the construct or one of its ancestors was removed with `tryRemoveChild`. */
export function isInApp({ node }: IConstruct): boolean {
  return node.scopes.every((each, at, scopes) => at === 0 || scopes[at - 1]?.node.tryFindChild(each.node.id) === each);
}
