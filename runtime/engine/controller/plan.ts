/** Executes a controller's plan in order and skips the steps that would change nothing. */

import { isEqualJson, isObject, type JsonRecord, member } from '../../encoding/json.ts';
import { keyOf } from '../../encoding/object-key.ts';
import { kubeTime, unchangedSince } from '../../encoding/time.ts';
import type { Cache, Peeked } from '../cache/cache.ts';
import type { CallOptions, Client } from '../client/client.ts';
import { isAlreadyExists, isInvalid, isNotFound, isOtherUid, isRefusedAs } from '../errors.ts';
import type { Fragment, Kind, KubeObject, MergePatch, ObjectRef, Plan } from '../types.ts';
import type { EventRecorder } from './events.ts';
import type { Written } from './expectations.ts';
import { leftoverRemoval } from './leftover-conditions.ts';
import type { ShareApply } from './shared-applies.ts';
import { contains, covers, isPatched } from './subset.ts';

export interface PlanScope {
  /** Used for every fragment and for the status. */
  readonly fieldManager: string;
  /** The name of the controller, which its events report. */
  readonly controller: string;
  readonly conditionTypes?: readonly string[] | undefined;
  /** The primary object's kind and the object as it was observed. */
  readonly primary: { readonly kind: Kind; readonly object: KubeObject };
  /** During a release, a target that was deleted or recreated counts as done. Otherwise the reconcile fails and is retried. */
  readonly isRelease: boolean;
  readonly client: Client;
  readonly cache: Pick<Cache, 'peek'>;
  readonly events: EventRecorder;
  readonly shareApply: ShareApply;
  /** Called right before each request; throws if the lease is lost. */
  readonly guard: () => void;
  readonly signal: AbortSignal;
  readonly now: Date;
  readonly onWritten: (write: Written) => void;
}

/**
 * Runs the steps in order and stops at the first error. No-op steps are detected from the cache. If a kind is not
 * watched, or its watch drops fields of the fragment, every reconcile sends a request, which the API server answers
 * without a write.
 */
export async function executePlan(plan: Plan, scope: PlanScope): Promise<void> {
  for (const fragment of plan.create ?? []) await createObject(fragment, scope);
  for (const fragment of plan.apply ?? []) await applyFragment(fragment, scope);
  for (const patch of plan.patch ?? []) await sendPatch(patch, scope);
  for (const target of plan.remove ?? []) await removeObject(target, scope);
  if (plan.status !== undefined) await writeStatus(plan.status, scope);
  for (const event of plan.events ?? []) {
    const { kind, object } = scope.primary;
    const regarding = event.regarding ?? { kind, ...keyOf(object), uid: object.metadata.uid };
    scope.events.record({ event, regarding, controller: scope.controller }, scope.guard);
  }
}

function callOf({ guard, signal }: PlanScope): CallOptions {
  return { guard, signal };
}

async function createObject({ kind, body, lostWhen }: Fragment, scope: PlanScope): Promise<void> {
  if (scope.cache.peek(kind, keyOf(body)) !== undefined) return;
  try {
    recordWrite(
      scope,
      kind,
      await scope.client.create(kind, body, { ...callOf(scope), fieldManager: scope.fieldManager }),
    );
  } catch (error) {
    // Another client created it first; the watch will deliver it.
    if (!isAlreadyExists(error) && !(lostWhen !== undefined && isRefusedAs(error, lostWhen))) throw error;
  }
}

async function applyFragment(fragment: Fragment, scope: PlanScope): Promise<void> {
  const { kind, body, fieldManager = scope.fieldManager } = fragment;
  const key = keyOf(body);
  const live = scope.cache.peek(kind, key);
  if (live !== undefined && isApplied(live, fragment, fieldManager)) return;
  try {
    const send = () => scope.client.apply(fragment, { ...callOf(scope), fieldManager });
    recordWrite(scope, kind, await scope.shareApply(fragment, send));
  } catch (error) {
    if (!scope.isRelease || !isGone(error)) throw error;
  }
}

/** Whether the live object contains the fragment, and the manager owns no field that the fragment omits. */
function isApplied(live: Peeked, { kind, body }: Fragment, fieldManager: string): boolean {
  return contains(live.object, body, kind.atomic) && covers(body, live.owned(fieldManager));
}

async function sendPatch({ target, body, mayBeGone, ...options }: MergePatch, scope: PlanScope): Promise<void> {
  const live = scope.cache.peek(target.kind, target)?.object;
  const isTarget = target.uid === undefined || live?.metadata.uid === target.uid;
  if (live !== undefined && isTarget && isPatched(live, body)) return;
  try {
    recordWrite(scope, target.kind, await scope.client.mergePatch(target, body, { ...callOf(scope), ...options }));
  } catch (error) {
    if (!isNotFound(error) && !((scope.isRelease || mayBeGone === true) && isOtherUid(error))) throw error;
  }
}

async function removeObject(target: ObjectRef, scope: PlanScope): Promise<void> {
  try {
    await scope.client.remove(target, callOf(scope));
  } catch (error) {
    // A uid mismatch means that the object we meant is already gone.
    if (!isGone(error)) throw error;
    return;
  }
  const uid = target.uid ?? scope.cache.peek(target.kind, target)?.object.metadata.uid;
  scope.onWritten({ kind: target.kind, key: { namespace: target.namespace, name: target.name }, uid });
}

async function writeStatus(desired: unknown, scope: PlanScope): Promise<void> {
  const { kind, object } = scope.primary;
  const live = scope.cache.peek(kind, keyOf(object));
  const isSame = live?.object.metadata.uid === object.metadata.uid;
  const stored = live !== undefined && isSame ? live.object : object;
  const current = member(stored, 'status');
  const status = settledStatus(current, desired, scope.now);
  const isWritten = isEqualJson(current, status) || (isSame && isStatusWritten(live, status, scope));
  try {
    await removeLeftovers(isWritten ? stored : await applyStatus(status, scope), status, scope);
  } catch (error) {
    if (isGone(error)) return;
    // The apply is invalid if it would remove only our fields of a condition whose other fields belong to another client.
    if (!isInvalid(error) || !(await removeLeftovers(stored, status, scope))) throw error;
    await applyStatus(status, scope);
  }
}

async function applyStatus(status: unknown, scope: PlanScope): Promise<KubeObject> {
  const { kind, object } = scope.primary;
  const { name, namespace, uid } = object.metadata;
  const body = { apiVersion: object.apiVersion, kind: kind.kind, metadata: { name, namespace, uid }, status };
  const options = { ...callOf(scope), fieldManager: scope.fieldManager, subresource: 'status' } as const;
  const written = await scope.client.apply({ kind, body }, options);
  recordWrite(scope, kind, written);
  return written;
}

/** Removes stale conditions that another field manager also owns. Returns false if there were none. */
async function removeLeftovers(stored: KubeObject, status: unknown, scope: PlanScope): Promise<boolean> {
  const body = leftoverRemoval(stored, status, scope.conditionTypes ?? []);
  if (body === undefined) return false;
  const { kind } = scope.primary;
  const options = { ...callOf(scope), subresource: 'status' } as const;
  recordWrite(scope, kind, await scope.client.mergePatch({ kind, ...keyOf(stored) }, body, options));
  return true;
}

/** Compares only the fields that we own, because other clients may write status fields of their own. */
function isStatusWritten(live: Peeked | undefined, status: unknown, { fieldManager, primary }: PlanScope): boolean {
  const owned = live?.owned(fieldManager, 'status');
  if (live === undefined || owned === undefined) return false;
  return contains(live.object, { status }, primary.kind.atomic) && covers({ status }, owned);
}

function isGone(error: unknown): boolean {
  return isNotFound(error) || isOtherUid(error);
}

function recordWrite(scope: PlanScope, kind: Kind, object: KubeObject): void {
  const { uid, resourceVersion } = object.metadata;
  scope.onWritten({ kind, key: keyOf(object), uid, resourceVersion });
}

/** Sets each `lastTransitionTime` to the stored one if the status is unchanged, else to the desired one, else to `now`. */
export function settledStatus(current: unknown, desired: unknown, now: Date): unknown {
  if (!isObject(desired) || !Array.isArray(desired['conditions'])) return desired;
  const old = member(current, 'conditions');
  const before = Array.isArray(old) ? old.filter(isObject) : [];
  const conditions = desired['conditions'].map((item: unknown) => (isObject(item) ? settled(item, before, now) : item));
  return { ...desired, conditions };
}

function settled(condition: JsonRecord, before: readonly JsonRecord[], now: Date): JsonRecord {
  const old = before.find(({ type }) => type === condition['type']);
  const since = unchangedSince(old, condition['status'], now);
  return { ...condition, lastTransitionTime: since ?? condition['lastTransitionTime'] ?? kubeTime(now) };
}
