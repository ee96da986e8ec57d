/**
 * Removes the advice to restart pods from a stored status when a restart would not be safe. The command line may know
 * of an obstacle that the operator has not reported, for example because the operator is down.
 */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import type { Condition } from '../api/conditions.ts';
import { adviseAgainstRestart } from '../features/agent-runtime/conditions/pod-messages.ts';

interface Install {
  /** The namespaces that the operator should watch. An empty list means all namespaces. */
  readonly namespaces: readonly string[];
}

interface Operators {
  readonly absentOperators?: readonly Install[];
  readonly unreachableOperators?: readonly Install[];
}

/** The reasons whose messages may advise a restart, each with a description of what is wrong with the pods. */
const advising: Readonly<Record<string, string>> = {
  PodsOutdated: 'have other settings than new ones get',
  NewPodsOnly: 'have other settings than new ones get',
  PodsWithoutSidecars: 'run without sidecars',
};

/**
 * Returns a sentence on why the operator cannot inject new pods for this AgentRuntime, or undefined if no cause is
 * known.
 */
export function operatorObstacle({ metadata }: AgentRuntime, operators: Operators): string | undefined {
  const isOwn = ({ namespaces }: Install): boolean =>
    namespaces.length === 0 || namespaces.includes(metadata.namespace ?? '');
  if (operators.absentOperators?.some(isOwn)) return 'No operator is running, so new pods may be refused.';
  if (operators.unreachableOperators?.some(isOwn)) return 'The API server cannot call the injection webhook.';
  return undefined;
}

/**
 * Returns the AgentRuntime with any unsafe advice replaced. `refusal` is the pod refusal in the workload's own status,
 * if there is one.
 */
export function withSafeAdvice(runtime: AgentRuntime, operators: Operators, refusal?: string): AgentRuntime {
  const { status, spec } = runtime;
  const hold = holdOf(runtime, operators, refusal);
  if (hold === undefined || status?.conditions === undefined) return runtime;
  const { kind, name } = spec.targetRef;
  const conditions = status.conditions.map((condition): Condition => {
    const fault = advising[condition.reason];
    return fault === undefined ? condition : { ...condition, message: `Pods of ${kind} ${name} ${fault}. ${hold}` };
  });
  return { ...runtime, status: { ...status, conditions } };
}

function holdOf(runtime: AgentRuntime, operators: Operators, refusal: string | undefined): string | undefined {
  const obstacle = operatorObstacle(runtime, operators);
  if (obstacle !== undefined) return adviseAgainstRestart(obstacle, 'rossoctl doctor says why');
  if (refusal !== undefined) return adviseAgainstRestart('New pods are refused.');
  const { generation } = runtime.metadata;
  const isObserved = (runtime.status?.observedGeneration ?? generation) === generation;
  return isObserved
    ? undefined
    : adviseAgainstRestart('The operator has not looked at the last change of the AgentRuntime.');
}
