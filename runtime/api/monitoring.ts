/** The names and values that the operator, the sidecar, the alerts and the command line share for monitoring. */

import type { Kind } from '../engine/types.ts';

const apiVersion = 'monitoring.coreos.com/v1';

/** These kinds belong to the Prometheus Operator, so a cluster may not have them. */
export const monitoringKinds = {
  podMonitor: { apiVersion, kind: 'PodMonitor', plural: 'podmonitors', namespaced: true },
  prometheusRule: { apiVersion, kind: 'PrometheusRule', plural: 'prometheusrules', namespaced: true },
} as const satisfies Readonly<Record<string, Kind>>;

/**
 * The names of the two PodMonitors and the PrometheusRule, all in the operator's namespace. A PodMonitor's name is also
 * the value of the label `job`.
 */
export const monitoringNames = {
  operator: 'rossoctl-operator',
  sidecars: 'rossoctl-sidecars',
  rules: 'rossoctl',
} as const;

const undecided = ['deadline', 'overload', 'internal_error'] as const;

/**
 * The reasons for which a sidecar responds with 5xx. These failures are not the caller's fault, and the caller cannot
 * fix them.
 */
export const sidecarFailures = {
  inbound: ['no-audience', 'identity-pending', 'keys-unavailable', ...undecided],
  outbound: ['misconfigured', 'unavailable', 'mtls-unavailable', 'unresolved', ...undecided],
} as const;
