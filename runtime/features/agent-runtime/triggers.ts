/**
 * Maps each changed object to the AgentRuntimes that must be reconciled. Changes to fields that the controller does not
 * read are ignored.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { clientConditionTypes, conditionOf } from '../../api/conditions.ts';
import { ambientLabels, meshExclusion } from '../../api/istio.ts';
import type { ConfigMap, Pod, Service } from '../../api/kubernetes.ts';
import { annotations, labels } from '../../api/names.ts';
import { csiProfileLabel } from '../../config/injection/csi-driver.ts';
import { idRangesOf } from '../../config/injection/id-ranges.ts';
import { authBridgeConfigMaps, type ConfigWatches } from '../../config/read.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Change, KubeObject, ObjectKey, Reader, Trigger, Watch } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { controllerUid } from '../../workload/owner.ts';
import { ownerTargets, podTargets, replicaSetTargets } from '../../workload/owner-targets.ts';
import { podSecurityLabel } from '../../workload/pod-security.ts';
import { isRunning } from '../../workload/pods.ts';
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
  csiDrivers,
  enrolledPods,
  enrolledReplicaSets,
  isForeign,
  namespaces,
  serviceAccounts,
  services,
  workloadIndex,
} from '../../workload/watches.ts';
import { workloadOf } from '../../workload/workload.ts';
import { hasForeignReplicaSet } from './borrowed-template.ts';
import { networkOpen } from './conditions/network-open.ts';
import { caBundleOf } from './operator-ca.ts';
import { podFacts } from './pod-facts.ts';
import { isMadeByUs } from './prerequisites.ts';
import { quarantineTriggers } from './quarantine/observe.ts';
import { fieldsAffectingRefusal } from './rollout/template-refusal.ts';
import type { Sidecars } from './sidecar-health/poller.ts';

const { targeting, siblings } = targetQueries(agentRuntimes);

export function triggers(config: ConfigWatches): readonly Trigger[] {
  return [
    trigger(agentRuntimes, ofSibling),
    trigger(agentRuntimes, ofClient),
    trigger(config.platform, (change, reader) => (isNewData(change) ? everyRuntime(reader) : [])),
    trigger(config.gates, (change, reader) => (isNewData(change) ? everyRuntime(reader) : [])),
    trigger(config.defaults, (change, reader) => (isNewData(change) ? runtimesOf(reader, change) : [])),
    trigger(authBridgeConfigMaps, (change, reader) => (isForeignWrite(change) ? runtimesOf(reader, change) : [])),
    ...workloadRows.map((row) => trigger(row.watch, (change, reader) => ofWorkload(row, change, reader))),
    trigger(enrolledReplicaSets, ofReplicaSet),
    trigger(enrolledPods, ofPod),
    trigger(agentCards, ofCard),
    trigger(services, ofService),
    trigger(namespaces, ofNamespace),
    trigger(csiDrivers, (change, reader) =>
      isSame(change, ({ metadata }) => [metadata.labels?.[csiProfileLabel]]) ? [] : everyRuntime(reader),
    ),
    trigger(serviceAccounts, ofServiceAccount),
    ...quarantineTriggers(config.quarantine),
  ];
}

/** Reconciles every AgentRuntime when the operator's CA changes, because each namespace's ConfigMap holds a copy. */
export function newOperatorCa(injector: Watch): Trigger {
  return trigger(injector, (change, reader) => (isSame(change, caBundleOf) ? [] : everyRuntime(reader)));
}

export function everyRuntime(reader: Reader): readonly ObjectKey[] {
  return reader.list(agentRuntimes).map(keyOf);
}

function runtimesOf(reader: Reader, change: Change): readonly ObjectKey[] {
  return reader.list(agentRuntimes, { namespace: namespaceOf(change) }).map(keyOf);
}

function ofSibling(change: Change<AgentRuntime>, reader: Reader): readonly ObjectKey[] {
  return isSame(change, ({ metadata }) => [metadata.generation, metadata.deletionTimestamp])
    ? []
    : siblings(reader, change);
}

/** Reconciles an AgentRuntime when the controller `clientregistration` changes its part of the status. */
function ofClient(change: Change<AgentRuntime>): readonly ObjectKey[] {
  const read = ({ status }: AgentRuntime) => [
    status?.identity?.clientFor,
    ...clientConditionTypes.map((type) => conditionOf(status, type)),
  ];
  return change.now === undefined || isSame(change, read) ? [] : [keyOf(change.now)];
}

/** The controller's own creation of the ConfigMap needs no further reconcile. */
function isForeignWrite(change: Change<ConfigMap>): boolean {
  if (change.old === undefined && change.now !== undefined) return !isMadeByUs(change.now);
  return !isSame(change, (configMap) => [isMadeByUs(configMap), configMap.data]);
}

function ofWorkload(row: WorkloadRow, change: Change, reader: Reader): readonly ObjectKey[] {
  const object = change.now ?? change.old;
  if (object === undefined || isSame(change, (version) => workloadFields(row, version))) return [];
  return targeting(reader, change, [workloadIndex(row, object.metadata.name ?? ''), ...ownerTargets(object)]);
}

/** Returns every field of a workload that this controller reads. */
function workloadFields(row: WorkloadRow, object: KubeObject): unknown {
  const workload = workloadOf(row, object);
  const { spec } = object as { readonly spec?: { readonly replicas?: number } };
  const { metadata } = object;
  return [
    metadata.uid,
    metadata.deletionTimestamp,
    workload.labels,
    metadata.annotations?.[annotations.skills],
    workload.templateLabels,
    workload.templateAnnotations[annotations.configHash],
    workload.serviceAccount ?? '',
    fieldsAffectingRefusal(workload),
    workload.rollout,
    row.pods(object),
    spec?.replicas,
    row.canLabelTemplate(object),
  ];
}

/**
 * A ReplicaSet that no Deployment owns does not say whose template it uses. A change to it or to its pods therefore
 * reconciles the whole namespace.
 */
function ofReplicaSet(change: Change, reader: Reader): readonly ObjectKey[] {
  if (versionsOf(change).some(isForeign) && !isSame(change, controllerUid)) return runtimesOf(reader, change);
  return targeting(reader, change, replicaSetTargets(change));
}

function ofPod(change: Change<Pod>, reader: Reader): readonly ObjectKey[] {
  const reported = (pod: Pod) => (isRunning(pod) ? [podFacts(pod), controllerUid(pod)] : undefined);
  if (isSame(change, reported)) return [];
  if (versionsOf(change).some((pod) => hasForeignReplicaSet(reader, pod))) return runtimesOf(reader, change);
  return targeting(reader, change, podTargets(change, reader));
}

/** Stops polling a pod that has ended. It triggers no reconcile. */
export function endedPods(sidecars: Pick<Sidecars, 'forget'>): Trigger {
  return trigger(enrolledPods, ({ old, now }) => {
    if (old?.metadata.uid !== undefined && (now === undefined || !isRunning(now))) sidecars.forget(old.metadata.uid);
    return [];
  });
}

function ofCard(change: Change<AgentCard>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, (card) => [card.spec?.targetRef, networkOpen(card)])) return [];
  return targeting(reader, change, targetsOf(change));
}

/**
 * Returns the AgentRuntimes whose pods the Service selects or used to select, and those whose target has the Service's
 * name.
 */
function ofService(change: Change<Service>, reader: Reader): readonly ObjectKey[] {
  if (isSame(change, ({ spec }) => spec)) return [];
  const versions = versionsOf(change);
  const { namespace, name = '' } = versions[0]?.metadata ?? {};
  const named = reader.list(agentRuntimes, { namespace, index: { name: 'targetName', value: name } });
  return [...named.map(keyOf), ...targeting(reader, change, selectedTargets(versions, reader))];
}

const namespaceLabels: readonly string[] = [podSecurityLabel, labels.enabled, ...Object.keys(ambientLabels)];

function ofNamespace({ old, now }: Change, reader: Reader): readonly ObjectKey[] {
  const name = (now ?? old)?.metadata.name;
  const facts = (object: KubeObject | undefined) =>
    JSON.stringify([
      object?.metadata.deletionTimestamp,
      idRangesOf(object?.metadata.annotations),
      meshExclusion(object?.metadata ?? {}),
      ...namespaceLabels.map((label) => object?.metadata.labels?.[label]),
    ]);
  if (name === undefined || facts(old) === facts(now)) return [];
  return reader.list(agentRuntimes, { index: { name: 'namespace', value: name } }).map(keyOf);
}

/** Only the deletion of a ServiceAccount needs a reconcile. */
function ofServiceAccount({ old, now }: Change, reader: Reader): readonly ObjectKey[] {
  if (now !== undefined || old === undefined) return [];
  const { namespace = '', name } = old.metadata;
  return reader
    .list(agentRuntimes, { namespace })
    .filter(({ spec }) => {
      const target = spec?.targetRef === undefined ? undefined : lookUpTarget(reader, namespace, spec.targetRef);
      return target !== undefined && 'found' in target && target.found.serviceAccount === name;
    })
    .map(keyOf);
}
