/** The conditions of a workload that asks for protection and does not get it: `Protected`, and `ServiceReady` as `ProxyBypassed`. */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import type { Service } from '../../../api/kubernetes.ts';
import { missingProxy } from '../../../config/injection/missing-proxy.ts';
import { proxySetup } from '../../../config/injection/port-exclusions.ts';
import type { Effective } from '../../../config/layers.ts';
import { bypassMessage } from '../../../workload/unchecked-ports.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Facts } from '../observed.ts';

/** Undefined if the workload gets its proxy, or does not ask for one. */
export function proxyMissing(
  facts: Facts,
  { templateLabels }: Workload,
  { gates }: Effective,
): DesiredCondition | undefined {
  const requiredIn = facts.needsEnabledNamespace ? facts.namespace.labels : undefined;
  const message = missingProxy({ spec: facts.runtime.spec, templateLabels, gates, requiredIn });
  return message === undefined ? undefined : runtimeCondition('Protected')('False', 'ProxyMissing', message);
}

/** For mode `proxy-sidecar`. It looks at the template, so the fault shows before any pod is ready. */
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
