/**
 * Decides whether a pod is injected at all. The checks run in order, and each records a reason that can be shown to the
 * user.
 */

import { labels } from '../../api/names.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import type { Layers } from '../../config/layers.ts';
import { type FeatureGates, gateDefaults } from '../../config/schema/feature-gates.ts';
import { type DecisionStep, type InjectionReason, type Snapshot, unknownOwner } from './snapshot.ts';

/** The checks that were run. `settled` is set if one of them ruled out injection. */
export interface Eligibility {
  readonly steps: readonly DecisionStep[];
  readonly settled?: { readonly reason: InjectionReason; readonly note: string; readonly warning?: boolean };
}

/** The input of the first checks, which is available without a request to the API server. */
export type Basics = Pick<Snapshot, 'operation' | 'pod' | 'layers' | 'namespace' | 'operatorNamespace'>;

/** Why a step passed, or why it rules out injection. */
type CheckResult =
  | { readonly pass: string }
  | { readonly stop: InjectionReason; readonly note: string; readonly warning?: boolean };
type Check<S> = readonly [step: string, check: (subject: S) => CheckResult];

const basicChecks: readonly Check<Basics>[] = Object.freeze([
  ['pod', isPod],
  ['namespace', isForWorkloads],
  ['type', isLabelled],
  ['opt-out', isNotOptedOut],
  ['globalEnabled', isOn],
]);

const checks: readonly Check<Snapshot>[] = Object.freeze([...basicChecks, ['AgentRuntime', hasRuntime]]);

/**
 * Runs the checks that need only the pod and the feature gates. If they rule out injection, nothing else has to be
 * read, so a failed read cannot deny the pod.
 */
export function basicEligibility(basics: Basics): Eligibility {
  return runChecks(basicChecks, basics);
}

/** Runs all checks, including whether an AgentRuntime targets the pod's workload. */
export function eligibility(snapshot: Snapshot): Eligibility {
  return runChecks(checks, snapshot);
}

function runChecks<S>(checks: readonly Check<S>[], subject: S): Eligibility {
  const steps: DecisionStep[] = [];
  for (const [step, check] of checks) {
    const result = check(subject);
    if ('pass' in result) {
      steps.push({ step, passed: true, reason: result.pass });
      continue;
    }
    const { stop: reason, ...rest } = result;
    return { steps: [...steps, { step, passed: false, reason: result.note }], settled: { reason, ...rest } };
  }
  return { steps };
}

/** Merges the feature gates. Unreadable layers are skipped here, and `judge.ts` handles them later. */
function statedGates(layers: Layers): FeatureGates {
  return layers.gates.reduce<FeatureGates>((gates, { values }) => ({ ...gates, ...values }), gateDefaults);
}

function isPod({ pod, operation }: Basics): CheckResult {
  if (operation !== 'CREATE')
    return { stop: 'NotACreate', note: `the request is ${operation}; only CREATE is injected` };
  if (pod?.kind !== 'Pod' || pod.apiVersion !== 'v1') return { stop: 'NotAPod', note: 'the object is not a v1 Pod' };
  return { pass: 'a Pod is being created' };
}

/** Excludes system namespaces. The webhook's namespace selector does the same, so this is a second safeguard. */
function isForWorkloads({ namespace, operatorNamespace }: Basics): CheckResult {
  if (neverInjected(namespace, operatorNamespace) === undefined) {
    return { pass: `${namespace} is not a system namespace` };
  }
  return {
    stop: 'SystemNamespace',
    note: `nothing is ever injected in ${namespace}, which the cluster or the operator needs to start`,
  };
}

function isLabelled({ pod, layers }: Basics): CheckResult {
  const type = pod?.metadata.labels?.[labels.type];
  if (type === undefined) return { stop: 'NotLabelled', note: `the pod has no label ${labels.type}` };
  if (type === 'agent') return { pass: `label ${labels.type} is agent` };
  if (type !== 'tool') {
    return { stop: 'NotLabelled', note: `label ${labels.type} is ${JSON.stringify(type)}, not agent or tool` };
  }
  if (statedGates(layers).injectTools)
    return { pass: `label ${labels.type} is tool and feature gate injectTools is on` };
  if (gatesAreUncertain(layers)) return { pass: `label ${labels.type} is tool and the feature gates cannot be read` };
  return { stop: 'ToolsNotInjected', note: `label ${labels.type} is tool and feature gate injectTools is off` };
}

function isNotOptedOut({ pod }: Basics): CheckResult {
  if (pod?.metadata.labels?.[labels.inject] !== 'disabled') return { pass: `no label ${labels.inject}: disabled` };
  return { stop: 'OptedOut', note: `label ${labels.inject} is disabled: the pod's owner has opted out` };
}

function isOn({ layers }: Basics): CheckResult {
  if (statedGates(layers).globalEnabled) return { pass: 'feature gate globalEnabled is on' };
  return { stop: 'InjectionOff', note: 'feature gate globalEnabled is off: nothing is injected anywhere' };
}

function hasRuntime({ runtime, owner, namespace }: Snapshot): CheckResult {
  if (runtime !== undefined) {
    const { kind, name } = runtime.spec.targetRef;
    return { pass: `AgentRuntime ${namespace}/${runtime.metadata.name} targets ${kind} ${name}` };
  }
  const note =
    owner === undefined || owner.kind === unknownOwner
      ? 'no AgentRuntime can target a pod that no workload owns, so it runs without sidecars: make a Deployment of it, and an AgentRuntime that names the Deployment'
      : `no AgentRuntime in namespace ${namespace} targets ${owner.kind} ${namespace}/${owner.name}: the pod runs without sidecars; create one to have it injected`;
  return { stop: 'NoAgentRuntime', note, warning: true };
}

/** Whether a feature-gate layer is unusable. */
function gatesAreUncertain({ problems }: Layers): boolean {
  return problems.some(({ source }) => source.where.includes('gates'));
}
