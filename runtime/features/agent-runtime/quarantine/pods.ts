/** Where each pod stands while its agent is being closed or opened. */

import type { Condition } from '../../../api/conditions.ts';
import { isAboutQuarantine } from '../../../api/frozen-messages.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import { annotations, containers } from '../../../api/names.ts';
import { quarantineVariable, type TopicBodies, versionOf } from '../../../api/sidecar-stream.ts';
import { containerOf } from '../../../config/injection/components.ts';
import type { LedgerReader } from '../../../workload/sidecars/ledger-types.ts';

/**
 * `uncaptured`: its traffic need not pass a proxy. `starting`: created closed, and not running yet. `created-closed`: it runs, and has
 * not said that it is closed. `ending` and `unconfirmed` may be as they were before, with and without a deletion under way.
 */
export type PodState = 'confirmed' | 'starting' | 'created-closed' | 'ending' | 'unconfirmed' | 'uncaptured';

export interface Evidence {
  readonly ledger: Pick<LedgerReader, 'of' | 'openedMs'>;
  /** The stored condition `Quarantined`: all that a new holder of the Lease knows of earlier answers. */
  readonly previous: Condition | undefined;
}

export function closingState(pod: Pod, reason: string, { ledger, previous }: Evidence): PodState {
  if (!containerOf(pod, containers.envoyProxy) || !containerOf(pod, containers.proxyInit)) return 'uncaptured';
  const said = byOwnWord(pod, { reason }, ledger);
  if (said !== undefined) return said;
  const isCreatedClosed = createdWith(pod) === reason;
  if (isCreatedClosed && isPending(pod)) return 'starting';
  // A sidecar saves that it is closed, and only an operator opens it.
  const wasClosed = previous?.reason === 'Closed' && isAboutQuarantine(previous, reason);
  if (wasClosed && createdMs(pod) < knownSinceMs(ledger, previous)) return 'confirmed';
  return isCreatedClosed ? 'created-closed' : unconfirmed(pod);
}

export function openingState(pod: Pod, { ledger, previous }: Evidence): PodState {
  const said = byOwnWord(pod, null, ledger);
  if (said !== undefined) return said;
  if (createdWith(pod) !== undefined) return isPending(pod) ? 'starting' : unconfirmed(pod);
  const couldBeTold = pod.metadata.annotations?.[annotations.follows] !== undefined;
  const released = previous?.reason === 'Opening' ? previous : undefined;
  return couldBeTold && createdMs(pod) < knownSinceMs(ledger, released) ? unconfirmed(pod) : 'confirmed';
}

/** Undefined if the pod has not spoken to this holder of the Lease. */
function byOwnWord(pod: Pod, wanted: TopicBodies['quarantine'], ledger: Evidence['ledger']): PodState | undefined {
  const entry = ledger.of(pod.metadata.uid ?? '')?.topics.quarantine;
  if (entry === undefined) return undefined;
  return entry.state === 'in-force' && entry.inForce === versionOf(wanted) ? 'confirmed' : unconfirmed(pod);
}

/** A pod that is younger than this holder's port, or than the condition, has not been told anything that is not on record. */
function knownSinceMs(ledger: Evidence['ledger'], condition: Condition | undefined): number {
  const changedMs = condition === undefined ? Infinity : Date.parse(condition.lastTransitionTime);
  return Math.min(ledger.openedMs() ?? Infinity, changedMs);
}

const unconfirmed = ({ metadata }: Pod): PodState =>
  metadata.deletionTimestamp === undefined ? 'unconfirmed' : 'ending';

const isPending = ({ status }: Pod): boolean => status?.phase === 'Pending';

const createdMs = ({ metadata }: Pod): number => Date.parse(metadata.creationTimestamp ?? '');

/** The reason that the webhook wrote. Unlike an annotation, a variable cannot be changed on a pod. */
export function createdWith(pod: Pod): string | undefined {
  const proxy = containerOf(pod, containers.envoyProxy);
  return proxy?.env?.find(({ name }) => name === quarantineVariable)?.value?.replaceAll('$$', () => '$');
}
