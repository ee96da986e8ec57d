/**
 * The specs of the two PodMonitors that scrape an install's operator and sidecars. `monitoring/scrape.yaml` is
 * generated from them.
 */

import { agentTypes } from '../../runtime/api/agent-runtime.ts';
import { monitoringNames } from '../../runtime/api/monitoring.ts';
import { healthPort, labels, operatorPodLabels } from '../../runtime/api/names.ts';

/**
 * `action` is required here. The API server would otherwise fill in a default, which GitOps tools would report as
 * drift.
 */
export interface Relabeling {
  readonly action: 'replace' | 'keep' | 'drop';
  readonly sourceLabels?: readonly string[];
  readonly regex?: string;
  readonly targetLabel?: string;
  readonly replacement?: string;
}

export interface PodMonitorSpec {
  readonly namespaceSelector: { readonly any: true } | { readonly matchNames: readonly string[] };
  readonly selector: {
    readonly matchExpressions: readonly {
      readonly key: string;
      readonly operator: 'In';
      readonly values: readonly string[];
    }[];
  };
  readonly podMetricsEndpoints: readonly [
    {
      readonly port: string;
      readonly honorLabels?: true;
      readonly relabelings: readonly Relabeling[];
      readonly metricRelabelings?: readonly Relabeling[];
    },
  ];
}

/**
 * `install` is the operator's namespace. `honorLabels` is set because some of the operator's series carry an agent's
 * `namespace` label, which Prometheus must not overwrite.
 */
export function operatorMonitor(install: string): PodMonitorSpec {
  return {
    namespaceSelector: { matchNames: [install] },
    selector: {
      matchExpressions: Object.entries(operatorPodLabels).map(([key, value]) => isIn(key, [value])),
    },
    podMetricsEndpoints: [
      { port: 'metrics', honorLabels: true, relabelings: named(monitoringNames.operator, install) },
    ],
  };
}

/**
 * An empty `watched` list selects all namespaces. Sidecars are scraped by pod, because Prometheus finds native sidecars
 * behind a Service only since version 3.
 */
export function sidecarsMonitor(install: string, watched: readonly string[]): PodMonitorSpec {
  return {
    namespaceSelector: watched.length === 0 ? { any: true } : { matchNames: watched },
    selector: { matchExpressions: [isIn(labels.type, agentTypes)] },
    podMetricsEndpoints: [
      { port: healthPort, relabelings: named(monitoringNames.sidecars, install), metricRelabelings: fewerSeries },
    ],
  };
}

function isIn(key: string, values: readonly string[]) {
  return { key, operator: 'In', values } as const;
}

function named(job: string, install: string): readonly Relabeling[] {
  return Object.entries({ job, install }).map(([targetLabel, replacement]) => ({
    action: 'replace',
    targetLabel,
    replacement,
  }));
}

/**
 * Drops series that are not needed, because every series is multiplied by the number of pods. The first rule also stops
 * a tenant's pod from reporting the operator's metrics.
 */
const fewerSeries: readonly Relabeling[] = [
  {
    action: 'keep',
    sourceLabels: ['__name__'],
    regex: 'rossoctl_sidecar_.+|process_(cpu_seconds_total|resident_memory_bytes)',
  },
  {
    action: 'drop',
    sourceLabels: ['__name__', 'le'],
    // Prometheus 3 writes the bound 5 as 5.0.
    regex: String.raw`rossoctl_sidecar_(decision|token_fetch)_seconds_bucket;(0\.(0005|0025|01|05|25)|(5|30|60)(\.0)?)`,
  },
];
