/** Finds an agent's problems in its AgentRuntime's conditions and in its live pods, which also works without an operator. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { type Condition, conditionOf } from '../api/conditions.ts';
import type { NetworkPolicy, Pod } from '../api/kubernetes.ts';
import { shortList } from '../encoding/sentence.ts';
import { severities, severityOf } from '../features/agent-runtime/conditions/healthy.ts';
import { sentence, worstOfPods } from '../features/agent-runtime/conditions/pods-ready.ts';
import { podReasons } from '../workload/readiness/pod-trouble.ts';
import { type AgentState, states, type Trouble } from './agent-state.ts';
import { ingressTroubles } from './ingress.ts';

export interface AgentFacts {
  readonly runtime: AgentRuntime;
  /** The running pods. */
  readonly pods: readonly Pod[];
  /** The names of the pods without sidecars. */
  readonly bare: readonly string[];
  /** The number of pods from before the enrolment. Nothing else is known about them. */
  readonly older: number;
  /** Whether the workload's own status shows that pods are being started or replaced. */
  readonly isRolling: boolean;
  /** Why new pods are refused, if the workload's own status says so. */
  readonly refusal: string | undefined;
  /** The workload has no pod and wants none. */
  readonly isIdle: boolean;
  /** The workload wants pods and has none. */
  readonly isDown: boolean;
  /** Why the operator cannot inject new pods, if so. */
  readonly withoutOperator: string | undefined;
  /** The policies in the agent's namespace. */
  readonly policies: readonly NetworkPolicy[];
  /** The troubles that were found in the agent's card, its policies and its calls. */
  readonly others: readonly Trouble[];
  readonly now: Date;
}

/**
 * Returns the troubles, most severe first. Duplicate messages are dropped, because `Ready` repeats other conditions.
 */
export function agentTroubles(facts: AgentFacts): readonly Trouble[] {
  const { runtime, isRolling } = facts;
  const { conditions } = runtime.status ?? {};
  if (conditions === undefined) return [unobserved('it')];
  const ofPods = podTrouble(facts, conditions);
  const all = [
    ...(isObserved(runtime) ? [] : [unobserved('its last change')]),
    ...(isRolling && ofPods.length === 0 ? rolling(facts, conditions) : ofPods),
    ...conditions.filter((condition) => isShown(condition, facts)).flatMap((condition) => troubleOf(condition, facts)),
    ...bareLine(facts, conditions),
    ...ingressTroubles(facts.pods, facts.policies),
    ...facts.others,
  ];
  const sentences = new Map(all.map((trouble) => [trouble.message, trouble]));
  return severities.flatMap((severity) => [...sentences.values()].filter((each) => each.severity === severity));
}

function isObserved({ metadata: { generation }, status }: AgentRuntime): boolean {
  return (status?.observedGeneration ?? generation) === generation;
}

function unobserved(what: string): Trouble {
  return {
    severity: 'waiting',
    message: `the operator has not looked at ${what} yet; if that lasts, check that it is running`,
  };
}

/** Hides waiting conditions during a rollout and for a workload without pods, where they add nothing. */
function isShown(condition: Condition, { runtime, isRolling, isIdle, isDown }: AgentFacts): boolean {
  // The outdated pods are already gone, although the operator has not updated the condition yet.
  if (isDown && isRolling && condition.reason === 'PodsOutdated') return false;
  if (condition.type === 'Healthy' || isOfPods(condition)) return false;
  // `Protected` says the same, and also what to do.
  const isProxyOff = condition.reason === 'InjectionOff' || condition.reason === 'ProxyOff';
  if (isProxyOff && conditionOf(runtime.status, 'Protected') !== undefined) return false;
  return !((isRolling || isIdle) && condition.status === 'Unknown' && severityOf(condition) === 'waiting');
}

function troubleOf(condition: Condition, { runtime, isRolling }: AgentFacts): readonly Trouble[] {
  const { type, reason, lastTransitionTime: since } = condition;
  // `ClientAwaited` begins with the message of `ClientRegistered`, which has a line of its own.
  const cause = reason === 'ClientAwaited' ? conditionOf(runtime.status, 'ClientRegistered') : undefined;
  const message = cause?.status === 'False' ? condition.message.replace(`${cause.message} `, '') : condition.message;
  const severity = isRolling && reason === 'PodsOutdated' ? 'waiting' : severityOf(condition);
  return severity === undefined ? [] : [{ severity, type, reason, message, since }];
}

/**
 * Whether the condition reports a problem that the pods' own status shows too. Such problems are read from the pods,
 * because the operator may be late, down or of an earlier release.
 */
function isOfPods({ type, status, reason }: Condition): boolean {
  return type === 'PodsReady' && status === 'False' && podReasons.some((each) => each === reason);
}

/**
 * Reports the most severe problem of the pods. If the operator reports the same reason, its message is used, because it
 * includes the sidecar's report.
 */
function podTrouble(facts: AgentFacts, conditions: readonly Condition[]): readonly Trouble[] {
  const found = worstOfPods(facts.pods, facts.now);
  if (found === undefined) return [];
  const { reason } = found.trouble;
  // `WrongPort` gets a line of its own, which says more about the same failing probe.
  if (reason === 'NotReady' && conditions.some((condition) => condition.reason === 'WrongPort')) return [];
  const reported = conditions.find((condition) => isOfPods(condition));
  if (reported?.reason === reason) return troubleOf(reported, facts);
  const since = reported && { since: reported.lastTransitionTime };
  return [{ severity: 'error', type: 'PodsReady', reason, message: sentence(found), ...since }];
}

/**
 * Describes a rollout in progress. Refused pods are read from the workload's status, because an operator that is down
 * causes such refusals and cannot report them.
 */
function rolling(
  { runtime, refusal, isDown, withoutOperator }: AgentFacts,
  conditions: readonly Condition[],
): readonly Trouble[] {
  if (conditions.some(({ reason }) => reason === 'PodsRefused' || reason === 'WrongPort')) return [];
  const { kind, name } = runtime.spec.targetRef;
  const type = 'PodsReady';
  if (refusal !== undefined) {
    const message = `New pods of ${kind} ${name} are refused: ${refusal}`;
    return [{ severity: 'error', type, reason: 'PodsRefused', message }];
  }
  if (isDown && withoutOperator !== undefined) {
    const message = `${kind} ${name} has no pod, so every call fails. ${withoutOperator}`;
    return [{ severity: 'error', type, reason: 'PodsRefused', message }];
  }
  const message = `Pods of ${kind} ${name} are being started or replaced.`;
  return [{ severity: 'waiting', type, reason: 'PodsStarting', message }];
}

/** Reasons of `PodsInjected` that already report pods without sidecars, or say that this is intended. */
const bareReasons = new Set(['PodsWithoutSidecars', 'PodsRefused', 'RolloutStalled', 'InjectionOff']);

function bareLine({ bare, older, isRolling }: AgentFacts, conditions: readonly Condition[]): readonly Trouble[] {
  const isReported = conditions.some(({ reason }) => bareReasons.has(reason));
  const named = shortList(bare, 5);
  const parts = [...(bare.length > 0 ? [named] : []), ...(older > 0 ? [`${older} from before the enrolment`] : [])];
  const message = `pods without sidecars: ${parts.join(', ')}`;
  return parts.length > 0 && !isReported ? [{ severity: isRolling ? 'waiting' : 'error', message }] : [];
}

export function stateOf(troubles: readonly Trouble[]): AgentState['state'] {
  return states.find((state) => troubles.some(({ severity }) => severity === state)) ?? 'ok';
}
