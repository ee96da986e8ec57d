/**
 * Maps a changed object to the AgentCards that must be reconciled. Changes to fields that the controller does not read
 * are ignored.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap, EndpointSlice, Pod, Service } from '../../api/kubernetes.ts';
import { annotations, labels } from '../../api/names.ts';
import type { ConfigWatches } from '../../config/read.ts';
import type { Change, KubeObject, ObjectKey, Reader, Trigger, Watch } from '../../engine/types.ts';
import { agentCards, everyCard } from '../../workload/cards/agent-cards.ts';
import { serviceLabel } from '../../workload/keep-service.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { controllerUid } from '../../workload/owner.ts';
import { ownerTargets, podTargets, replicaSetTargets } from '../../workload/owner-targets.ts';
import { isReady, isRunning } from '../../workload/pods.ts';
import { namespacesConcerned } from '../../workload/quarantine.ts';
import { selectedTargets } from '../../workload/services.ts';
import {
  isNewData,
  isSame,
  namespaceOf,
  targetQueries,
  targetsOf,
  trigger,
  versionsOf,
} from '../../workload/trigger.ts';
import {
  agentRuntimes,
  endpointSlices,
  enrolledPods,
  enrolledReplicaSets,
  services,
  workloadIndex,
} from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';
import { verifiedPods } from './labelled-pods.ts';

export interface TriggerOptions {
  /** The platform configuration, which supplies the trust domain unless a flag sets it. */
  readonly config: ConfigWatches;
  /** Undefined if signature verification is off. */
  readonly trustBundle: Watch<ConfigMap> | undefined;
}

const { targeting, siblings } = targetQueries(agentCards);

export function triggers({ config, trustBundle }: TriggerOptions): readonly Trigger[] {
  const ofClusterConfig = (change: Change<ConfigMap>, reader: Reader) => (isNewData(change) ? everyCard(reader) : []);
  return [
    trigger(agentCards, ofSibling),
    trigger(agentRuntimes, ofRuntime),
    ...workloadRows.map((row) => trigger(row.watch, (change, reader) => ofWorkload(row, change, reader))),
    trigger(enrolledReplicaSets, (change, reader) => targeting(reader, change, replicaSetTargets(change))),
    trigger(enrolledPods, (change, reader) => (isSame(change, podFields) ? [] : ofPod(change, reader))),
    trigger(verifiedPods, (change, reader) => (isSame(change, labelFields) ? [] : ofPod(change, reader))),
    trigger(services, ofService),
    trigger(endpointSlices, ofSlice),
    trigger(config.platform, ofClusterConfig),
    trigger(config.defaults, (change, reader) => (isNewData(change) ? everyCard(reader, namespaceOf(change)) : [])),
    ...(trustBundle === undefined
      ? []
      : [trigger(trustBundle, ofClusterConfig), trigger(config.quarantine, ofQuarantine)]),
  ];
}

/**
 * Drops the in-memory state of a deleted card, even if its finalizer was removed by hand. It never enqueues anything.
 */
export function goneTrigger(forget: (card: AgentCard) => void): Trigger {
  return trigger(agentCards, ({ old, now }) => {
    if (old !== undefined && old.metadata.uid !== now?.metadata.uid) forget(old);
    return [];
  });
}

/**
 * Filters the cached cards instead of listing by namespace, because the quarantine list may name a namespace that is
 * not watched.
 */
function ofQuarantine(change: Change<ConfigMap>, reader: Reader): readonly ObjectKey[] {
  const namespaces = namespacesConcerned(change);
  return everyCard(reader).filter(({ namespace = '' }) => namespaces.includes(namespace));
}

function ofSibling(change: Change<AgentCard>, reader: Reader): readonly ObjectKey[] {
  const rank = ({ metadata }: AgentCard) => [metadata.generation, metadata.deletionTimestamp, metadata.labels];
  return isSame(change, rank) ? [] : siblings(reader, change);
}

/** Returns the cards of the AgentRuntime's old and new target. */
function ofRuntime(change: Change<AgentRuntime>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, ({ metadata, spec }) => [metadata.name, spec.type, spec.targetRef])) return [];
  return targeting(reader, change, targetsOf(change));
}

function ofWorkload(row: WorkloadRow, change: Change, reader: Reader): readonly ObjectKey[] {
  const object = change.now ?? change.old;
  if (object === undefined || isSame(change, (one) => workloadFields(row, one))) return [];
  const own = workloadIndex(row, object.metadata.name ?? '');
  const isNew = change.old === undefined || change.now === undefined;
  return targeting(reader, change, isNew ? [own, ...ownerTargets(object)] : [own]);
}

/** Returns every field of a workload that this controller reads. */
function workloadFields(row: WorkloadRow, object: KubeObject): unknown {
  const workload = workloadOf(row, object);
  const { labels: own, templateLabels, serviceAccount } = workload;
  return [object.metadata.uid, own, templateLabels, serviceAccount];
}

function ofPod(change: Change, reader: Reader): readonly ObjectKey[] {
  return targeting(reader, change, podTargets(change, reader));
}

/** Returns every field of a pod that this controller reads. */
function podFields(pod: Pod): unknown {
  const { podIP, podIPs } = pod.status ?? {};
  const cardPath = pod.metadata.annotations?.[annotations.cardPath];
  return [isRunning(pod), isReady(pod), podIP, podIPs, cardPath, pod.metadata.labels, labelFields(pod)];
}

function labelFields(pod: KubeObject): unknown {
  const { metadata } = pod;
  return [metadata.uid, controllerUid(pod), metadata.labels?.[labels.signatureVerified]];
}

/** Returns the cards whose pods the old or new version of the Service selects. */
function ofService(change: Change<Service>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, ({ metadata, spec }) => [metadata.uid, metadata.deletionTimestamp, metadata.annotations, spec])) {
    return [];
  }
  return targeting(reader, change, selectedTargets(versionsOf(change), reader));
}

function ofSlice(change: Change<EndpointSlice>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, ({ endpoints, ports, addressType }) => [endpoints, ports, addressType])) return [];
  const { namespace, labels: own } = (change.now ?? change.old)?.metadata ?? {};
  const service = reader.get(services, { namespace, name: own?.[serviceLabel] ?? '' });
  return service === undefined ? [] : targeting(reader, change, selectedTargets([service], reader));
}
