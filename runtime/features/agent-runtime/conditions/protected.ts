/**
 * Computes the conditions for a workload that asks for protection and does not get it. `Protected` reports a missing
 * proxy, and `ServiceReady` reports a Service that bypasses the proxy.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import type { Service } from '../../../api/kubernetes.ts';
import { missingProxy } from '../../../config/injection/missing-proxy.ts';
import { proxySetup } from '../../../config/injection/port-exclusions.ts';
import type { Effective } from '../../../config/layers.ts';
import { bypassMessage } from '../../../workload/unchecked-ports.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Facts } from '../observed.ts';

/** Returns undefined if the workload gets its proxy or does not ask for one. */
export function proxyMissing(
  facts: Facts,
  { templateLabels }: Workload,
  { gates }: Effective,
): DesiredCondition | undefined {
  const requiredIn = facts.needsEnabledNamespace ? facts.namespace.labels : undefined;
  const message = missingProxy({ spec: facts.runtime.spec, templateLabels, gates, requiredIn });
  return message === undefined ? undefined : runtimeCondition('Protected')('False', 'ProxyMissing', message);
}

/** Applies to the mode `proxy-sidecar`. It checks the template, so the mistake is reported before any pod is ready. */
export function proxyBypassed(
  workload: Workload,
  services: readonly Service[],
  { config }: Effective,
): DesiredCondition | undefined {
  const template = workload.row.template(workload.object);
  const setup = proxySetup(config.authBridge.mode, config.proxy.inboundPort, workload.templateAnnotations);
  const message = template && bypassMessage(template, services, setup);
  return message === undefined ? undefined : runtimeCondition('ServiceReady')('False', 'ProxyBypassed', message);
}
