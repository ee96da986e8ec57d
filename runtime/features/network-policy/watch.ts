/**
 * Defines the watch on NetworkPolicies. The cache keeps the operator's policies whole. For other policies it keeps only
 * the spec, the controller reference and our labels.
 */

import { kinds } from '../../api/kinds.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import type { KubeObject, Reader, Trigger, Watch } from '../../engine/types.ts';
import { keepMetadata } from '../../workload/keep-workload.ts';
import { trigger } from '../../workload/trigger.ts';
import { controllingCard, isOurs, ourEntry } from './ownership.ts';

/** The index `card` holds the uid of the AgentCard that controls the policy. */
export const networkPolicies: Watch<NetworkPolicy> = Object.freeze({
  id: 'networkpolicies',
  kind: kinds.networkPolicy,
  keep,
  indexes: { card: cardUid },
});

/** Returns the operator's policies that this card controls, under any name. */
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
  /** Returns whether the policy has our field manager, or had it earlier under the same uid. */
  has(policy: NetworkPolicy): boolean;
  /** Records changes to policies. It never enqueues anything. */
  readonly trigger: Trigger;
}

/**
 * Remembers which policies the operator applied, so that a policy stays ours even if someone clears its
 * `managedFields`.
 */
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
