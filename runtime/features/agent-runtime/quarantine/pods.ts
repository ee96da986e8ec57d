/**
 * Works out the state of each pod while its agent is being quarantined (closed) or released (opened). If a sidecar has
 * not reported to this leader, the pod's environment and the stored condition are used instead.
 */

import type { Condition } from '../../../api/conditions.ts';
import { isAboutQuarantine } from '../../../api/frozen-messages.ts';
import type { Pod } from '../../../api/kubernetes.ts';
import { annotations, containers } from '../../../api/names.ts';
import { quarantineVariable, type TopicBodies, versionOf } from '../../../api/sidecar-stream.ts';
import { containerOf } from '../../../config/injection/components.ts';
import { type Connection, connectionOf } from '../../../workload/sidecars/connection.ts';
import type { LedgerReader, TopicEntry } from '../../../workload/sidecars/ledger-types.ts';

/**
 * - `confirmed`: the pod is in the wanted state.
 * - `starting`: the pod was created closed and is not running yet.
 * - `created-closed`: the pod was created closed and is running, but its sidecar has not confirmed that.
 * - `unconfirmed`: the pod may still be in its previous state.
 * - `ending`: the pod is unconfirmed and is being deleted.
 * - `uncaptured`: the pod's traffic can bypass the proxy, so the sidecar cannot close it.
 */
export type QuarantinePodState = 'confirmed' | 'starting' | 'created-closed' | 'ending' | 'unconfirmed' | 'uncaptured';

export interface Evidence {
  readonly ledger: Pick<LedgerReader, 'of' | 'openedMs'>;
  /**
   * The stored condition `Quarantined`. It is all that a new leader knows about the answers that earlier leaders
   * received.
   */
  readonly previous: Condition | undefined;
}

export function closingState(pod: Pod, reason: string, { ledger, previous }: Evidence): QuarantinePodState {
  if (!containerOf(pod, containers.envoyProxy) || !containerOf(pod, containers.proxyInit)) return 'uncaptured';
  const connection = quarantineConnection(pod, ledger);
  if ('topic' in connection) return fromReport(pod, connection.topic, { reason });
  const isCreatedClosed = initialQuarantineReason(pod) === reason;
  if (isCreatedClosed && isPending(pod)) return 'starting';
  // A sidecar saves its quarantine, and only an operator can lift it. So a pod that confirmed to an earlier leader is
  // still closed.
  const wasClosed = previous?.reason === 'Closed' && isAboutQuarantine(previous, reason);
  if (wasClosed && predatesRecords(pod, connection, previous)) return 'confirmed';
  return isCreatedClosed ? 'created-closed' : unconfirmed(pod);
}

export function openingState(pod: Pod, { ledger, previous }: Evidence): QuarantinePodState {
  const connection = quarantineConnection(pod, ledger);
  if ('topic' in connection) return fromReport(pod, connection.topic, null);
  if (initialQuarantineReason(pod) !== undefined) return isPending(pod) ? 'starting' : unconfirmed(pod);
  const takesLiveChanges = pod.metadata.annotations?.[annotations.follows] !== undefined;
  const released = previous?.reason === 'Opening' ? previous : undefined;
  return takesLiveChanges && predatesRecords(pod, connection, released) ? unconfirmed(pod) : 'confirmed';
}

/** While the port is closed, the ledger knows nothing, so every pod counts as older than the leader. */
function quarantineConnection(pod: Pod, ledger: Evidence['ledger']): Connection {
  const entry = ledger.of(pod.metadata.uid ?? '');
  return connectionOf('quarantine', { entry, createdMs: createdMs(pod), portOpenedMs: ledger.openedMs() ?? Infinity });
}

function fromReport(pod: Pod, topic: TopicEntry, wanted: TopicBodies['quarantine']): QuarantinePodState {
  return topic.state === 'in-force' && topic.inForce === versionOf(wanted) ? 'confirmed' : unconfirmed(pod);
}

/**
 * Whether the pod is older than both this leader and the condition's last transition. Only such a pod can have been sent the
 * earlier quarantine. For a younger pod, the ledger and the condition show every quarantine that was sent to it.
 */
function predatesRecords(pod: Pod, connection: Connection, condition: Condition | undefined): boolean {
  const changedMs = condition === undefined ? Infinity : Date.parse(condition.lastTransitionTime);
  return connection.kind === 'predates-leader' && createdMs(pod) < changedMs;
}

const unconfirmed = ({ metadata }: Pod): QuarantinePodState =>
  metadata.deletionTimestamp === undefined ? 'unconfirmed' : 'ending';

const isPending = ({ status }: Pod): boolean => status?.phase === 'Pending';

const createdMs = ({ metadata }: Pod): number => Date.parse(metadata.creationTimestamp ?? '');

/**
 * Returns the quarantine reason that the injection webhook gave the pod, if any. It is an environment variable because,
 * unlike an annotation, a variable cannot be changed on an existing pod.
 */
export function initialQuarantineReason(pod: Pod): string | undefined {
  const proxy = containerOf(pod, containers.envoyProxy);
  return proxy?.env?.find(({ name }) => name === quarantineVariable)?.value?.replaceAll('$$', () => '$');
}
