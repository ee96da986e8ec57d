/**
 * Builds the AgentCard that the operator generates for a workload, and the owner references that tie it to the
 * workload.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { kinds } from '../../api/kinds.ts';
import { generatedCardName, labels, labelValue, managedBy } from '../../api/names.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import type { Fragment, OwnerReference } from '../../engine/types.ts';
import type { Workload } from '../../workload/workload.ts';

const nameLabel = 'app.kubernetes.io/name';

/** The spec holds only the target, so that a user can later apply a manifest over the card without a field conflict. */
export function generatedCard(workload: Workload): Fragment {
  const { namespace, name, ref } = workload;
  const { apiVersion, kind } = kinds.agentCard;
  return {
    kind: kinds.agentCard,
    // Our validating webhook rejects the request with this text if a user has just created a card for the workload.
    lostWhen: 'an AgentCard already targets',
    body: {
      apiVersion,
      kind,
      metadata: {
        namespace,
        name: generatedCardName(ref.kind, name),
        labels: { [labels.managedBy]: managedBy, [nameLabel]: workload.labels[nameLabel] ?? labelValue(name) },
        ownerReferences: [ownerReference(workload, true)],
      },
      spec: { targetRef: ref },
    },
  };
}

/**
 * Returns the owner references that make Kubernetes delete the card with the workload, or undefined if the card already
 * has them. A reference to an earlier workload of the same name is replaced, and other owners are kept.
 */
export function ownersWith({ metadata }: AgentCard, workload: Workload): readonly OwnerReference[] | undefined {
  const { ownerReferences = [] } = metadata;
  const { ref, uid } = workload;
  const isAboutIt = (owner: OwnerReference) => isSameTarget(owner, ref);
  const about = ownerReferences.filter(isAboutIt);
  if (about.length === 1 && about[0]?.uid === uid) return undefined;
  const others = ownerReferences.filter((owner) => !isAboutIt(owner));
  // An object can have at most one controller.
  return [...others, ownerReference(workload, !others.some(({ controller }) => controller === true))];
}

/** `blockOwnerDeletion` is off, because it would need permission to update the workload's finalizers. */
function ownerReference({ ref, uid }: Workload, controller: boolean): OwnerReference {
  return { ...ref, uid, controller, blockOwnerDeletion: false };
}
