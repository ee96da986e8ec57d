/** Reads what waits for an AgentRuntime: gated pods, enrolled workloads without one, and resources that the operator has still to apply. */

import { type Undelivered, undelivered } from '../../api/carried-resources.ts';
import { kinds } from '../../api/kinds.ts';
import { configMaps } from '../../api/names.ts';
import type { ClusterView } from '../../diagnosis/agent-states.ts';
import { type HeldBack, heldBackOf } from '../../diagnosis/held-back.ts';
import type { LiveReader } from '../../engine/types.ts';
import { isGated } from '../../workload/scheduling-gate.ts';
import { ifForbidden } from './connection.ts';
import { readStrays } from './strays-read.ts';

export interface ViewWithHeldBack extends ClusterView {
  readonly heldBack: readonly HeldBack[];
}

/** What the user may not read is left out. Gated pods may lack every label of ours, so all pending pods are listed. */
export async function withHeldBack(
  view: ClusterView,
  reader: LiveReader,
  namespace: string | undefined,
): Promise<ViewWithHeldBack> {
  const [pending, carried, strays] = await Promise.all([
    reader.list(kinds.pod, { namespace, fields: 'status.phase=Pending' }).catch(ifForbidden([])),
    readUndelivered(reader).catch(ifForbidden([])),
    readStrays(view, reader, namespace).catch(ifForbidden([])),
  ]);
  const gatedPods = pending.filter(({ metadata, spec }) => isGated(spec) && metadata.deletionTimestamp === undefined);
  const whole = { ...view, gatedPods };
  const here = carried.filter((each) => (namespace ?? each.namespace) === each.namespace);
  const waiting = heldBackOf(whole, here);
  const others = strays.filter(
    (stray) => !waiting.some((it) => it.namespace === stray.namespace && it.name === stray.name),
  );
  return { ...whole, heldBack: [...waiting, ...others] };
}

async function readUndelivered(reader: LiveReader): Promise<readonly Undelivered[]> {
  const { carried, carriedResults } = configMaps;
  const carriers = await reader.list(kinds.configMap, { fields: `metadata.name=${carried.name}` });
  // Anybody can name a ConfigMap like this, so only one with the expected key counts.
  const found = carriers
    .filter(({ metadata, data }) => metadata.name === carried.name && data?.[carried.key] !== undefined)
    .map(async (carrier) => {
      const results = await reader.get(kinds.configMap, {
        namespace: carrier.metadata.namespace,
        name: carriedResults.name,
      });
      return undelivered(carrier, results);
    });
  return (await Promise.all(found)).flat();
}
