/** Reconciles one object: adds the finalizer, observes, decides or releases, and executes the plan. */

import type { Clock } from '../../process/clock.ts';
import type { Cache } from '../cache/cache.ts';
import { type Client, liveReader } from '../client/client.ts';
import { dryRunOf } from '../client/dry-run.ts';
import { abandonable } from '../client/http2-workarounds.ts';
import { keyOfText } from '../client/paths.ts';
import type { Controller, KubeObject, Plan } from '../types.ts';
import type { EventRecorder } from './events.ts';
import { createExpectations, type Expectations } from './expectations.ts';
import { addFinalizer, type FinalizerScope, hasFinalizer, removeFinalizer } from './finalizer.ts';
import { executePlan, type PlanScope } from './plan.ts';
import { createSharedApplies, type ShareApply } from './shared-applies.ts';

export interface ReconcileDependencies {
  readonly client: Client;
  readonly cache: Cache;
  readonly clock: Clock;
  readonly events: EventRecorder;
  /** Throws when nothing may be written any more (`Leadership.assertHeld`). */
  readonly guard: () => void;
  /** Whether `Manager.releaseAll` has been called. Default: never. */
  readonly isReleasingAll?: () => boolean;
}

/**
 * `done`: finished; requeue after `afterMs` if set. `behind`: the cache lags behind our last write; requeue shortly.
 * `gone`: the object does not exist.
 */
export type ReconcileOutcome =
  | { readonly type: 'done'; readonly afterMs?: number | undefined }
  | { readonly type: 'behind' }
  | { readonly type: 'gone' };

export type Reconcile = (key: string, signal: AbortSignal) => Promise<ReconcileOutcome>;

/** Creates a controller's reconcile function. Its calls share one record of pending writes. */
export function createReconcile(controller: Controller, deps: ReconcileDependencies): Reconcile {
  const expectations = createExpectations(deps.cache, deps.clock);
  const shareApply = createSharedApplies(createExpectations(deps.cache, deps.clock));
  return async (key, signal) => {
    const object = deps.cache.get(controller.primary, keyOfText(key));
    if (object === undefined) {
      expectations.forget(key);
      return { type: 'gone' };
    }
    if (expectations.isBehind(key)) return { type: 'behind' };
    const scope = { controller, deps, expectations, shareApply, key, signal };
    if (deps.isReleasingAll?.() === true) return release(object, scope);
    return object.metadata.deletionTimestamp === undefined ? converge(object, scope) : release(object, scope);
  };
}

interface ReconcileScope {
  readonly controller: Controller;
  readonly deps: ReconcileDependencies;
  readonly expectations: Expectations;
  readonly shareApply: ShareApply;
  readonly key: string;
  readonly signal: AbortSignal;
}

/** Reconciles an object that is not being deleted. */
async function converge(found: KubeObject, scope: ReconcileScope): Promise<ReconcileOutcome> {
  const { controller, deps } = scope;
  const { finalizer } = controller;
  const object = finalizer === undefined ? found : await addFinalizer(found, finalizerScope(scope, finalizer));
  if (object !== found) wrote(object, object.metadata.resourceVersion, scope);
  const observed = await observe(object, scope);
  const now = deps.clock.now();
  const plan = controller.decide(observed, now);
  await executePlan(plan, planScope(object, scope, { isRelease: false, now }));
  return { type: 'done', afterMs: plan.afterMs };
}

/** On deletion or uninstall: undoes what the controller did for the object, then removes the finalizer. */
async function release(object: KubeObject, scope: ReconcileScope): Promise<ReconcileOutcome> {
  const { controller, deps } = scope;
  const { finalizer } = controller;
  const isUnheld = finalizer === undefined || !hasFinalizer(object, finalizer);
  if (isUnheld && (finalizer !== undefined || deps.isReleasingAll?.() !== true)) return { type: 'done' };
  const observed = await observe(object, scope);
  const plan: Plan = controller.release?.(observed) ?? {};
  await executePlan(plan, planScope(object, scope, { isRelease: true, now: deps.clock.now() }));
  if (finalizer === undefined) return { type: 'done' };
  const resourceVersion = await removeFinalizer(object, finalizerScope(scope, finalizer));
  if (resourceVersion !== undefined) wrote(object, resourceVersion, scope);
  return { type: 'done' };
}

/** Stops waiting when the signal aborts, so that an `observe` that ignores its signal cannot block the worker. */
function observe(object: KubeObject, { controller, deps, signal }: ReconcileScope): Promise<unknown> {
  const { cache: reader, client } = deps;
  const context = { reader, live: liveReader(client, signal), dryRun: dryRunOf(client, signal), signal };
  return abandonable(controller.observe(object, context), signal);
}

function finalizerScope({ controller, deps, signal }: ReconcileScope, finalizer: string): FinalizerScope {
  const { client, guard } = deps;
  return { client, kind: controller.primary.kind, finalizer, call: { guard, signal } };
}

function planScope(object: KubeObject, scope: ReconcileScope, how: Pick<PlanScope, 'isRelease' | 'now'>): PlanScope {
  const { controller, deps, expectations, shareApply, key, signal } = scope;
  return {
    ...how,
    client: deps.client,
    cache: deps.cache,
    events: deps.events,
    shareApply,
    guard: deps.guard,
    fieldManager: controller.fieldManager,
    controller: controller.name,
    conditionTypes: controller.conditionTypes,
    primary: { kind: controller.primary.kind, object },
    signal,
    onWritten: (write) => expectations.wrote(key, write),
  };
}

function wrote({ metadata }: KubeObject, resourceVersion: string | undefined, scope: ReconcileScope): void {
  const { namespace, name = '', uid } = metadata;
  const { kind } = scope.controller.primary;
  scope.expectations.wrote(scope.key, { kind, key: { namespace, name }, uid, resourceVersion });
}
