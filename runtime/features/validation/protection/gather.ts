/**
 * Reads the AgentRuntimes, workloads and Services needed to warn that a workload would be unprotected. It calls the API
 * server only when a warning is possible, and a failed read never fails the admission review.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import type { Service } from '../../../api/kubernetes.ts';
import { known } from '../../../api/readable.ts';
import { runtimeConfig } from '../../../config/merge-cache.ts';
import type { LayerReader } from '../../../config/read.ts';
import type { LiveReader, Reader } from '../../../engine/types.ts';
import { rowOf } from '../../../workload/kinds.ts';
import { firstRuntime } from '../../../workload/precedence.ts';
import { agentRuntimes, namespaces, runtimesTargeting, services } from '../../../workload/watches.ts';
import { type Workload, workloadOf } from '../../../workload/workload.ts';
import { bypassWarnings, type Enrolment, hasExplicitProxy, missingProxyWarnings } from './judge.ts';

export interface ProtectionSources {
  readonly reader: Reader;
  readonly live: LiveReader;
  readonly layers: LayerReader;
  /** Whether the install injects pods only in namespaces labelled `rossoctl-enabled: "true"`. */
  readonly needsEnabledNamespace: boolean;
}

export async function runtimeWarnings(
  runtime: AgentRuntime,
  namespace: string,
  sources: ProtectionSources,
): Promise<readonly string[]> {
  const enrolment = enrolmentOf(runtime, namespace, sources);
  if (enrolment === undefined) return [];
  if (!hasExplicitProxy(enrolment) && missingProxyWarnings(enrolment).length === 0) return [];
  return allWarnings(enrolment, await readWorkload(runtime, namespace, sources), namespace, sources);
}

export function workloadWarnings(workload: Workload, namespace: string, sources: ProtectionSources): readonly string[] {
  const runtime = firstRuntime(known(() => runtimesTargeting(sources.reader, namespace, workload.ref)) ?? []);
  const enrolment = runtime && enrolmentOf(runtime, namespace, sources);
  return enrolment === undefined ? [] : allWarnings(enrolment, workload, namespace, sources);
}

/**
 * The maximum number of workloads that are read for one Service. Only the leader caches workloads, so each read is a
 * request to the API server. Problems in the remaining workloads still appear in their AgentRuntime's status.
 */
const maxWorkloads = 10;

export async function serviceWarnings(
  service: Service,
  namespace: string,
  sources: ProtectionSources,
): Promise<readonly string[]> {
  const likelyNames = [service.metadata.name, ...Object.values(service.spec?.selector ?? {})];
  const isLikely = ({ runtime }: Enrolment) => Number(likelyNames.includes(runtime.spec.targetRef.name));
  const candidates = (known(() => sources.reader.list(agentRuntimes, { namespace })) ?? [])
    .flatMap((runtime) => enrolmentOf(runtime, namespace, sources) ?? [])
    .filter(hasExplicitProxy)
    .sort((a, b) => isLikely(b) - isLikely(a))
    .slice(0, maxWorkloads);
  const found = candidates.map(async (enrolment) => {
    const workload = await readWorkload(enrolment.runtime, namespace, sources);
    return workload === undefined ? [] : bypassWarnings(enrolment, workload, [service]);
  });
  return (await Promise.all(found)).flat();
}

function allWarnings(
  enrolment: Enrolment,
  workload: Workload | undefined,
  namespace: string,
  { reader }: ProtectionSources,
) {
  const missing = missingProxyWarnings(enrolment, workload);
  if (workload === undefined || !hasExplicitProxy(enrolment)) return missing;
  return bypassWarnings(enrolment, workload, known(() => reader.list(services, { namespace })) ?? []);
}

/** Returns the AgentRuntime with its effective settings, or undefined while the settings are unknown or invalid. */
function enrolmentOf(runtime: AgentRuntime, namespace: string, sources: ProtectionSources): Enrolment | undefined {
  const { reader, needsEnabledNamespace } = sources;
  return known(() => {
    const layers = sources.layers.lastGood(reader, namespace);
    const effective = runtimeConfig(layers, runtime);
    if (layers.problems.length > 0 || 'message' in effective) return undefined;
    // A namespace that was created a moment ago may not be cached yet.
    const own = needsEnabledNamespace ? reader.get(namespaces, { name: namespace }) : undefined;
    return { runtime, effective, requiredIn: own && (own.metadata.labels ?? {}) };
  });
}

/** A workload that cannot be read is treated like one that does not exist yet. */
async function readWorkload(
  { spec }: AgentRuntime,
  namespace: string,
  { live }: ProtectionSources,
): Promise<Workload | undefined> {
  const row = rowOf(spec.targetRef);
  if (row === undefined) return undefined;
  const object = await live.get(row.watch.kind, { namespace, name: spec.targetRef.name }).catch(() => undefined);
  return object && workloadOf(row, object);
}
