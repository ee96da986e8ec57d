/** What the programs, the alerts and the command line must agree on about monitoring. */

import type { Kind } from '../engine/types.ts';

const apiVersion = 'monitoring.coreos.com/v1';

/** Of the Prometheus Operator, which a cluster need not have. */
export const monitoringKinds = {
  podMonitor: { apiVersion, kind: 'PodMonitor', plural: 'podmonitors', namespaced: true },
  prometheusRule: { apiVersion, kind: 'PrometheusRule', plural: 'prometheusrules', namespaced: true },
} as const satisfies Readonly<Record<string, Kind>>;

/** The PodMonitors, which are also the values of the label `job`, and the PrometheusRule. All are in the operator's namespace. */
export const monitoringNames = {
  operator: 'rossoctl-operator',
  sidecars: 'rossoctl-sidecars',
  rules: 'rossoctl',
} as const;

const undecided = ['deadline', 'overload', 'internal_error'] as const;

/** The reasons for which a sidecar answers with 5xx: no caller can mend them. */
export const sidecarFailures = {
  inbound: ['no-audience', 'identity-pending', 'keys-unavailable', ...undecided],
  outbound: ['misconfigured', 'unavailable', 'mtls-unavailable', 'unresolved', ...undecided],
} as const;
