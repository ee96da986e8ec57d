/**
 * Computes the `TrafficCaptured` condition. It appears only when a pod's traffic is not redirected to the proxy, and
 * says what is not enforced as a result.
 */

import { captureChecks } from '../../../api/capture-checks.ts';
import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { containers } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import type { Effective } from '../../../config/layers.ts';
import { shortList } from '../../../encoding/sentence.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { Observed } from '../observed.ts';
import { olderCaptures } from '../older-capture.ts';

/** Returns undefined if the configuration redirects traffic, or if injection is off. */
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
  `Mode proxy-sidecar redirects no traffic. The application's calls go through envoy-proxy only if its HTTP client uses HTTP_PROXY. A caller is asked for a token only at port ${port}, not at the application's own port. To capture all traffic, use mode envoy-sidecar.`;

const condition = runtimeCondition('TrafficCaptured');
const podsShown = 5;

/** Reports running pods whose traffic should be redirected but may not be. Returns undefined if there are none. */
export function captureTrouble(observed: Observed, workload: Workload): DesiredCondition | undefined {
  const reported = Object.values(captureChecks).flatMap((name) =>
    observed.pods.flatMap(({ name: pod, sidecar }) => {
      const failed =
        sidecar?.kind === 'reported' ? sidecar.failedChecks.find(({ check }) => check === name) : undefined;
      return failed === undefined ? [] : [`Pod ${pod}: ${failed.says}.`];
    }),
  );
  if (reported[0] !== undefined) return condition('False', 'CaptureLost', reported[0]);
  const names = olderCaptures(observed, workload).map(({ name }) => name);
  if (names.length === 0) return undefined;
  const message = `Pods ${shortList(names.toSorted(), podsShown)} have the capture rules of an earlier release. In Istio's ambient mesh, plain calls to them can skip Istio's policies, and their own calls can skip the proxy. New pods with this release's images.proxyInit and images.envoyProxy are not affected.`;
  return condition('False', 'OlderCapture', message);
}
