/** The `TrafficCaptured` condition: what is not enforced when pod traffic is not redirected to the proxy. */

import type { DesiredCondition } from '../../api/conditions.ts';
import { containers } from '../../api/names.ts';
import { componentsOf } from '../../config/injection/components.ts';
import type { Effective } from '../../config/layers.ts';
import type { Workload } from '../../workload/workload.ts';

/** Undefined if traffic is redirected, or if injection is `off`. */
export function trafficCaptured(
  workload: Workload,
  effective: Effective,
  off: string | undefined,
): DesiredCondition | undefined {
  const pod = { metadata: { labels: workload.templateLabels } };
  const chosen = componentsOf(pod, effective, true).containers;
  if (off !== undefined || chosen[containers.proxyInit].inject) return undefined;
  const proxy = chosen[containers.envoyProxy];
  if (!proxy.inject) {
    const message = `Callers are not asked for a token: pods get no proxy, since ${proxy.reason}.`;
    return { type: 'TrafficCaptured', status: 'False', reason: 'ProxyOff', message };
  }
  return {
    type: 'TrafficCaptured',
    status: 'False',
    reason: 'ExplicitProxy',
    message: explicitProxy(effective.config.proxy.inboundPort),
  };
}

const explicitProxy = (port: number) =>
  `Mode proxy-sidecar redirects no traffic. A call of the application passes envoy-proxy only if its HTTP client heeds HTTP_PROXY, and a caller is asked for a token only at port ${port}, not at the application's own port. Mode envoy-sidecar lets nothing past.`;
