/**
 * Reads the inputs of the workload webhook from the cache. If the cache has no AgentRuntime for the workload, it also
 * asks the API server.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import { kinds } from '../../../api/kinds.ts';
import type { ConfigMap } from '../../../api/kubernetes.ts';
import { isSameTarget, type TargetRef } from '../../../api/target-ref.ts';
import { idRangesOf } from '../../../config/injection/id-ranges.ts';
import { workloadHash } from '../../../config/merge-cache.ts';
import type { LayerReader } from '../../../config/read.ts';
import type { AdmissionRequest, LiveReader, Reader, Watch } from '../../../engine/types.ts';
import { rowOf } from '../../../workload/kinds.ts';
import { firstRuntime } from '../../../workload/precedence.ts';
import { quarantineReasonOf } from '../../../workload/quarantine.ts';
import { csiDrivers, namespaces, runtimesTargeting } from '../../../workload/watches.ts';
import { type Workload, workloadOf } from '../../../workload/workload.ts';
import { configurationOf } from '../configuration.ts';
import { refusalOfNewPods } from '../rollout/template-refusal.ts';
import type { EnrolledBy, WorkloadRequest } from './judge.ts';

export interface Sources {
  readonly reader: Reader;
  readonly live: LiveReader;
  readonly layers: LayerReader;
  readonly quarantine: Watch<ConfigMap>;
  /** The install injects only in namespaces labelled `rossoctl-enabled: "true"`. */
  readonly needsEnabledNamespace: boolean;
}

/**
 * Returns undefined for a kind that cannot be enrolled. Throws if a read fails, and the API server then stores the
 * workload unchanged.
 */
export async function gather(
  { object, oldObject, namespace }: AdmissionRequest,
  sources: Sources,
): Promise<WorkloadRequest | undefined> {
  const row = object === undefined ? undefined : rowOf(object);
  if (object === undefined || row === undefined) return undefined;
  const workload = workloadOf(row, object);
  const runtime = await readRuntime(workload.ref, namespace, sources);
  return {
    workload,
    before: oldObject === undefined ? undefined : workloadOf(row, oldObject),
    enrolledBy: runtime && enrolledBy(runtime, workload, { ...sources, namespace }),
    quarantine: quarantineReasonOf(sources.reader, sources.quarantine, { namespace, runtime, workload: workload.ref }),
  };
}

/**
 * A cache miss is confirmed by a live list, because the AgentRuntime may be brand new. An AgentRuntime that is being
 * deleted is ignored.
 */
async function readRuntime(
  ref: TargetRef,
  namespace: string,
  { reader, live }: Sources,
): Promise<AgentRuntime | undefined> {
  if (ref.name === '') return undefined;
  const first = (all: readonly AgentRuntime[]) =>
    firstRuntime(all.filter(({ metadata }) => metadata.deletionTimestamp === undefined));
  const cached = first(runtimesTargeting(reader, namespace, ref));
  if (cached !== undefined) return cached;
  const all = await live.list(kinds.agentRuntime, { namespace, fields: `spec.targetRef.name=${ref.name}` });
  return first(all.filter(({ spec }) => isSameTarget(spec.targetRef, ref)));
}

function enrolledBy(
  runtime: AgentRuntime,
  workload: Workload,
  { reader, layers, needsEnabledNamespace, namespace }: Sources & { readonly namespace: string },
): EnrolledBy {
  const lastGood = layers.lastGood(reader, namespace);
  const configuration = configurationOf(lastGood, runtime);
  const { labels = {}, annotations } = reader.get(namespaces, { name: namespace })?.metadata ?? {};
  const hasCsiDriver = reader.list(csiDrivers).length > 0;
  const idRanges = idRangesOf(annotations);
  const facts = { runtime, configuration, namespace: { labels, idRanges }, needsEnabledNamespace, hasCsiDriver };
  return {
    runtime,
    // Pods are refused while a broken layer has no last good version. The controller writes the new hash once it is fixed.
    configHash: workloadHash(lastGood, runtime),
    refusal: refusalOfNewPods(facts, workload),
  };
}
