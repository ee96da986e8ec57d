/** The watch on NetworkPolicies. It keeps ours whole, and of others only the spec, the controller and our labels. */

import { kinds } from '../../api/kinds.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import type { KubeObject, Reader, Trigger, Watch } from '../../engine/types.ts';
import { keepMetadata } from '../../workload/keep-workload.ts';
import { trigger } from '../../workload/trigger.ts';
import { controllingCard, isOurs, ourEntry } from './ownership.ts';

/** Index `card`: the uid of the AgentCard that controls it. */
export const networkPolicies: Watch<NetworkPolicy> = Object.freeze({
  id: 'networkpolicies',
  kind: kinds.networkPolicy,
  keep,
  indexes: { card: cardUid },
});

/** Our policies that a card controls, under any name. */
export function policiesOf(
  reader: Reader,
  { metadata: { namespace, uid = '' } }: KubeObject,
): readonly NetworkPolicy[] {
  return reader.list(networkPolicies, { namespace, index: { name: 'card', value: uid } });
}

function keep(policy: NetworkPolicy): NetworkPolicy {
  const { apiVersion, kind, metadata, spec } = policy;
  const rest = { apiVersion, kind, ...(spec && { spec }) };
  if (isOurs(policy)) return { ...rest, metadata: { ...keepMetadata(metadata), managedFields: [ourEntry] } };
  const { name = '', namespace = '', uid = '', resourceVersion = '' } = metadata;
  const controllers = metadata.ownerReferences?.filter(({ controller }) => controller === true) ?? [];
  const keptLabels = Object.entries(metadata.labels ?? {}).filter(([key]) => ourLabels.includes(key));
  const kept = {
    ...(controllers.length === 0 ? {} : { ownerReferences: controllers }),
    ...(keptLabels.length === 0 ? {} : { labels: Object.fromEntries(keptLabels) }),
  };
  return { ...rest, metadata: { name, namespace, uid, resourceVersion, ...kept } };
}

/** The labels that `isUnrecorded` reads. */
const ourLabels: readonly string[] = [labels.managedBy, labels.policyType];

function cardUid(policy: NetworkPolicy): readonly string[] {
  const card = isOurs(policy) ? controllingCard(policy) : undefined;
  return card === undefined ? [] : [card.uid];
}

export interface OwnPolicies {
  /** Whether the object with this uid has, or had, our field manager. */
  has(policy: NetworkPolicy): boolean;
  /** Records changes and enqueues nothing. */
  readonly trigger: Trigger;
}

/** Remembers which policies we applied, so that clearing `managedFields` does not turn one into a user's. */
export function createOwnPolicies(): OwnPolicies {
  const uids = new Set<string>();
  return {
    has: (policy) => isOurs(policy) || uids.has(policy.metadata.uid ?? ''),
    trigger: trigger(networkPolicies, ({ old, now }) => {
      if (old !== undefined && old.metadata.uid !== now?.metadata.uid) uids.delete(old.metadata.uid ?? '');
      if (now !== undefined && isOurs(now)) uids.add(now.metadata.uid ?? '');
      return [];
    }),
  };
}
