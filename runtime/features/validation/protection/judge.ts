/**
 * Decides on the admission warnings for an enrolled workload that would not be protected, either because its pods get
 * no proxy or because a Service bypasses the proxy.
 */

import type { AgentRuntime } from '../../../api/agent-runtime.ts';
import type { Service } from '../../../api/kubernetes.ts';
import { labels } from '../../../api/names.ts';
import { injectionSwitch } from '../../../config/injection/injection-switch.ts';
import { missingProxyParts, optsOut } from '../../../config/injection/missing-proxy.ts';
import { proxySetup } from '../../../config/injection/port-exclusions.ts';
import type { Effective } from '../../../config/layers.ts';
import { selects } from '../../../workload/services.ts';
import { bypassParts } from '../../../workload/unchecked-ports.ts';
import type { Workload } from '../../../workload/workload.ts';

/** An AgentRuntime with the settings that apply to it. */
export interface Enrolment {
  readonly runtime: AgentRuntime;
  readonly effective: Effective;
  /** The labels of the namespace, if the install injects only where `rossoctl-enabled` is "true". */
  readonly requiredIn: Readonly<Record<string, string>> | undefined;
}

/** Warns if the workload's pods would get no proxy. `workload` is undefined if it does not exist yet. */
export function missingProxyWarnings(
  { runtime, effective, requiredIn }: Enrolment,
  workload?: Workload,
): readonly string[] {
  const templateLabels = workload?.templateLabels ?? {};
  return missingProxyParts({ spec: runtime.spec, templateLabels, gates: effective.gates, requiredIn }) ?? [];
}

/**
 * Whether the pods get a proxy in `proxy-sidecar` mode, which captures no traffic, so that Services must target the
 * proxy's port. Labels on the pod template that opt out are not considered here.
 */
export function hasExplicitProxy({ runtime, effective: { config, gates }, requiredIn }: Enrolment): boolean {
  const isEnabled = requiredIn === undefined || requiredIn[labels.enabled] === 'true';
  const off = injectionSwitch({ type: runtime.spec.type, templateLabels: {}, isEnabled, gates });
  return config.authBridge.mode === 'proxy-sidecar' && gates.envoyProxy && off === undefined;
}

/**
 * Warns about Services that reach the application without passing its proxy. `services` may include Services that do
 * not select the workload.
 */
export function bypassWarnings(
  enrolment: Enrolment,
  workload: Workload,
  services: readonly Service[],
): readonly string[] {
  const template = workload.row.template(workload.object);
  if (template === undefined || !hasExplicitProxy(enrolment) || optsOut(workload.templateLabels)) return [];
  const { authBridge, proxy } = enrolment.effective.config;
  const selecting = services.filter((service) => selects(service, workload.templateLabels));
  return (
    bypassParts(template, selecting, proxySetup(authBridge.mode, proxy.inboundPort, workload.templateAnnotations)) ?? []
  );
}
