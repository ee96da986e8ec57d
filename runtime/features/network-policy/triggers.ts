/**
 * Maps a changed object to the AgentCards whose NetworkPolicy it affects. Changes to fields that the controller does
 * not read are ignored.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { ConfigMap, NetworkPolicy } from '../../api/kubernetes.ts';
import type { ConfigWatches } from '../../config/read.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Change, KubeObject, ObjectKey, Reader, Trigger } from '../../engine/types.ts';
import { agentCards, everyCard, targetOf } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { isNewData, isSame, namespaceOf, trigger, versionsOf } from '../../workload/trigger.ts';
import { selectsPods } from './other-policies.ts';
import { controllingCard } from './ownership.ts';
import { cardsForPolicy, cardsOf, cardsOfName } from './policy-name.ts';
import { networkPolicies } from './watch.ts';

export function triggers(config: ConfigWatches): readonly Trigger[] {
  const ofPlatform = (change: Change<ConfigMap>, reader: Reader) => (isNewData(change) ? everyCard(reader) : []);
  return [
    trigger(agentCards, siblings),
    trigger(networkPolicies, ofPolicy),
    trigger(config.platform, ofPlatform),
    trigger(config.gates, ofPlatform),
    trigger(config.defaults, (change, reader) => (isNewData(change) ? everyCard(reader, namespaceOf(change)) : [])),
    ...workloadRows.map((row) => trigger(row.watch, (change, reader) => ofWorkload(row, change, reader))),
  ];
}

/**
 * Returns the other cards whose target has the same name. They compete with this card for precedence or for the plain
 * policy name.
 */
function siblings(change: Change<AgentCard>, reader: Reader): readonly ObjectKey[] {
  const { old, now } = change;
  if (isSame(change, cardFields)) return [];
  const names = new Set(versionsOf(change).flatMap((card) => targetOf(card)?.name ?? []));
  return [...names].flatMap((name) =>
    cardsOfName(reader, namespaceOf(change), name)
      .filter(({ metadata }) => metadata.name !== (now ?? old)?.metadata.name)
      .map(keyOf),
  );
}

function cardFields(card: AgentCard): unknown {
  const { uid, deletionTimestamp, labels } = card.metadata;
  return [uid, deletionTimestamp, labels, card.spec];
}

/** Returns the cards that own the policy, that need its name, or whose pods it selects. */
function ofPolicy(change: Change<NetworkPolicy>, reader: Reader): readonly ObjectKey[] {
  const { old, now } = change;
  if (isSame(change, policyFields)) return [];
  const namespace = namespaceOf(change);
  const owners = versionsOf(change).flatMap((policy) => {
    const card = controllingCard(policy);
    return card === undefined ? [] : [{ namespace, name: card.name }];
  });
  const wanting = cardsForPolicy(reader, namespace, (now ?? old)?.metadata.name ?? '').map(keyOf);
  const selected = reader
    .list(agentCards, { namespace })
    .filter((card) => isSelected(card, versionsOf(change), reader));
  return [...new Map([...owners, ...wanting, ...selected.map(keyOf)].map((key) => [key.name, key])).values()];
}

function isSelected(card: AgentCard, policies: readonly NetworkPolicy[], reader: Reader): boolean {
  const ref = targetOf(card);
  const target = ref === undefined ? undefined : lookUpTarget(reader, card.metadata.namespace ?? '', ref);
  if (target === undefined || !('found' in target)) return false;
  const { templateLabels } = target.found;
  return policies.some((policy) => selectsPods(policy, templateLabels));
}

function policyFields(policy: NetworkPolicy): unknown {
  const { uid, deletionTimestamp, labels, annotations, ownerReferences } = policy.metadata;
  return [uid, deletionTimestamp, labels, annotations, ownerReferences, policy.spec];
}

function ofWorkload(row: WorkloadRow, change: Change, reader: Reader): readonly ObjectKey[] {
  const { old, now } = change;
  const name = (now ?? old)?.metadata.name;
  if (name === undefined || isSame(change, (object) => workloadFields(row, object))) return [];
  return cardsOf(reader, namespaceOf(change), row, name).map(keyOf);
}

function workloadFields(row: WorkloadRow, object: KubeObject): unknown {
  const { spec } = object as { readonly spec?: { readonly selector?: unknown } };
  const template = row.template(object);
  return [object.metadata.uid, spec?.selector, template?.metadata?.labels, template?.spec?.hostNetwork];
}
