/** A new pod of a closed agent is closed from its start, or refused. */

import type { Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { quarantineVariable } from '../../api/sidecar-stream.ts';
import { containerOf } from '../../config/injection/components.ts';
import { markerOf } from '../../config/injection/marker.ts';
import type { Judgement, PodRefusal, Snapshot } from './snapshot.ts';

/** Undefined if the agent is open, or `judged` can stand. */
export function quarantineRefusal(snapshot: Snapshot, judged: Judgement): PodRefusal | undefined {
  const { quarantine, pod, isAddedAtAdmission } = snapshot;
  const { decision } = judged;
  if (quarantine === undefined || pod === undefined || decision.reason === 'InvalidPod') return undefined;
  const isPrinted = markerOf(pod).state === 'claimed' && !isAddedAtAdmission && !isAsBuiltNow(pod, judged);
  const why = isPrinted ? 'its template has the injected containers already' : gapAfter(decision, pod);
  if (why === undefined) return undefined;
  return {
    reason: 'Quarantined',
    note: `the agent is in quarantine, and this pod could not be kept closed: ${why}. Its pods are refused until rossoctl release opens it. The reason of the quarantine: ${quarantine}`,
  };
}

/**
 * True in the second call for a pod whose origin is not known. The verification alone would pass any tag of the image, also that of
 * a release which does not know the variable.
 */
function isAsBuiltNow(pod: Pod, { decision, effective }: Judgement): boolean {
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
