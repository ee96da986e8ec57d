/** Derives the state of each agent from the objects read from a cluster. */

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
import { agentTroubles, type Seen, stateOf } from './agent-troubles.ts';
import { cardTroubles, labelHint } from './card-troubles.ts';
import { leftoverPolicies } from './ingress.ts';
import { operatorObstacle, withSafeAdvice } from './restart-advice.ts';

export interface AbsentOperator {
  /** The namespaces that it should watch; none: all. */
  readonly namespaces: readonly string[];
}

export interface UnreachableOperator extends AbsentOperator {
  /** The operator's own report. */
  readonly message: string;
}

/** What was read of a cluster. */
export interface ClusterView {
  readonly runtimes: readonly AgentRuntime[];
  /** Pods with our type label. */
  readonly pods: readonly Pod[];
  /** Pods that wait at our scheduling gate, with or without that label. Absent if they were not read. */
  readonly gatedPods?: readonly Pod[];
  /** By the uid of a workload, the pods without that label that it selects. Read only where its status counts more pods than were seen. */
  readonly unlabelledPods?: ReadonlyMap<string, readonly Pod[]>;
  /** ReplicaSets with our type label, and Jobs where a CronJob is a target. */
  readonly between: readonly KubeObject[];
  /** Workloads that are targets: their status counts pods that carry no label of ours. */
  readonly workloads: readonly KubeObject[];
  /** Kinds of targets that could not be read, in the plural. */
  readonly unread: readonly string[];
  /** Empty if the user may not read Leases. */
  readonly absentOperators?: readonly AbsentOperator[];
  readonly unreachableOperators?: readonly UnreachableOperator[];
  /** Empty if the user may not read them. */
  readonly policies?: readonly NetworkPolicy[];
  /** Absent if they cannot be read. */
  readonly cards?: readonly AgentCard[] | undefined;
  /** Absent if the operator was not asked, or gave no answer. */
  readonly calls?: CallsAnswer['agents'];
  /** Which troubles cannot be seen, and why. One sentence each. */
  readonly unseen?: readonly string[];
}

/** Sorted by namespace and name. */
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

/** Judges the AgentRuntimes of the view one by one, each with the troubles that follow from its calls. */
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
    const around = { pods: ownPods, gated: gatedPods.get(runtime) ?? [], target, policies, others, now };
    const advised = withSafeAdvice(runtime, view, target?.counts.refusal);
    const hint = isCardKnown && ownCards.length === 0 ? labelHint(runtime, target.workload) : undefined;
    return {
      ...agentState(advised, { ...around, withoutOperator: operatorObstacle(runtime, view) }),
      ...(hint && { hint }),
    };
  };
}

/** The same for an AgentRuntime and for the cards of its workload. */
function cardKeyOf(object: AgentCard | AgentRuntime): string {
  const target = targetOf(object);
  return `${object.metadata.namespace} ${target?.kind} ${target?.name}`;
}

interface Around {
  /** Those that have not ended. */
  readonly pods: readonly Pod[];
  readonly gated: readonly Pod[];
  /** Undefined: the workload is not there, or cannot be read. */
  readonly target: Counted | undefined;
  readonly policies: readonly NetworkPolicy[];
  readonly others: readonly Trouble[];
  readonly withoutOperator: string | undefined;
  readonly now: Date;
}

function agentState(runtime: AgentRuntime, { pods, gated, target, ...around }: Around): AgentState {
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
    ...around,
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

/** A workload's status can be a minute behind its pods, so the pods that were seen take precedence. */
function countsOf(target: Counted | undefined, pods: readonly Pod[], gated: readonly Pod[]) {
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
  target: Counted | undefined,
  running: number,
): Pick<Seen, 'isRolling' | 'refusal' | 'isIdle' | 'isDown'> {
  const isDown = target !== undefined && target.wanted > 0 && running === 0;
  return {
    isDown,
    isRolling: target?.isRolling === true || (isDown && target.unlabelled !== undefined),
    refusal: target?.counts.refusal,
    isIdle: target?.wanted === 0 && running === 0,
  };
}

/** The pods that have not ended. */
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
 * Compares a pod's settings with the status, which must be for the current spec. Pods of earlier releases have only a hash. What a
 * running sidecar takes from the operator is left out, and counts as missing while the operator reports that a pod has not confirmed it.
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

interface Counted {
  readonly workload: KubeObject;
  readonly counts: PodCounts;
  /** For a Job, the number of existing pods. */
  readonly wanted: number;
  readonly isRolling: boolean;
  readonly unlabelled: readonly Pod[] | undefined;
}

/** Counts pods from each workload's status, and for a CronJob from its Jobs. */
function countsByTarget({ workloads, between, unlabelledPods }: ClusterView): ReadonlyMap<string, Counted> {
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
