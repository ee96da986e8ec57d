/**
 * Decides whether an agent is ready, from one snapshot and the troubles that `rossoctl status` would list. If the agent
 * is not ready, the verdict says what to wait for and which faults will fail the update if they last.
 */

import { conditionOf } from '../../runtime/api/conditions.ts';
import { annotations } from '../../runtime/api/names.ts';
import type { Trouble } from '../../runtime/diagnosis/agent-state.ts';
import { member } from '../../runtime/encoding/json.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { readyMsOf } from '../../runtime/features/agent-runtime/pod-facts.ts';
import { rowOf } from '../../runtime/workload/kinds.ts';
import { podReasons } from '../../runtime/workload/readiness/pod-trouble.ts';
import { type Fault, longGraceMs, podFaults, shortGraceMs } from './pod-faults.ts';
import type { AgentSnapshot } from './snapshot.ts';

/** The version of an object that the provider applied. */
export interface AppliedVersion {
  readonly uid: string;
  readonly generation?: number | undefined;
}

/** An agent or a tool that an update waits for. */
export interface AwaitedAgent {
  readonly namespace: string;
  /** Name of the AgentRuntime. */
  readonly name: string;
  readonly runtime: AppliedVersion;
  /** Undefined if the workload is not part of the app. */
  readonly workload?: AppliedVersion | undefined;
  /** Whether the platform has its own Keycloak, which may be starting for the first time. */
  readonly hasKeycloak: boolean;
}

export type Remark = Pick<Trouble, 'type' | 'reason' | 'message'>;

export type Verdict =
  | { readonly warnings: readonly Remark[] }
  | { readonly awaited: Remark; readonly faults: readonly Fault[] };

const waiting = (message: string): Verdict => ({ awaited: { message }, faults: [] });
const failing = (fault: Fault): Verdict => ({ awaited: fault, faults: [fault] });

/** The conditions that do not depend on running pods. */
const ofEnrolment: ReadonlySet<string | undefined> = new Set(['Ready', 'Protected', 'ClientRegistered']);

export function verdictOf(agent: AwaitedAgent, snapshot: AgentSnapshot | undefined, now: Date): Verdict {
  if (snapshot === undefined) return missing('AgentRuntime');
  const { runtime, workload } = snapshot;
  if (workload === undefined) return withoutWorkload(agent, snapshot);
  if (isBehind(runtime, agent.runtime) || isBehind(workload, agent.workload))
    return waiting('The cluster has not reported the change yet.');
  const progress = progressOf(workload);
  if (typeof progress === 'object') return failing(progress);
  const troubles = snapshot.troubles
    .map((trouble) => withUpdateSeverity(trouble, snapshot, now))
    .filter(({ type }) => progress !== 'unattended' || ofEnrolment.has(type));
  const open = troubles.filter(({ severity }) => severity === 'error' || severity === 'waiting');
  const faults = faultsOf(agent, { ...snapshot, troubles: open, ...(progress === 'unattended' && { pods: [] }) }, now);
  const awaited = faults[0] ?? open[0];
  if (awaited !== undefined) return { awaited, faults };
  if (!isEnrolled(snapshot)) return waiting('The operator has not enrolled it yet.');
  if (progress === 'running') return waiting(`${workload.kind} ${workload.metadata.name} has not finished yet.`);
  return { warnings: troubles.filter(({ severity }) => severity === 'warning') };
}

function missing(kind: string): Verdict {
  const message = `Its ${kind} is in the stack's state, but not in the cluster. Run pulumi up --refresh to create it again.`;
  return failing({ message, graceMs: 10_000 });
}

function withoutWorkload(agent: AwaitedAgent, { runtime, troubles }: AgentSnapshot): Verdict {
  const { kind, name } = runtime.spec.targetRef;
  // Kubernetes may delete a Job that has ended.
  if (kind === 'Job') return { warnings: [] };
  if (agent.workload !== undefined) return missing(kind);
  const error = troubles.find(({ severity }) => severity === 'error');
  return error === undefined
    ? waiting(`${kind} ${name} does not exist yet.`)
    : failing({ ...error, graceMs: shortGraceMs });
}

/** Whether the object is older than the version that this update applied. A watch may deliver the change late. */
function isBehind({ metadata: { uid, generation = 0 } }: KubeObject, applied: AppliedVersion | undefined): boolean {
  return applied !== undefined && uid === applied.uid && generation < (applied.generation ?? 0);
}

function isEnrolled({ runtime: { metadata, status }, workload }: AgentSnapshot): boolean {
  const template = workload && rowOf(workload)?.template(workload);
  const isSeen = (status?.observedGeneration ?? metadata.generation) === metadata.generation;
  const hasHash = template?.metadata?.annotations?.[annotations.configHash] !== undefined;
  return isSeen && hasHash && conditionOf(status, 'Ready') !== undefined;
}

/**
 * Returns the state of the rollout. `unattended` means that no pod is expected now, or that pods are replaced only by
 * hand. Such a workload only has to be enrolled.
 */
function progressOf(workload: KubeObject): 'running' | 'finished' | 'unattended' | Fault {
  const spec = (...path: readonly string[]) => member(workload, 'spec', ...path);
  if (workload.kind === 'Job') return spec('suspend') === true ? 'unattended' : progressOfJob(workload);
  const isManual =
    spec('paused') === true ||
    spec('updateStrategy', 'type') === 'OnDelete' ||
    Number(spec('updateStrategy', 'rollingUpdate', 'partition')) > 0;
  if (workload.kind === 'CronJob' || isManual) return 'unattended';
  const rollout = rowOf(workload)?.rollout(workload) ?? 'finished';
  return rollout === 'finished' && spec('replicas') === 0 ? 'unattended' : rollout;
}

function progressOfJob(job: KubeObject): 'running' | 'unattended' | Fault {
  const conditions = (member(job, 'status', 'conditions') ?? []) as readonly Partial<Remark & { status: string }>[];
  const holding = (type: string) => conditions.find((each) => each.type === type && each.status === 'True');
  const failed = holding('Failed');
  if (failed === undefined) return holding('Complete') === undefined ? 'running' : 'unattended';
  const { name, namespace } = job.metadata;
  const message = `Job ${name} has failed: ${failed.message}. See why: kubectl logs job/${name} -n ${namespace}`;
  return { message, graceMs: 0 };
}

/**
 * Whether the trouble is only a warning for an update. Either the agent works anyway, or someone has chosen this state
 * and waiting would not change it. For example, editing an AgentRuntime restarts no pod, and the platform team may
 * pause rollouts.
 */
function isTolerated({ type, reason }: Trouble): boolean {
  return type === 'Quarantined' || type === 'Reachable' || reason === 'PodsOutdated' || reason === 'RolloutPending';
}

/** Gives a trouble the severity that it has for an update. */
function withUpdateSeverity(trouble: Trouble, { runtime, pods = [] }: AgentSnapshot, now: Date): Trouble {
  if (isTolerated(trouble)) return { ...trouble, severity: 'warning' };
  const { reason } = trouble;
  const isRegistered = conditionOf(runtime.status, 'ClientRegistered')?.reason === 'Registered';
  // The kubelet can take two minutes to bring the Secret of a new client into a running pod.
  if (isRegistered && (reason === 'NoAudience' || reason === 'OAuthClientMissing'))
    return { ...trouble, severity: 'waiting' };
  if (reason !== 'SidecarsSilent' && reason !== 'PortsUnknown') return trouble;
  // Calls do not depend on the operator reaching the sidecar, which a team's NetworkPolicy may prevent.
  const readyMs = pods.length > 0 ? pods.map((pod) => readyMsOf(pod) ?? Infinity) : [operatorsReadyMs(runtime)];
  const hasLasted = now.getTime() - Math.max(...readyMs) >= longGraceMs;
  return hasLasted && trouble.severity === 'waiting' ? { ...trouble, severity: 'warning' } : trouble;
}

function operatorsReadyMs({ status }: AgentSnapshot['runtime']): number {
  const ready = conditionOf(status, 'PodsReady');
  return ready?.status === 'True' ? Date.parse(ready.lastTransitionTime) : Infinity;
}

/** The reasons that agents report while the identity provider is starting or its realm is not yet prepared. */
export const providerReasons: ReadonlySet<string | undefined> = new Set([
  'ProviderUnavailable',
  'LoginRefused',
  'RightMissing',
  'RealmMissing',
  'IssuerKeysMissing',
]);
const keycloakStartMs = 300_000;

/**
 * Conditions that are based on the sidecars' reports or on the card. During a rollout they may describe the old pods.
 */
const ofRunningPods: ReadonlySet<string | undefined> = new Set([
  'TokensReady',
  'ServiceReady',
  'ConfigPropagated',
  'NetworkOpen',
]);

/** Expects `snapshot.troubles` to have only the severities `error` and `waiting`. */
function faultsOf({ hasKeycloak }: AwaitedAgent, snapshot: AgentSnapshot, now: Date): readonly Fault[] {
  const { troubles, pods, replaced } = snapshot;
  const ofPods = podFaults(snapshot, now);
  const others = troubles
    .filter(({ severity, reason }) => severity === 'error' || reason === 'ProviderUnavailable')
    .filter((trouble) => pods === undefined || !(isOfPod(trouble) || trouble.reason === 'WrongPort'))
    .filter(({ type }) => replaced.length === 0 || !ofRunningPods.has(type))
    .map((trouble) => ({ ...trouble, graceMs: graceOf(trouble) }));
  const faults = [...ofPods, ...others];
  const mayBeStarting = hasKeycloak && snapshot.isKeycloakUp !== true;
  if (!mayBeStarting || !troubles.some(({ reason }) => providerReasons.has(reason))) return faults;
  // Most faults can be caused by a Keycloak that is still starting, so they get a longer grace period.
  const isUnrelated = ({ reason }: Fault) =>
    reason === 'ImagePullFailed' || reason === 'PodsRefused' || reason === 'WrongPort';
  return faults.map((fault) => (isUnrelated(fault) ? fault : { ...fault, graceMs: keycloakStartMs }));
}

function isOfPod({ type, reason }: Trouble): boolean {
  return type === 'PodsReady' && podReasons.some((each) => each === reason);
}

/**
 * The operator retries a rejected registration and polls a sidecar every 30 s, so those troubles get more time than
 * that.
 */
function graceOf(trouble: Trouble): number {
  if (isOfPod(trouble)) return longGraceMs;
  return ofRunningPods.has(trouble.type) || trouble.type === 'ClientRegistered' ? 35_000 : shortGraceMs;
}
