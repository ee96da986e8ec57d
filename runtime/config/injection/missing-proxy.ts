/**
 * Detects a workload that asks for protection although its pods will get no proxy, and so would accept calls without a
 * token. Synthesis, admission and the status all use this rule.
 */

import type { AgentRuntimeSpec } from '../../api/agent-runtime.ts';
import { labels } from '../../api/names.ts';
import type { FeatureGates, GateName } from '../schema/feature-gates.ts';

type StringMap = Readonly<Record<string, unknown>>;

export interface ProxyFacts {
  readonly spec: AgentRuntimeSpec;
  /** Empty if the workload is unknown. */
  readonly templateLabels: StringMap;
  readonly gates: FeatureGates;
  /**
   * The labels of the namespace. Set only if the install injects just into namespaces where `rossoctl-enabled` is
   * "true".
   */
  readonly requiredIn?: StringMap | undefined;
}

/** Returns whether a label of the pod template turns the proxy off. Such a workload is unprotected on purpose. */
export function optsOut(templateLabels: StringMap): boolean {
  return templateLabels[labels.inject] === 'disabled' || templateLabels[labels.envoyProxyInject] === 'false';
}

/**
 * Returns the fields of the spec that have an effect only with a proxy. A value that is empty or turns something off
 * does not count.
 */
export function protectingFields({ identity = {}, mtlsMode, authBridgeMode }: AgentRuntimeSpec): readonly string[] {
  const asksForNothing = (key: string, value: unknown) =>
    !value || (key !== 'callers' && typeof value === 'object' && Object.keys(value).length === 0);
  return [
    ...Object.entries(identity)
      .filter(([key, value]) => !asksForNothing(key, value))
      .map(([key]) => `identity.${key}`)
      .sort(),
    ...(mtlsMode === 'strict' ? ['mtlsMode'] : []),
    ...(authBridgeMode === undefined ? [] : ['authBridgeMode']),
  ];
}

/** Returns the first feature gate that is off and that workloads of this type need in order to get a proxy. */
export function closedGate(type: AgentRuntimeSpec['type'], gates: FeatureGates): GateName | undefined {
  const needed: readonly GateName[] = [
    'globalEnabled',
    'envoyProxy',
    ...(type === 'tool' ? (['injectTools'] as const) : []),
  ];
  return needed.find((name) => !gates[name]);
}

const optOut = `If it is meant to be open, label its pod template ${labels.inject}: disabled.`;

/**
 * Returns a message that says why the workload is unprotected and what to do, or undefined if it gets a proxy or does
 * not ask for one. A workload asks for a proxy by setting one of the `protectingFields`. Being enrolled also counts as
 * asking, unless a gate or a label explicitly turns the proxy off.
 */
export function missingProxy(facts: ProxyFacts): string | undefined {
  return missingProxyParts(facts)?.join(' ');
}

/** Returns the message of `missingProxy` in two parts, each short enough for an admission warning. */
export function missingProxyParts({
  spec,
  templateLabels,
  gates,
  requiredIn,
}: ProxyFacts): readonly [cause: string, remedy: string] | undefined {
  if (optsOut(templateLabels)) return undefined;
  const open = `${spec.targetRef.kind} ${spec.targetRef.name} answers callers without a token`;
  const fields = protectingFields(spec);
  const gate = closedGate(spec.type, gates);
  if (gate !== undefined) {
    if (fields.length === 0) return undefined;
    return [
      `${open}, although its AgentRuntime sets ${fields.join(' and ')}: its pods get no proxy while the feature gate ${gate} is false.`,
      `Set featureGates.${gate}: true on the platform. ${optOut}`,
    ];
  }
  const label = requiredIn?.[labels.enabled];
  if (requiredIn === undefined || label === 'true' || (label === 'false' && fields.length === 0)) return undefined;
  return [
    `${open}: this platform adds the proxy only in namespaces with the label ${labels.enabled}: "true".`,
    `Give the namespace that label. ${optOut}`,
  ];
}
