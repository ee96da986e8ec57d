/**
 * Builds the part of an AgentRuntime's status that describes the enrolled workload: its pods, identity and skills. Each
 * condition is computed in `conditions/`.
 */

import type { AgentRuntime, AgentRuntimeStatus } from '../../api/agent-runtime.ts';
import { conditionOf, type DesiredCondition } from '../../api/conditions.ts';
import type { Effective } from '../../config/layers.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import { type Enrolment, enrolled } from '../../workload/enrolment.ts';
import type { Workload } from '../../workload/workload.ts';
import { configPropagated } from './conditions/config-propagated.ts';
import { networkOpen } from './conditions/network-open.ts';
import { type Previous, soonest, summarizeInjection } from './conditions/pods-injected.ts';
import { readiness } from './conditions/pods-ready.ts';
import { proxyBypassed, proxyMissing } from './conditions/protected.ts';
import { restartHold } from './conditions/restart-hold.ts';
import { serviceReady } from './conditions/service-ready.ts';
import { skillsResolved } from './conditions/skills-resolved.ts';
import { spiffeReady } from './conditions/spiffe-ready.ts';
import { tokensReady } from './conditions/tokens-ready.ts';
import { captureTrouble, trafficCaptured } from './conditions/traffic-captured.ts';
import type { RestartChecked } from './dry-run/restart-check.ts';
import { injectionOff } from './injection-off.ts';
import type { Observed, PodFacts } from './observed.ts';
import { type EnrolmentObstacle, holdsBackSettings } from './obstacles.ts';
import { nextChangeMs, podStates } from './propagation/pod-states.ts';
import { currentOf } from './rollout/outdated.ts';

export interface WorkloadStatus {
  readonly conditions: readonly DesiredCondition[];
  readonly status: AgentRuntimeStatus;
  /** A pod problem that makes `Ready` False. */
  readonly obstacle: EnrolmentObstacle | undefined;
  readonly afterMs: number | undefined;
}

/** The status for a workload that this AgentRuntime has not enrolled. */
export const emptyStatus: WorkloadStatus = Object.freeze({
  conditions: [],
  status: {},
  obstacle: undefined,
  afterMs: undefined,
});

export interface Reported {
  readonly workload: Workload;
  /** What this reconcile writes to the workload, if anything. */
  readonly written: Enrolment | undefined;
  /** A write is needed but held back. */
  readonly isPending: boolean;
  /** What blocks the step, if anything. */
  readonly blockedBy: EnrolmentObstacle | undefined;
  readonly now: Date;
}

export function workloadStatusOf(observed: RestartChecked, reported: Reported): WorkloadStatus {
  const { workload, written, isPending, now } = reported;
  const hash = written?.configHash ?? enrolled(workload).configHash;
  if (hash === undefined) return emptyStatus;
  const off = injectionOff(observed, workload);
  const isRolling = workload.row.restartsPods && (written !== undefined || workload.rollout === 'running');
  const before = statusBefore(observed, workload);
  const previous: Previous = {
    count: before.configuredPods,
    condition: conditionOf(before, 'PodsInjected'),
    isEdited: isEdited(observed.runtime, before),
  };
  const current = currentOf(observed, workload, hash);
  const used = current?.configuration;
  const states = podStates({ ...observed, current, now }).filter(({ pod }) => pod.isInjected);
  const hold = restartHold({ ...observed, ...reported, current, states });
  const compared = { workload, current, states, isRolling, hold };
  const pods = summarizeInjection({ ...observed, ...compared, off, hash, isPending, previous, now });
  const propagated = configPropagated({
    ...compared,
    heldBy: holdsBackSettings(reported.blockedBy) ? reported.blockedBy : undefined,
    configuredPods: pods.configuredPods,
    previous: conditionOf(before, 'ConfigPropagated'),
    isEdited: previous.isEdited,
    isListening: observed.portOpenedMs !== undefined,
  });
  const { obstacle } = pods;
  const ready = readiness({ ...observed, workload, obstacle, previous: conditionOf(before, 'PodsReady'), now });
  const network = networkOpen(observed.card);
  const own = { configuredPods: pods.configuredPods, configHash: hash, target: { ...workload.ref, uid: workload.uid } };
  const more =
    used === undefined
      ? previousPart(observed)
      : configuredPart(observed, { workload, effective: used.effective, off, before });
  return {
    conditions: [pods.condition, ready.condition, propagated, network, ...more.conditions].filter(
      (each) => each !== undefined,
    ),
    status: { ...own, ...more.status },
    obstacle,
    afterMs: soonest(pods.afterMs, ready.afterMs, nextChangeMs(states, now), observed.restartCheck?.retryMs),
  };
}

/** Returns the stored status, or an empty one if the stored status describes another workload. */
function statusBefore({ runtime: { status } }: Observed, { uid }: Workload): AgentRuntimeStatus {
  return status?.target?.uid === uid ? status : {};
}

function isEdited({ metadata: { generation } }: AgentRuntime, { observedGeneration }: AgentRuntimeStatus): boolean {
  return observedGeneration !== undefined && observedGeneration !== generation;
}

type Part = Pick<WorkloadStatus, 'conditions' | 'status'>;

interface ConfiguredInput {
  readonly workload: Workload;
  readonly effective: Effective;
  /** Why injection is off, if it is. */
  readonly off: string | undefined;
  readonly before: AgentRuntimeStatus;
}

/** Returns the conditions and fields that depend on the configuration. */
function configuredPart(observed: Observed, { workload, effective, off, before }: ConfiguredInput): Part {
  const { hasCsiDriver, csiRefusal, runtime, pods, sameNameService, services = [] } = observed;
  const injected = pods.filter(({ isInjected }) => isInjected).map(asNewUntilStarted);
  const facts = { workload, effective, off, pods: injected, isLasting: workload.row.restartsPods };
  const id = spiffeReady({ ...facts, hasCsiDriver, csiRefusal, previous: conditionOf(before, 'SpiffeReady') });
  const tokens = tokensReady({ ...facts, previous: conditionOf(before, 'TokensReady') });
  const capture = trafficCaptured(workload, effective, off);
  // In mode proxy-sidecar a Service may lead to the proxy, and the application listen on loopback.
  const isServed = workload.row.restartsPods && tokens !== undefined && capture === undefined;
  const previous = conditionOf(before, 'ServiceReady');
  const service = isServed ? serviceReady({ workload, pods: injected, sameNameService, previous }) : undefined;
  const bypassed = capture?.reason === 'ExplicitProxy' ? proxyBypassed(workload, services, effective) : undefined;
  const missing = proxyMissing(observed, workload, effective);
  const captured = capture ?? captureTrouble(observed, workload);
  const conditions = [id.condition, id.strict, tokens, captured, missing, service ?? bypassed].filter(
    (condition) => condition !== undefined,
  );
  if (!effective.gates.skillDiscovery) return { conditions, status: { identity: id.identity } };
  const { linkedSkills, condition } = skillsResolved(workload, runtime.spec.skills);
  return {
    conditions: [...conditions, condition],
    status: { identity: id.identity, ...(linkedSkills === undefined ? {} : { linkedSkills: [...linkedSkills] }) },
  };
}

/**
 * A pod that never starts never reports its health. Marking it as new keeps the previous pod's report from staying in
 * the status forever.
 */
function asNewUntilStarted(pod: PodFacts): PodFacts {
  return pod.isStarted === false && pod.sidecar === undefined ? { ...pod, sidecar: { kind: 'new' } } : pod;
}

/** These conditions keep their previous values while the configuration is unreadable. */
const configurationConditions: readonly string[] = [
  'SpiffeReady',
  'StrictMutualTLS',
  'TokensReady',
  'SkillsResolved',
  'TrafficCaptured',
  'Protected',
  'ServiceReady',
];

function previousPart({ runtime }: Observed): Part {
  const { conditions = [], linkedSkills } = runtime.status ?? {};
  return {
    conditions: conditions.filter(({ type }) => configurationConditions.includes(type)),
    status: withoutUndefined({ identity: spiffePart(runtime.status ?? {}), linkedSkills }),
  };
}

/**
 * Returns this controller's fields of `status.identity`. The other fields belong to the controller
 * `clientregistration`.
 */
export function spiffePart({ identity }: AgentRuntimeStatus): AgentRuntimeStatus['identity'] {
  const { spiffeEnabled, spiffeId } = identity ?? {};
  return spiffeEnabled === undefined ? undefined : withoutUndefined({ spiffeEnabled, spiffeId });
}
