/**
 * Defines the prop `monitoring` of `AgentPlatform` and creates its objects: Grafana dashboards, and PodMonitors and
 * alerts for the Prometheus Operator.
 */

import { Construct } from 'constructs';
import { Type } from 'typebox';
import agent from '../../monitoring/dashboards/agent.json' with { type: 'json' };
import fleet from '../../monitoring/dashboards/fleet.json' with { type: 'json' };
import operator from '../../monitoring/dashboards/operator.json' with { type: 'json' };
import { HttpUrl } from '../../runtime/api/agent-runtime.ts';
import { monitoringKinds, monitoringNames } from '../../runtime/api/monitoring.ts';
import { peersViolations } from '../../runtime/config/rules/network-peers.ts';
import { NetworkPolicySection, type Peer } from '../../runtime/config/schema/network-policy.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { platformObject } from '../platform/platform-objects.ts';
import type { WatchedNamespaces } from '../platform/watched-namespaces.ts';
import { keyViolations, labelKeys } from '../props/map-keys.ts';
import { LabelMap } from '../props/prop-schemas.ts';
import { operatorMonitor, sidecarsMonitor } from './pod-monitors.ts';
import { ruleGroups } from './rules.ts';

/** Dashboards, scraping and alerts. */
export interface MonitoringProps {
  /**
   * Whether to create the dashboards, as ConfigMaps with the label `grafana_dashboard`. One set shows every install of a cluster.
   * @default true, but false with `crds: shared`
   */
  readonly dashboards?: boolean;
  /**
   * Whether to create two PodMonitors and a PrometheusRule with the alerts. Requires the Prometheus Operator's CRDs in the cluster.
   * @default false
   */
  readonly prometheusOperator?: boolean;
  /**
   * Labels for the PodMonitors and the PrometheusRule, by which your Prometheus selects them. kube-prometheus-stack
   * requires `release: ITS-RELEASE-NAME`.
   * @default none
   */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * The peers that may scrape the sidecars' metrics when `networkPolicies.enforce` is on. They are written to the
   * platform's ConfigMap as `networkPolicy.scrapers`.
   * @default none
   */
  readonly scrapers?: readonly Peer[];
  /**
   * The URL at which you publish `docs/runbook.md`. Each alert gets a `runbook_url` that links to its entry.
   * @default no links
   */
  readonly runbookUrl?: string;
}

export const MonitoringSchema = Type.Object({
  dashboards: Type.Optional(Type.Boolean()),
  prometheusOperator: Type.Optional(Type.Boolean()),
  labels: Type.Optional(LabelMap),
  scrapers: Type.Optional(Type.Unsafe<readonly Peer[]>(NetworkPolicySection.properties.scrapers)),
  runbookUrl: Type.Optional(HttpUrl),
});

interface Monitored {
  readonly monitoring?: MonitoringProps | undefined;
  readonly config?: PartialConfig | undefined;
}

/** Expects schema-valid props. */
export function monitoringViolations({ monitoring = {}, config }: Monitored): readonly Violation[] {
  const { prometheusOperator, labels, runbookUrl, scrapers } = monitoring;
  const idle = Object.entries({ labels, runbookUrl }).filter(([, value]) => value !== undefined && !prometheusOperator);
  const isDoubled = scrapers !== undefined && config?.networkPolicy?.scrapers !== undefined;
  return [
    ...idle.map(([name]) => ({
      path: `monitoring.${name}`,
      message: `is for the Prometheus Operator's objects; set monitoring.prometheusOperator: true, or leave ${name} out`,
    })),
    ...(isDoubled ? [{ path: 'monitoring.scrapers', message: 'is also in config.networkPolicy; keep one' }] : []),
    ...keyViolations('monitoring.labels', labels, labelKeys),
    ...peersViolations(scrapers ?? [], 'monitoring.scrapers'),
  ];
}

/** Returns the platform's configuration with `monitoring.scrapers` copied to `networkPolicy.scrapers`. */
export function configWithScrapers({
  monitoring: { scrapers = [] } = {},
  config,
}: Monitored): PartialConfig | undefined {
  if (scrapers.length === 0) return config;
  return { ...config, networkPolicy: { ...config?.networkPolicy, scrapers: [...scrapers] } };
}

export interface MonitoringObjectsProps extends MonitoringProps {
  /** The operator's namespace. */
  readonly namespace: string;
  readonly watched: WatchedNamespaces;
  readonly crds: 'install' | 'shared';
}

export class MonitoringObjects extends Construct {
  constructor(scope: Construct, id: string, props: MonitoringObjectsProps) {
    super(scope, id);
    const { namespace, watched, labels, runbookUrl, dashboards = props.crds === 'install' } = props;
    const common = { namespace, component: 'monitoring' };
    for (const [name, dashboard] of Object.entries(dashboards ? { fleet, agent, operator } : {})) {
      platformObject(this, `dashboard-${name}`, {
        ...common,
        apiVersion: 'v1',
        kind: 'ConfigMap',
        name: `rossoctl-dashboard-${name}`,
        labels: { grafana_dashboard: '1' },
        annotations: { grafana_folder: 'rossoctl' },
        // The key must be unique, because Grafana's sidecar writes the keys of all ConfigMaps as files into one folder.
        content: { data: { [`rossoctl-${name}.json`]: JSON.stringify(dashboard) } },
      });
    }
    if (props.prometheusOperator !== true) return;
    const { podMonitor, prometheusRule } = monitoringKinds;
    const objects = [
      [podMonitor, monitoringNames.operator, operatorMonitor(namespace)],
      [podMonitor, monitoringNames.sidecars, watched.late((names) => sidecarsMonitor(namespace, names))],
      [prometheusRule, monitoringNames.rules, { groups: ruleGroups(namespace, runbookUrl) }],
    ] as const;
    for (const [{ apiVersion, kind }, name, spec] of objects) {
      platformObject(this, name, { ...common, apiVersion, kind, name, labels: { ...labels }, content: { spec } });
    }
  }
}
