/**
 * Finds workloads whose AgentRuntime is missing: pods that wait at the scheduling gate, enrolled workloads that have
 * lost their AgentRuntime, and resources that the operator has yet to create from its ConfigMap.
 */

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

/**
 * Adds the waiting workloads to the view, skipping anything that the user may not read. A gated pod may have none of
 * our labels, so all pending pods are listed.
 */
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
  // Anyone can create a ConfigMap with this name, so only one that has the expected key counts.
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
