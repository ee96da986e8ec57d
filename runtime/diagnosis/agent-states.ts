/**
 * Derives the state of each agent from the objects that were read from a cluster. It matches pods, workloads, cards and
 * policies to their AgentRuntime and counts the pods. `agent-troubles.ts` then finds the problems.
 */

import type { AgentCard } from '../api/agent-card.ts';
import type { AgentRuntime } from '../api/agent-runtime.ts';
import { conditionOf, unconfirmedReasons } from '../api/conditions.ts';
import type { CallsAnswer } from '../api/fleet.ts';
import type { NetworkPolicy, Pod } from '../api/kubernetes.ts';
import { annotations, labels } from '../api/names.ts';
import type { TargetRef } from '../api/target-ref.ts';
import { parseFollows } from '../config/injection/follows.ts';
import { differingPaths, parseSettingsAnnotation } from '../config/injection/pod-settings.ts';
import { needsNewPod } from '../config/live.ts';
import { keyText } from '../encoding/object-key.ts';
import type { KubeObject } from '../engine/types.ts';
import { targetOf } from '../workload/cards/agent-cards.ts';
import { rowOf } from '../workload/kinds.ts';
import { matches, ownerOf } from '../workload/owner.ts';
import type { PodCounts } from '../workload/pod-counts.ts';
import { cronJobPods, isInjected, isReady, isRunning } from '../workload/pods.ts';
import { isGated } from '../workload/scheduling-gate.ts';
import { targetIndex } from '../workload/watches.ts';
import type { AgentState, Trouble } from './agent-state.ts';
import { type AgentFacts, agentTroubles, stateOf } from './agent-troubles.ts';
import { cardTroubles, labelHint } from './card-troubles.ts';
import { leftoverPolicies } from './ingress.ts';
import { operatorObstacle, withSafeAdvice } from './restart-advice.ts';

export interface AbsentOperator {
  /** The namespaces that the operator should watch. An empty list means all namespaces. */
  readonly namespaces: readonly string[];
}

export interface UnreachableOperator extends AbsentOperator {
  /** The operator's own explanation of why the API server cannot reach it. */
  readonly message: string;
}

/** The objects that were read from a cluster, and notes on what could not be read. */
export interface ClusterView {
  readonly runtimes: readonly AgentRuntime[];
  /** Pods with our type label. */
  readonly pods: readonly Pod[];
  /** Pods that wait at our scheduling gate, with or without that label. Absent if they were not read. */
  readonly gatedPods?: readonly Pod[];
  /**
   * Pods without the type label, keyed by the uid of the workload that selects them. They are read only if a workload's
   * status counts more pods than `pods` contains.
   */
  readonly unlabelledPods?: ReadonlyMap<string, readonly Pod[]>;
  /**
   * The objects between a workload and its pods: ReplicaSets with our type label, and the Jobs of targeted CronJobs.
   */
  readonly between: readonly KubeObject[];
  /** The targeted workloads. Their status also counts pods that have none of our labels. */
  readonly workloads: readonly KubeObject[];
  /** The plural names of the workload kinds that could not be read. */
  readonly unread: readonly string[];
  /** The installs that have no leader. The list is empty if the user may not read Leases. */
  readonly absentOperators?: readonly AbsentOperator[];
  readonly unreachableOperators?: readonly UnreachableOperator[];
  /** The list is empty if the user may not read NetworkPolicies. */
  readonly policies?: readonly NetworkPolicy[];
  /** Absent if the AgentCards cannot be read. */
  readonly cards?: readonly AgentCard[] | undefined;
  /** The figures and troubles of recent calls. They are absent if the operator was not asked or did not answer. */
  readonly calls?: CallsAnswer['agents'];
  /** One sentence for each kind of trouble that this view cannot show, with the reason. */
  readonly unseen?: readonly string[];
}

/** Returns the state of every agent, sorted by namespace and name. */
export function agentStates(view: ClusterView, now: Date): readonly AgentState[] {
  const judge = agentJudge(view, podsByRuntime(view), now);
  const calls = new Map(view.calls?.map((each) => [keyText(each), each]));
  return view.runtimes
    .map((runtime) => {
      const own = calls.get(keyText(runtime.metadata));
      return { ...judge(runtime, own?.troubles ?? []), ...(own && { calls: own.calls }) };
    })
    .sort((a, b) => (keyText(a) < keyText(b) ? -1 : 1));
}

/**
 * Indexes the view once, and returns a function that computes one agent's state. That function also takes the troubles
 * that were derived from the agent's calls.
 */
export function agentJudge(view: ClusterView, pods: ReturnType<typeof podsByRuntime>, now: Date) {
  const workloads = countsByTarget(view);
  const byNamespace = Map.groupBy(view.policies ?? [], ({ metadata }) => metadata.namespace);
  const gatedPods = podsByRuntime({ ...view, pods: view.gatedPods ?? [] });
  const cards = Map.groupBy(view.cards ?? [], cardKeyOf);
  return (runtime: AgentRuntime, ofCalls: readonly Trouble[]): AgentState => {
    const target = workloads.get(keyOf(runtime.metadata.namespace, runtime.spec.targetRef));
    // The card of a workload without pods is not fetched again, so it may be long out of date.
    const isCardKnown = view.cards !== undefined && target !== undefined && target.wanted > 0;
    const [ownPods, ownCards] = [pods.get(runtime) ?? [], cards.get(cardKeyOf(runtime)) ?? []];
    const policies = byNamespace.get(runtime.metadata.namespace) ?? [];
    const others = [
      ...ofCalls,
      ...(isCardKnown ? cardTroubles(ownCards) : []),
      ...leftoverPolicies(ownPods, policies, ownCards),
    ];
    const related = { pods: ownPods, gated: gatedPods.get(runtime) ?? [], target, policies, others, now };
    const advised = withSafeAdvice(runtime, view, target?.counts.refusal);
    const hint = isCardKnown && ownCards.length === 0 ? labelHint(runtime, target.workload) : undefined;
    return {
      ...agentState(advised, { ...related, withoutOperator: operatorObstacle(runtime, view) }),
      ...(hint && { hint }),
    };
  };
}

/** An AgentRuntime and the AgentCards of its workload have the same key. */
function cardKeyOf(object: AgentCard | AgentRuntime): string {
  const target = targetOf(object);
  return `${object.metadata.namespace} ${target?.kind} ${target?.name}`;
}

interface RelatedObjects {
  /** The agent's pods that have not ended. */
  readonly pods: readonly Pod[];
  readonly gated: readonly Pod[];
  /** Undefined if the workload does not exist or cannot be read. */
  readonly target: CountedWorkload | undefined;
  readonly policies: readonly NetworkPolicy[];
  readonly others: readonly Trouble[];
  readonly withoutOperator: string | undefined;
  readonly now: Date;
}

function agentState(runtime: AgentRuntime, { pods, gated, target, ...related }: RelatedObjects): AgentState {
  const { metadata, spec, status } = runtime;
  const { older, ready } = countsOf(target, pods, gated);
  const running = pods.filter(isRunning);
  const { current, other, bare } = bySettings(runtime, running);
  const troubles = agentTroubles({
    runtime,
    pods: running,
    bare,
    older,
    ...rolloutOf(target, running.length + older),
    ...related,
  });
  const readiness = target && { ready, wanted: target.wanted };
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name ?? '',
    type: spec.type,
    target: { kind: spec.targetRef.kind, name: spec.targetRef.name },
    state: stateOf(troubles),
    phase: metadata.deletionTimestamp === undefined ? (status?.phase ?? '-') : 'Deleting',
    ready: status?.conditions?.find(({ type }) => type === 'Ready')?.status ?? '-',
    ...clientOf(runtime),
    pods: { ...readiness, current, other, bare: bare.length + older },
    troubles,
  };
}

function clientOf({ status }: AgentRuntime): Pick<AgentState, 'clientId'> {
  const { idpRegistered, clientId } = status?.identity ?? {};
  return idpRegistered === true && clientId !== undefined ? { clientId } : {};
}

/**
 * Counts the ready pods, and the `older` pods that started before the enrolment. A workload's status can be a minute
 * behind its pods, so the pods that were actually seen take precedence.
 */
function countsOf(target: CountedWorkload | undefined, pods: readonly Pod[], gated: readonly Pod[]) {
  if (target === undefined) return { older: 0, ready: 0 };
  // A gated pod does not run, so it does not count as one without sidecars.
  const waiting = gated.filter((pod) => pod.metadata.labels?.[labels.type] === undefined);
  const counted = Math.max(0, target.counts.existing - pods.length - waiting.length);
  const found = target.unlabelled?.filter((pod) => isRunning(pod) && !isGated(pod.spec));
  const older = Math.min(counted, found?.length ?? counted);
  const ready = pods.filter((pod) => isRunning(pod) && isReady(pod)).length + older;
  return { older, ready: Math.min(target.counts.ready, ready) };
}

function rolloutOf(
  target: CountedWorkload | undefined,
  running: number,
): Pick<AgentFacts, 'isRolling' | 'refusal' | 'isIdle' | 'isDown'> {
  const isDown = target !== undefined && target.wanted > 0 && running === 0;
  return {
    isDown,
    isRolling: target?.isRolling === true || (isDown && target.unlabelled !== undefined),
    refusal: target?.counts.refusal,
    isIdle: target?.wanted === 0 && running === 0,
  };
}

/** Groups the pods that have not ended by the AgentRuntime that targets their workload. */
export function podsByRuntime({ runtimes, pods, between }: ClusterView): ReadonlyMap<AgentRuntime, readonly Pod[]> {
  const key = (kind: string, namespace: string | undefined, name: string | undefined) => `${kind}/${namespace}/${name}`;
  const known = new Map(
    between.map((object) => [key(object.kind, object.metadata.namespace, object.metadata.name), object]),
  );
  const byTarget = Map.groupBy(runtimes, ({ metadata, spec }) => `${metadata.namespace}/${spec.targetRef.name}`);
  const found = new Map<AgentRuntime, Pod[]>();
  for (const pod of pods.filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')) {
    const { namespace } = pod.metadata;
    const owner = ownerOf(pod, (kind, name) => known.get(key(kind, namespace, name)));
    if ('none' in owner) continue;
    for (const runtime of byTarget.get(`${namespace}/${owner.name}`) ?? []) {
      if (matches(owner, runtime.spec.targetRef)) found.set(runtime, [...(found.get(runtime) ?? []), pod]);
    }
  }
  return found;
}

function bySettings(runtime: AgentRuntime, pods: readonly Pod[]) {
  const marked = pods.filter(isInjected);
  const alike = marked.filter((pod) => isCurrent(pod, runtime));
  // The operator's condition takes precedence, because it can also judge pods that record fewer settings.
  const isOutdated =
    runtime.status?.conditions?.some(({ reason }) => reason === 'PodsOutdated' || reason === 'NewPodsOnly') === true;
  const current = isOutdated && alike.length === marked.length ? 0 : alike.length;
  const bare = pods
    .filter((pod) => !marked.includes(pod) && !isGated(pod.spec))
    .map(({ metadata }) => metadata.name ?? '');
  return { current, other: marked.length - current, bare: bare.sort() };
}

/**
 * Whether a pod has the settings that the status names. That is known only if the status describes the current spec.
 * Pods of earlier releases record only a hash. A live setting may differ from the one that the pod started with, so for
 * those the condition `ConfigPropagated` decides.
 */
function isCurrent({ metadata: { annotations: own } }: Pod, runtime: AgentRuntime): boolean {
  const { metadata, status = {} } = runtime;
  const { observedGeneration, podSettings, configHash } = status;
  if (observedGeneration !== undefined && observedGeneration !== metadata.generation) return false;
  const had = parseSettingsAnnotation(own?.[annotations.settings]);
  if (had === undefined || podSettings === undefined) return own?.[annotations.configHash] === configHash;
  const paths = differingPaths(had, podSettings);
  const follows = parseFollows(own?.[annotations.follows]);
  const reason = conditionOf(status, 'ConfigPropagated')?.reason;
  if (follows === undefined || reason === undefined) return paths.length === 0;
  if (unconfirmedReasons.includes(reason)) return false;
  if (reason === 'InForce') return true;
  return paths.every((path) => !needsNewPod(path, follows.level));
}

interface CountedWorkload {
  readonly workload: KubeObject;
  readonly counts: PodCounts;
  /** For a Job, the number of existing pods. */
  readonly wanted: number;
  readonly isRolling: boolean;
  readonly unlabelled: readonly Pod[] | undefined;
}

/** Counts pods from each workload's status, and for a CronJob from its Jobs. */
function countsByTarget({ workloads, between, unlabelledPods }: ClusterView): ReadonlyMap<string, CountedWorkload> {
  const jobs = Map.groupBy(
    between.filter(({ kind }) => kind === 'Job'),
    ({ metadata }) => metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid,
  );
  return new Map(
    workloads.flatMap((workload) => {
      const { apiVersion, kind, metadata } = workload;
      const { namespace, name = '', uid } = metadata;
      const row = rowOf(workload);
      if (row === undefined) return [];
      const counts = row.kind === 'CronJob' ? cronJobPods(jobs.get(uid) ?? []) : row.pods(workload);
      const wanted = row.restartsPods ? counts.wanted : counts.existing;
      const isRolling = row.restartsPods && row.rollout(workload) === 'running';
      const unlabelled = unlabelledPods?.get(uid ?? '');
      return [[keyOf(namespace, { apiVersion, kind, name }), { workload, counts, wanted, isRolling, unlabelled }]];
    }),
  );
}

function keyOf(namespace: string | undefined, target: TargetRef): string {
  return `${namespace} ${targetIndex(target)}`;
}
