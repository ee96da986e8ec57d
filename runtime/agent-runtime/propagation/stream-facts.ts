/** What the ledger knows of a pod, and what the pod is to have in force. */

import type { Pod } from '../../api/kubernetes.ts';
import { annotations } from '../../api/names.ts';
import { sidecarLevel } from '../../api/sidecar-stream.ts';
import { parseFollows } from '../../config/injection/follows.ts';
import { wantedSettings } from '../../config/injection/wanted-settings.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import { inForce } from '../configuration.ts';
import type { ClusterState, PodFacts } from '../observed.ts';
import { createdWith } from '../quarantine/pods.ts';

export function streamFacts(
  pod: Pod,
  { configuration, quarantine }: Pick<ClusterState, 'configuration' | 'quarantine'>,
  ledger: Pick<LedgerReader, 'of'> | undefined,
): Pick<PodFacts, 'entry' | 'wanted' | 'fallback' | 'hasOtherQuarantine'> {
  const follows = parseFollows(pod.metadata.annotations?.[annotations.follows]);
  const entry = ledger?.of(pod.metadata.uid ?? '');
  const reason = quarantine?.kind === 'closed' ? quarantine.reason : undefined;
  const known = { entry, hasOtherQuarantine: createdWith(pod) !== reason };
  const used = inForce(configuration);
  if (follows === undefined || used === undefined) return known;
  const wanted = wantedSettings(used, pod, Math.min((entry ?? follows).level, sidecarLevel));
  if ('why' in wanted) return known;
  return configuration.kind === 'broken' ? { ...known, fallback: wanted } : { ...known, wanted };
}
