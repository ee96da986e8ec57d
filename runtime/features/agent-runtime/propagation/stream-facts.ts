/** Adds to a pod's facts what its sidecar has reported, and the settings that the sidecar should have in effect. */

import type { Pod } from '../../../api/kubernetes.ts';
import { sidecarLevel } from '../../../api/sidecar-stream.ts';
import { wantedSettings } from '../../../config/injection/wanted-settings.ts';
import type { LedgerReader } from '../../../workload/sidecars/ledger-types.ts';
import { inForce } from '../configuration.ts';
import type { ClusterState, PodFacts } from '../observed.ts';
import { podFacts } from '../pod-facts.ts';
import { initialQuarantineReason } from '../quarantine/pods.ts';

export function podFactsWithStream(
  pod: Pod,
  { configuration, quarantine }: Pick<ClusterState, 'configuration' | 'quarantine'>,
  ledger: Pick<LedgerReader, 'of'> | undefined,
): PodFacts {
  const facts = podFacts(pod);
  const { follows } = facts;
  const entry = ledger?.of(pod.metadata.uid ?? '');
  const reason = quarantine?.kind === 'closed' ? quarantine.reason : undefined;
  const known = { ...facts, entry, hasOtherQuarantine: initialQuarantineReason(pod) !== reason };
  const used = inForce(configuration);
  if (follows === undefined || used === undefined) return known;
  const wanted = wantedSettings(used, pod, Math.min((entry ?? follows).level, sidecarLevel));
  if ('why' in wanted) return known;
  return configuration.kind === 'broken' ? { ...known, fallback: wanted } : { ...known, wanted };
}
