/**
 * Finds and replaces pods whose traffic capture rules come from a release that does not work with Istio's ambient mode.
 * Once such a pod joins the mesh, its traffic can bypass the proxy or Istio's policies.
 */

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

/**
 * Returns the pods with older rules that are in the mesh: ztunnel listens in them, or they were running when the
 * namespace got its label.
 */
export function olderCaptures({ pods = [], meshNamespace }: MeshFacts, workload: Workload): readonly PodFacts[] {
  const joinedMs = Date.parse(labelOwner(meshNamespace, workload)?.time ?? '');
  return pods.filter((pod) => hasOlderRules(pod) && (hasZtunnel(pod) || Date.parse(pod.createdAt) < joinedMs));
}

/**
 * An unreachable sidecar also counts as older. A strict mesh rejects the operator's polls, and a newer sidecar would
 * have reported over its stream.
 */
function hasOlderRules({ hasProxy, sidecar }: PodFacts): boolean {
  if (hasProxy !== true || sidecar === undefined || sidecar.kind === 'new') return false;
  return sidecar.kind === 'silent' || (sidecar.unpolled === undefined && !('watchesCapture' in sidecar));
}

function hasZtunnel({ sidecar }: PodFacts): boolean {
  return sidecar?.kind === 'reported' && allZtunnelPorts.every((port) => sidecar.listening?.includes(port) === true);
}

/**
 * Returns the `managedFields` entry that says who first set the label that puts the workload's pods into the mesh, and
 * when.
 */
function labelOwner(namespace: ObjectMeta | undefined, { templateLabels }: Workload): ManagedFields | undefined {
  const mode = labels.istioDataplaneMode;
  if (namespace === undefined || meshExclusion(namespace) !== undefined || templateLabels[mode] === 'none') {
    return undefined;
  }
  const owners = (namespace.managedFields ?? []).filter((entry) => ambientLabelsOf(entry).includes(mode));
  return owners.toSorted((a, b) => (a.time ?? '').localeCompare(b.time ?? ''))[0];
}

/**
 * Gives the step a new hash that replaces pods with older rules once. The restart waits for a slot like any other
 * rollout. It happens only if this operator set the mesh label after it became the leader, so that an upgrade restarts
 * nothing.
 */
export function withMeshReplacement(step: EnrolmentStep, facts: MeshFacts): EnrolmentStep {
  const { owns: workload, obstacle, apply, pace } = step;
  if (workload === undefined || obstacle !== undefined || !workload.row.restartsPods) return step;
  const joinedMs = ownLabelMs(facts, workload);
  if (joinedMs === undefined) return step;
  const configHash = sha256Hex(`mesh ${joinedMs}`);
  if (enrolled(workload).configHash === configHash) {
    // Until the status has recorded this hash, `enrolmentStepOf` does not recognise it and would write the usual hash
    // back.
    const isUndone = pace === 'rollout' && facts.runtime.status?.configHash !== configHash;
    return isUndone ? { ...step, apply: undefined, pace: 'now', settled: undefined } : step;
  }
  if (apply !== undefined || workload.rollout === 'running' || !isToReplace(facts, workload, joinedMs)) return step;
  const replacing = { type: facts.runtime.spec.type, configHash, managedBy: takesManagedBy(workload) };
  return { ...step, apply: replacing, pace: 'rollout' };
}

/** Returns when the namespace joined the mesh, but only if this leader set the label. */
function ownLabelMs({ meshNamespace, portOpenedMs = Infinity }: MeshFacts, workload: Workload): number | undefined {
  const { manager, time = '' } = labelOwner(meshNamespace, workload) ?? {};
  const joinedMs = Date.parse(time);
  return manager === fieldManagers.istioMesh && joinedMs >= portOpenedMs - slackMs ? joinedMs : undefined;
}

/** Like any other restart, this one waits for the OAuth client that new pods need. */
function isToReplace(facts: MeshFacts, workload: Workload, joinedMs: number): boolean {
  const used = inForce(facts.configuration);
  if (used?.effective.config.authBridge.mode !== 'envoy-sidecar') return false;
  const predates = (facts.pods ?? []).some((pod) => hasOlderRules(pod) && Date.parse(pod.createdAt) < joinedMs);
  return predates && awaitedClient(facts, workload, newPodSettings(facts, used, workload)) === undefined;
}
