/**
 * Finds the carried resources that need to be applied, and checks with a dry run that the API server would accept them.
 */

import {
  type Carried,
  type CarriedResource,
  type CarryResult,
  carriedHash,
  resultKeyOf,
} from '../../api/carried-resources.ts';
import { kinds } from '../../api/kinds.ts';
import { readable } from '../../api/readable.ts';
import type { Fragment, Kind, ObserveContext, Reader, Watch } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { awaitsEnrolment } from '../../workload/scheduling-gate.ts';
import { agentRuntimes, targetIndex } from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';

/** What one reconcile does with one resource. */
export interface Delivery {
  readonly key: string;
  /** The result to record. It is undefined while the resource is waiting for a later reconcile. */
  readonly result: CarryResult | undefined;
  /** The object to apply in this reconcile, if any. */
  readonly fragment?: Fragment;
}

/**
 * The resources are applied with kubectl's field manager, so that a later `kubectl apply` of the same objects causes no
 * conflict.
 */
const fieldManager = 'kubectl';
/** How many resources one reconcile tries, so that it ends well within its deadline. */
const batch = 20;
/** In mode `fallback`, the user's own tool has this long after it created a workload to create the AgentRuntime too. */
const graceMs = 5_000;
const maxRefusalLength = 600;

type State = 'settled' | 'due' | 'later';

export async function observeDeliveries(
  carried: Carried,
  results: ReadonlyMap<string, CarryResult>,
  context: ObserveContext,
  now: Date,
): Promise<readonly Delivery[]> {
  const lost = await lostTargets(carried, context, now);
  const entries = carried.resources.map((resource) => {
    const [key, hash] = [resultKeyOf(resource), carriedHash(carried.mode, resource)];
    const known = results.get(key)?.hash === hash ? results.get(key) : undefined;
    const isNew = carried.mode === 'apply' && (known === undefined || known.refusal !== undefined);
    const missing = isMissing(resource, context.reader) ? lost.get(targetKeyOf(resource)) : undefined;
    return { resource, key, hash, known, state: isNew ? 'due' : (missing ?? 'settled') };
  });
  // Resources that were refused before go last, so that they do not hold up the others.
  const turn = new Set(
    entries
      .filter(({ state }) => state === 'due')
      .toSorted((a, b) => Number(a.known?.refusal !== undefined) - Number(b.known?.refusal !== undefined))
      .slice(0, batch),
  );
  return Promise.all(
    entries.map(async (entry) => {
      const { resource, key, hash, known, state } = entry;
      if (turn.has(entry)) return { key, ...(await dryRunDelivery(resource, hash, context)) };
      if (state === 'settled') return { key, result: { hash } };
      return { key, result: known?.refusal === undefined ? undefined : known };
    }),
  );
}

/**
 * Decides for each target without an AgentRuntime whether to create it now, later or not at all. The target's missing
 * AgentCards follow the same decision.
 */
async function lostTargets({ mode, resources }: Carried, context: ObserveContext, now: Date) {
  const missing = resources.filter(
    (resource) => resource.object.kind === kinds.agentRuntime.kind && isMissing(resource, context.reader),
  );
  const stateOf = async (resource: CarriedResource): Promise<State> => {
    if (!resource.isGated) return mode === 'apply' ? 'due' : 'settled';
    const createdMs = await waitingSince(resource, context);
    if (createdMs === undefined) return 'settled';
    return mode === 'fallback' && Math.abs(now.getTime() - createdMs) < graceMs ? 'later' : 'due';
  };
  return new Map(await Promise.all(missing.map(async (each) => [targetKeyOf(each), await stateOf(each)] as const)));
}

/**
 * Returns the target's creation time if it is waiting at the scheduling gate and has no AgentRuntime. Deleting an
 * AgentRuntime removes the gate, so a deleted AgentRuntime is not created again until the manifests are reapplied. The
 * cache may not show the removal of the gate yet, so live reads confirm the state.
 */
async function waitingSince(
  { object }: CarriedResource,
  { reader, live }: ObserveContext,
): Promise<number | undefined> {
  const { namespace } = object.metadata;
  const target = lookUpTarget(reader, namespace, object.spec.targetRef);
  if (!('found' in target) || !awaitsEnrolment(target.found)) return undefined;
  const wanted = targetIndex(object.spec.targetRef);
  const runtimes = await live.list(kinds.agentRuntime, { namespace });
  if (runtimes.some(({ spec }) => targetIndex(spec.targetRef) === wanted)) return undefined;
  const { row, key } = target.found;
  const stored = await live.get(row.watch.kind, key);
  if (stored === undefined || stored.metadata.deletionTimestamp !== undefined) return undefined;
  return awaitsEnrolment(workloadOf(row, stored)) ? Date.parse(stored.metadata.creationTimestamp ?? '') : undefined;
}

async function dryRunDelivery({ object }: CarriedResource, hash: string, { dryRun }: ObserveContext) {
  const { kind } = watchOf(object.kind);
  const { refusal, failure, isUnanswered = false } = await dryRun(kind as Kind, object, { applyAs: fieldManager });
  const why = refusal ?? failure;
  if (why === undefined) return { result: { hash }, fragment: { kind, body: { ...object }, fieldManager } };
  const isPassing = refusal === undefined || isUnanswered;
  return { result: { hash, refusal: why.slice(0, maxRefusalLength), ...(isPassing ? { isPassing } : {}) } };
}

function watchOf(kind: string): Watch {
  return (kind === kinds.agentRuntime.kind ? agentRuntimes : agentCards) as Watch;
}

/** Returns false if the namespace cannot be read, because the resource may well exist. */
function isMissing({ object: { kind, metadata } }: CarriedResource, reader: Reader): boolean {
  const found = readable(() => reader.get(watchOf(kind), { namespace: metadata.namespace, name: metadata.name }));
  return 'value' in found && found.value === undefined;
}

function targetKeyOf({ object: { metadata, spec } }: CarriedResource): string {
  return `${metadata.namespace}/${targetIndex(spec.targetRef)}`;
}
