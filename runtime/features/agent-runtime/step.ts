/**
 * Chooses the next step of an enrolment: what to write to the workload, whether that restarts pods, and what blocks it.
 * The central decision is whether the hash on the pod template changes, because a new hash makes Kubernetes restart the
 * pods.
 */

import { type AgentRuntimeStatus, agentTypes } from '../../api/agent-runtime.ts';
import { labels, managedBy } from '../../api/names.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import { isSameTarget } from '../../api/target-ref.ts';
import { differingSettings } from '../../config/injection/pod-settings.ts';
import { type Enrolment, enrolled, selectsByType, takesManagedBy } from '../../workload/enrolment.ts';
import { byPrecedence } from '../../workload/precedence.ts';
import type { Workload } from '../../workload/workload.ts';
import { inForce } from './configuration.ts';
import type { Facts } from './observed.ts';
import {
  configurationObstacle,
  duplicate,
  type EnrolmentObstacle,
  error,
  immutable,
  selectorConflict,
  systemNamespace,
  targetNotFound,
  targetUnreadable,
} from './obstacles.ts';
import { awaitedClient, unservedRealm } from './rollout/awaited-client.ts';
import { keepsPodsForMs } from './rollout/following.ts';
import { newPodSettings } from './rollout/outdated.ts';
import { templateRefusal } from './rollout/template-refusal.ts';

export interface EnrolmentStep {
  /** The labels and hash to write. Undefined if the workload is up to date or must not be changed. */
  readonly apply: Enrolment | undefined;
  /** `rollout` means that `apply` only changes the hash to restart pods, so it must wait for a rollout slot. */
  readonly pace: 'now' | 'rollout';
  /** `apply` goes ahead even if new pods would be refused. */
  readonly skipsDryRun?: boolean;
  /** The workload, if this AgentRuntime may write to it. */
  readonly owns: Workload | undefined;
  readonly obstacle: EnrolmentObstacle | undefined;
  /** The configuration that the status records once the step is applied. Undefined leaves the status unchanged. */
  readonly settled?: Settled | undefined;
  /** How much longer the step waits for a running pod to accept a change before it restarts the pods. */
  readonly afterMs?: number | undefined;
}

const untouched = (obstacle: EnrolmentObstacle, owns?: Workload): EnrolmentStep => ({
  apply: undefined,
  pace: 'now',
  owns,
  obstacle,
});

export function enrolmentStepOf(facts: Facts): EnrolmentStep {
  const { target, runtime, operatorNamespace } = facts;
  const never = neverInjected(runtime.metadata.namespace ?? '', operatorNamespace);
  if (never !== undefined) return untouched(systemNamespace(never));
  if ('unsupported' in target) return untouched(error('TargetUnsupported', `${target.unsupported}.`));
  if ('missing' in target) return untouched(targetNotFound(runtime));
  if ('unreadable' in target) return untouched(targetUnreadable(runtime, target.unreadable));
  const workload = target.found;
  const [winner] = facts.siblings;
  if (winner !== undefined && byPrecedence(winner, runtime) < 0) return untouched(duplicate(winner, workload));
  const refusal = templateRefusal(facts, workload);
  if (refusal !== undefined) return untouched(refusal, workload);
  return stepOn(workload, facts);
}

function stepOn(workload: Workload, facts: Facts): EnrolmentStep {
  const { runtime, configuration } = facts;
  const now = enrolled(workload);
  const { type } = runtime.spec;
  const isFixed = !workload.row.canLabelTemplate(workload.object);
  if (!agentTypes.includes(type))
    return untouched(error('ConfigInvalid', 'spec.type: one of agent, tool is expected.'));
  if (selectsByType(workload) && now.type !== type) return untouched(selectorConflict(workload, type), workload);
  if (isFixed && (now.type !== type || now.configHash === undefined)) return untouched(immutable(workload), workload);
  const broken = configuration.kind === 'broken' ? configurationObstacle(configuration) : undefined;
  const wanted = templateHash(facts, workload);
  if (wanted === undefined) return untouched(broken ?? immutable(workload), workload);
  const { configHash, settled, afterMs } = wanted;
  const restarts = configHash !== now.configHash || type !== now.type;
  const awaited = restarts ? awaitedClient(facts, workload, settled?.podSettings) : undefined;
  if (awaited !== undefined) return untouched(awaited, workload);
  const obstacle = broken ?? mistakenEdit(facts, workload, restarts);
  return { ...difference(workload, type, configHash), owns: workload, obstacle, settled, afterMs };
}

/**
 * Detects an edit of the AgentRuntime that names a realm without a registrar. The edit restarts nothing, but the status
 * must not advise the owner to restart pods into a misspelt realm.
 */
function mistakenEdit(facts: Facts, workload: Workload, restarts: boolean): EnrolmentObstacle | undefined {
  const built = restarts || workload.rollout === 'running' ? [] : (facts.pods ?? []).map(({ settings }) => settings);
  return unservedRealm(facts, workload, built);
}

/** Returns the enrolment if the workload lacks any part of it, and says whether writing it needs a rollout slot. */
function difference(workload: Workload, type: AgentType, configHash: string): Pick<EnrolmentStep, 'apply' | 'pace'> {
  const now = enrolled(workload);
  const takes = takesManagedBy(workload);
  const hasManagedBy = !takes || workload.labels[labels.managedBy] === managedBy;
  const isTyped = now.type === type && workload.labels[labels.type] === type;
  if (isTyped && hasManagedBy && now.configHash === configHash) return { apply: undefined, pace: 'now' };
  const isHashOnly = isTyped && now.configHash !== undefined && now.configHash !== configHash;
  return {
    apply: { type, configHash, managedBy: takes },
    pace: isHashOnly && restartsPods(workload) ? 'rollout' : 'now',
  };
}

type AgentType = Facts['runtime']['spec']['type'];

/** No slot is needed if the workload is scaled to zero or its template only affects later runs. */
function restartsPods(workload: Workload): boolean {
  const { spec } = workload.object as { readonly spec?: { readonly replicas?: number } };
  return workload.row.restartsPods && spec?.replicas !== 0;
}

/** The configuration that the pods were last compared with, as stored in the status. */
export type Settled = Required<Pick<AgentRuntimeStatus, 'layersHash' | 'podSettings'>>;

interface TemplateHash {
  readonly configHash: string;
  /** Undefined leaves the status unchanged. */
  readonly settled: Settled | undefined;
  readonly afterMs?: number | undefined;
}

/**
 * Chooses the hash for the pod template. A new hash restarts pods, so the hash changes only if new pods would differ
 * and the running pods cannot get the change over their streams. Returns undefined if the workload has no hash yet and
 * there is no usable configuration.
 */
function templateHash(facts: Facts, workload: Workload): TemplateHash | undefined {
  const { configHash } = enrolled(workload);
  const used = inForce(facts.configuration);
  const present = used && { layersHash: used.hash, podSettings: newPodSettings(facts, used, workload) };
  if (configHash === undefined) return present && { configHash: present.layersHash, settled: present };
  const { status = {} } = facts.runtime;
  if (facts.configuration.kind === 'broken') {
    // Changes to other layers wait until all layers are valid. An edit of the AgentRuntime is still recorded.
    return { configHash, settled: present?.layersHash === status.layersHash ? present : undefined };
  }
  const isFixed = !workload.row.canLabelTemplate(workload.object);
  if (present === undefined || isFixed || isCurrent(workload, present, status)) return { configHash, settled: present };
  const newPod = { configuration: facts.configuration, settings: present.podSettings };
  const forMs = mayKeepPods(facts, workload, present) ? keepsPodsForMs(facts, workload, newPod) : 0;
  // Do not record the new layers. A pod that misses the change must still be restarted, also after a rollback to an
  // older operator.
  if (forMs > 0) return { configHash, settled: undefined, afterMs: Number.isFinite(forMs) ? forMs : undefined };
  return { configHash: present.layersHash, settled: present };
}

/** False if there are no pods to keep, or if the change is one that no running pod can take: the type, or the sidecar's resources. */
function mayKeepPods({ runtime: { spec, status } }: Facts, workload: Workload, { podSettings }: Settled): boolean {
  const [name, had] = ['resources.envoyProxy', status?.podSettings];
  const isResized = had !== undefined && had[name] !== podSettings[name];
  return restartsPods(workload) && enrolled(workload).type === spec.type && !isResized;
}

/**
 * Whether the template can keep its hash because the layers have not changed since the last comparison, or because new
 * pods would be the same. So pods never restart for a setting that is overridden or unused, and `sidecarResources` is
 * the only setting of an AgentRuntime that restarts them.
 */
function isCurrent(workload: Workload, { layersHash, podSettings }: Settled, status: AgentRuntimeStatus): boolean {
  const { configHash } = enrolled(workload);
  if (configHash === layersHash) return true;
  const { target, podSettings: had } = status;
  const isKnown = status.configHash === configHash && target !== undefined && isSameTarget(target, workload.ref);
  if (!isKnown) return false;
  return status.layersHash === layersHash || (had !== undefined && differingSettings(had, podSettings).length === 0);
}
