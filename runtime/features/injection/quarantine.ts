/**
 * Makes sure that a quarantine also holds for new pods. A new pod of a quarantined agent is denied unless its proxy
 * will block traffic from the start.
 */

import type { Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { quarantineVariable } from '../../api/sidecar-stream.ts';
import { containerOf } from '../../config/injection/components.ts';
import { markerOf } from '../../config/injection/marker.ts';
import type { Judgement, PodRefusal, Snapshot } from './snapshot.ts';

/**
 * Returns a refusal if the pod would escape its agent's quarantine. Returns undefined if there is no quarantine, or if
 * the decision in `judged` is safe.
 */
export function quarantineRefusal(snapshot: Snapshot, judged: Judgement): PodRefusal | undefined {
  const { quarantine, pod, isAddedAtAdmission } = snapshot;
  const { decision } = judged;
  if (quarantine === undefined || pod === undefined || decision.reason === 'InvalidPod') return undefined;
  const isFromTemplate =
    markerOf(pod).state === 'claimed' && !isAddedAtAdmission && !isVerifiedWithCurrentImage(pod, judged);
  const why = isFromTemplate ? 'its template has the injected containers already' : gapAfter(decision, pod);
  if (why === undefined) return undefined;
  return {
    reason: 'Quarantined',
    note: `the agent is in quarantine, and this pod could not be kept closed: ${why}. Its pods are refused until rossoctl release opens it. The reason of the quarantine: ${quarantine}`,
  };
}

/**
 * Whether the pod passed verification and has exactly the configured proxy image. This lets a pod through when the
 * webhook is called a second time and cannot find the pod's template. Verification alone is not enough, because it
 * accepts any image tag, including a release that ignores the quarantine variable.
 */
function isVerifiedWithCurrentImage(pod: Pod, { decision, effective }: Judgement): boolean {
  const isVerified = decision.reason === 'AlreadyInjected' && effective !== undefined;
  return isVerified && containerOf(pod, containers.envoyProxy)?.image === effective.config.images.envoyProxy;
}

function gapAfter(decision: Judgement['decision'], pod: Pod): string | undefined {
  if (decision.kind === 'deny') return undefined;
  if (decision.kind === 'mutate') return gapIn(decision.object);
  return decision.reason === 'AlreadyInjected' ? gapIn(pod) : decision.note;
}

function gapIn(pod: Pod): string | undefined {
  const proxy = containerOf(pod, containers.envoyProxy);
  if (proxy === undefined) return `it gets no ${containers.envoyProxy}`;
  if (containerOf(pod, containers.proxyInit) === undefined) return 'mode proxy-sidecar redirects none of its traffic';
  const variable = proxy.env?.findLast(({ name }) => name === quarantineVariable);
  return variable?.value ? undefined : `its ${containers.envoyProxy} lacks the variable ${quarantineVariable}`;
}
