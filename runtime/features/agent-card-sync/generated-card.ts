/** The AgentCard that is generated for a workload, and its owner references. */

import type { AgentCard } from '../../api/agent-card.ts';
import { kinds } from '../../api/kinds.ts';
import { generatedCardName, labels, labelValue, managedBy } from '../../api/names.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import type { Fragment, OwnerReference } from '../../engine/types.ts';
import type { Workload } from '../../workload/workload.ts';

const nameLabel = 'app.kubernetes.io/name';

/** The spec has only the target, so that a manifest applied over the card later meets no field conflict. */
export function generatedCard(workload: Workload): Fragment {
  const { namespace, name, ref } = workload;
  const { apiVersion, kind } = kinds.agentCard;
  return {
    kind: kinds.agentCard,
    // Our validating webhook answers this when a user has just created a card for the workload.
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
 * The owner references that make Kubernetes delete the card with the workload; undefined if it has them already. A reference to an
 * earlier workload of the same name is replaced, and others stay.
 */
export function ownersWith({ metadata }: AgentCard, workload: Workload): readonly OwnerReference[] | undefined {
  const { ownerReferences = [] } = metadata;
  const { ref, uid } = workload;
  const isAboutIt = (owner: OwnerReference) => isSameTarget(owner, ref);
  const about = ownerReferences.filter(isAboutIt);
  if (about.length === 1 && about[0]?.uid === uid) return undefined;
  const others = ownerReferences.filter((owner) => !isAboutIt(owner));
  // An object has one controller at most.
  return [...others, ownerReference(workload, !others.some(({ controller }) => controller === true))];
}

/** `blockOwnerDeletion` would need the right to update the workload's finalizers. */
function ownerReference({ ref, uid }: Workload, controller: boolean): OwnerReference {
  return { ...ref, uid, controller, blockOwnerDeletion: false };
}
