/** Finds the pods whose capture rules are of a release that could not share a pod with Istio's ambient mode, and replaces them. */

import { allZtunnelPorts, ambientLabelsOf, meshExclusion } from '../../api/istio.ts';
import { fieldManagers, labels } from '../../api/names.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import type { ManagedFields, ObjectMeta } from '../../engine/types.ts';
import { enrolled, takesManagedBy } from '../../workload/enrolment.ts';
import type { Workload } from '../../workload/workload.ts';
import { inForce } from './configuration.ts';
import type { ClusterState, Facts, PodFacts } from './observed.ts';
import { awaitedClient } from './rollout/awaited-client.ts';
import { newPodSettings } from './rollout/outdated.ts';
import type { EnrolmentStep } from './step.ts';

type MeshFacts = Facts & Pick<ClusterState, 'meshNamespace'>;

/** Allows for the API server's clock, and for a label that was set just before the stream's port opened. */
const slackMs = 60_000;

/** Those in which ztunnel listens, and those that were running when the namespace got its label. */
export function olderCaptures({ pods = [], meshNamespace }: MeshFacts, workload: Workload): readonly PodFacts[] {
  const joinedMs = Date.parse(labelOwner(meshNamespace, workload)?.time ?? '');
  return pods.filter((pod) => hasOlderRules(pod) && (hasZtunnel(pod) || Date.parse(pod.createdAt) < joinedMs));
}

/** A sidecar that cannot be asked counts too, because a strict mesh refuses the operator's polls. Newer ones report on their stream. */
function hasOlderRules({ hasProxy, sidecar }: PodFacts): boolean {
  if (hasProxy !== true || sidecar === undefined || sidecar.kind === 'new') return false;
  return sidecar.kind === 'silent' || (sidecar.unpolled === undefined && !('watchesCapture' in sidecar));
}

function hasZtunnel({ sidecar }: PodFacts): boolean {
  return sidecar?.kind === 'reported' && allZtunnelPorts.every((port) => sidecar.listening?.includes(port) === true);
}

/** Who first set the label that puts the workload's pods into the mesh, and when. */
function labelOwner(namespace: ObjectMeta | undefined, { templateLabels }: Workload): ManagedFields | undefined {
  const mode = labels.istioDataplaneMode;
  if (namespace === undefined || meshExclusion(namespace) !== undefined || templateLabels[mode] === 'none') {
    return undefined;
  }
  const owners = (namespace.managedFields ?? []).filter((entry) => ambientLabelsOf(entry).includes(mode));
  return owners.toSorted((a, b) => (a.time ?? '').localeCompare(b.time ?? ''))[0];
}

/**
 * The step with a hash that replaces such pods once, in its turn like any other rollout. This happens only for a label that this
 * operator has set since it took the Lease, so that an upgrade restarts nothing.
 */
export function withMeshReplacement(step: EnrolmentStep, facts: MeshFacts): EnrolmentStep {
  const { owns: workload, obstacle, apply, pace } = step;
  if (workload === undefined || obstacle !== undefined || !workload.row.restartsPods) return step;
  const joinedMs = ownLabelMs(facts, workload);
  if (joinedMs === undefined) return step;
  const configHash = sha256Hex(`mesh ${joinedMs}`);
  if (enrolled(workload).configHash === configHash) {
    // Until the status has recorded the hash, the step takes it for somebody else's and would undo it.
    const isUndone = pace === 'rollout' && facts.runtime.status?.configHash !== configHash;
    return isUndone ? { ...step, apply: undefined, pace: 'now', settled: undefined } : step;
  }
  if (apply !== undefined || workload.rollout === 'running' || !isToReplace(facts, workload, joinedMs)) return step;
  const replacing = { type: facts.runtime.spec.type, configHash, managedBy: takesManagedBy(workload) };
  return { ...step, apply: replacing, pace: 'rollout' };
}

function ownLabelMs({ meshNamespace, portOpenedMs = Infinity }: MeshFacts, workload: Workload): number | undefined {
  const { manager, time = '' } = labelOwner(meshNamespace, workload) ?? {};
  const joinedMs = Date.parse(time);
  return manager === fieldManagers.istioMesh && joinedMs >= portOpenedMs - slackMs ? joinedMs : undefined;
}

/** Like any other restart, this one waits for the client that new pods need. */
function isToReplace(facts: MeshFacts, workload: Workload, joinedMs: number): boolean {
  const used = inForce(facts.configuration);
  if (used?.effective.config.authBridge.mode !== 'envoy-sidecar') return false;
  const predates = (facts.pods ?? []).some((pod) => hasOlderRules(pod) && Date.parse(pod.createdAt) < joinedMs);
  return predates && awaitedClient(facts, workload, newPodSettings(facts, used, workload)) === undefined;
}
