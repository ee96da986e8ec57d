/**
 * The Prometheus alerts for the operator and the sidecars. `rules.ts` replaces `$install` with the operator's
 * namespace. Every alert has an entry in docs/runbook.md.
 */

import { monitoringNames, sidecarFailures } from '../../runtime/api/monitoring.ts';

export interface Alert {
  /** Without the prefix `Rossoctl`. */
  readonly name: string;
  readonly expr: string;
  readonly for: string;
  readonly severity: 'critical' | 'warning' | 'info';
  /** A Prometheus template. */
  readonly summary: string;
  /** The first step for the person who receives the alert. */
  readonly action: string;
  /**
   * Marks an operator alert whose `expr` returns an agent's `namespace` label. Other operator alerts get the operator's
   * namespace.
   */
  readonly hasAgentNamespace?: true;
}

const own = 'install="$install"';

export const operatorAlerts: readonly Alert[] = [
  {
    name: 'OperatorDown',
    expr: `absent(rossoctl_build_info{${own}})`,
    for: '5m',
    severity: 'critical',
    summary: 'No replica of the operator responds to Prometheus. Agent pods cannot start while the operator is down.',
    action: 'Run kubectl -n $install describe pods.',
  },
  {
    name: 'NoLeader',
    expr: `sum(leader_election_master_status{${own}}) < 1`,
    for: '5m',
    severity: 'critical',
    summary: 'No replica of the operator holds the Lease, so no change and no quarantine takes effect.',
    action: 'Run kubectl -n $install describe lease rossoctl-operator.',
  },
  {
    name: 'WebhookUnusable',
    expr: `max by (name) (rossoctl_webhook_configuration_fault{${own}}) > 0 or min(rossoctl_webhook_reachable{${own}}) < 1`,
    for: '2m',
    severity: 'critical',
    summary:
      '{{ with $labels.name }}The webhook configuration {{ . }} is missing or wrong{{ else }}The API server cannot reach the webhooks{{ end }}.',
    action: 'Run rossoctl doctor.',
  },
  {
    name: 'WebhookFails',
    expr: `sum by (webhook) (rate(controller_runtime_webhook_requests_total{${own},code=~"5.."}[3m])) > 0`,
    for: '5m',
    severity: 'critical',
    summary: 'The webhook {{ $labels.webhook }} is returning errors.',
    action: 'Search the operator\'s log for "admission review failed".',
  },
  {
    name: 'CertificateNotRenewed',
    // The operator renews the certificate 30 days before it expires.
    expr: `min(rossoctl_webhook_certificate_expiry_seconds{${own}}) < 20 * 86400`,
    for: '1h',
    severity: 'warning',
    summary: "The webhooks' certificate expires in {{ $value | humanizeDuration }}.",
    action: 'Run rossoctl doctor.',
  },
  {
    name: 'ConfigurationRefused',
    expr: `sum(rossoctl_sidecars{${own},state="held-back"}) > 0 or min by (file) (rossoctl_config_last_reload_success{${own}}) < 1`,
    for: '5m',
    severity: 'warning',
    summary:
      '{{ with $labels.file }}The file {{ . }} is invalid{{ else }}The configuration of {{ $value }} pods is held back{{ end }}; the last valid configuration stays in effect.',
    action: 'Run rossoctl status -A.',
  },
  {
    name: 'InstallationFault',
    expr: `max by (kind, name) (rossoctl_installation_fault{${own}}) > 0`,
    for: '5m',
    severity: 'warning',
    summary: '{{ $labels.kind }} {{ $labels.name }} is missing, outdated or left over from another install.',
    action: 'Run rossoctl doctor.',
  },
  {
    name: 'AgentRuntimesInError',
    expr: `sum(rossoctl_agentruntimes{${own},phase="Error"}) > 0`,
    for: '15m',
    severity: 'warning',
    summary: '{{ $value }} AgentRuntimes are in phase Error.',
    action: 'Run rossoctl status -A.',
  },
  {
    name: 'PodsWithoutSidecar',
    expr: `max by (namespace, agentruntime) (rossoctl_pods_without_sidecars{${own}}) > 0`,
    for: '15m',
    severity: 'warning',
    summary: '{{ $value }} pods of {{ $labels.namespace }}/{{ $labels.agentruntime }} accept calls without a token.',
    action: 'Run rossoctl status -n {{ $labels.namespace }}, which says whether the pods can be replaced now.',
    hasAgentNamespace: true,
  },
  {
    name: 'RolloutStuck',
    // By default a rollout loses its slot after ten minutes, so a healthy queue changes within fifteen.
    expr: `sum(rossoctl_rollout_waiting{${own}} > 0 and changes(rossoctl_rollout_waiting{${own}}[15m]) == 0)`,
    for: '15m',
    severity: 'warning',
    summary: '{{ $value }} workloads wait for a restart, and the queue is not moving.',
    action: 'Check rollout.paused in the platform configuration.',
  },
  {
    name: 'ChangeNotInForce',
    expr: `sum by (state) (rossoctl_sidecars{${own},state=~"refused|waiting|disconnected"}) > 0`,
    for: '5m',
    severity: 'critical',
    summary: 'Changes do not take effect in {{ $value }} pods: {{ $labels.state }}.',
    action: 'Run rossoctl proxy-status -A.',
  },
  {
    name: 'ClientsNotRegistered',
    expr: `sum by (realm) (rossoctl_oauth_clients{${own},state="failed"}) > 0 or sum by (realm) (rossoctl_oauth_clients{${own},state="pending"} and on (realm) rossoctl_idp_paused{${own}} > 0) > 0`,
    for: '15m',
    severity: 'warning',
    summary: 'The operator cannot register OAuth clients in {{ $labels.realm }}.',
    action: 'Read the condition ClientRegistered of the AgentRuntimes.',
  },
];

const sidecarsUp = `up{${own},job="${monitoringNames.sidecars}"}`;

/**
 * A recording rule that maps each pod to its agent, with the value 1. Older sidecars do not report an agent, so the
 * pod's name is used instead.
 */
export const podAgent = {
  record: 'pod:rossoctl_agent:info',
  // `topk` keeps one series per pod. A pod that reported two agents would otherwise break every join, for all teams.
  expr: `topk by (namespace, pod) (1, max by (install, namespace, pod, agent) (rossoctl_sidecar_info{${own}} or on (namespace, pod) label_replace(${sidecarsUp}, "agent", "$1", "pod", "(.*)")))`,
} as const;

/** Aggregates a per-pod expression by agent, so that an agent raises one alert however many pods it has. */
function byAgent(aggregation: 'sum' | 'min' | 'max' | 'count', pods: string, ...more: readonly string[]): string {
  const labels = ['namespace', 'agent', ...more].join(', ');
  return `${aggregation} by (${labels}) (${pods} * on (namespace, pod) group_left (agent) ${podAgent.record}{${own}})`;
}

const agent = '{{ $labels.namespace }}/{{ $labels.agent }}';
const readLog = "Read the log of the container envoy-proxy in the agent's pods.";
const failures = [...new Set(Object.values(sidecarFailures).flat())].join('|');
const rate = (name: string, matchers: string, range = '5m') => `rate(${name}{${own},${matchers}}[${range}])`;
const responses = (classes: string) =>
  byAgent('sum', rate('rossoctl_sidecar_responses_total', `direction="inbound",class=~"${classes}"`));
const calls = (matcher: string) =>
  byAgent('sum', rate('rossoctl_sidecar_decisions_total', `direction="inbound",${matcher}`));
const keysAge = `rossoctl_sidecar_jwks_age_seconds{${own}}`;

export const sidecarAlerts: readonly Alert[] = [
  {
    name: 'SidecarsNotScraped',
    expr: `count by (namespace) (${sidecarsUp} == 0)`,
    for: '15m',
    severity: 'warning',
    summary: 'Prometheus cannot reach {{ $value }} sidecars in {{ $labels.namespace }}, so their alerts cannot fire.',
    action: 'Where NetworkPolicies are enforced, set monitoring.scrapers.',
  },
  {
    name: 'IssuerKeysMissing',
    expr: byAgent('count', `(${keysAge} > 1800 or ${keysAge} == -1)`),
    for: '5m',
    severity: 'critical',
    summary: `{{ $value }} pods of ${agent} cannot fetch the issuer's keys.`,
    action: 'Check that the identity provider is up, and that the pods can reach it.',
  },
  {
    name: 'CallsFailHere',
    // The range is shorter than `for`, so that a one-minute failure does not fire the alert.
    expr: `${byAgent('sum', rate('rossoctl_sidecar_decisions_total', `decision="refuse",reason=~"${failures}"`, '3m'), 'direction', 'reason')} > 0`,
    for: '5m',
    severity: 'critical',
    summary: `The sidecar of ${agent} fails {{ $labels.direction }} calls: {{ $labels.reason }}.`,
    action: 'Run rossoctl status -n {{ $labels.namespace }}.',
  },
  {
    name: 'TokenExchangeFails',
    expr: `${byAgent('sum', rate('rossoctl_sidecar_token_fetches_total', 'result=~"unavailable|misconfigured"', '3m'), 'result')} > 0`,
    for: '5m',
    severity: 'warning',
    summary: `${agent} cannot get tokens for its calls: {{ $labels.result }}.`,
    action: readLog,
  },
  {
    name: 'IdentityEnds',
    expr: `${byAgent('min', `(rossoctl_sidecar_svid_expiry_seconds{${own}} != 0)`)} < 600`,
    for: '1m',
    severity: 'critical',
    summary: `The SPIFFE identity of ${agent} expires within ten minutes, or has expired.`,
    action: "Check the SPIRE server, and the SPIRE agent on the pod's node.",
  },
  {
    name: 'SpireAgentAway',
    expr: byAgent('count', `(rossoctl_sidecar_workload_api_connected{${own}} == 0)`),
    for: '10m',
    severity: 'warning',
    summary: `{{ $value }} pods of ${agent} cannot reach their SPIRE agent.`,
    action: "Check the SPIRE agent and the CSI driver on the pod's node.",
  },
  {
    name: 'EnvoyRefuses',
    expr: `${byAgent('sum', `increase(rossoctl_sidecar_discovery_responses_total{${own},result="refused"}[15m])`, 'type')} > 0`,
    for: '0m',
    severity: 'warning',
    summary: `Envoy has rejected a {{ $labels.type }} in a pod of ${agent}.`,
    action: readLog,
  },
  {
    name: 'DecisionsSlow',
    expr: `histogram_quantile(0.99, ${byAgent('sum', `rate(rossoctl_sidecar_decision_seconds_bucket{${own}}[5m])`, 'direction', 'le')}) > 1`,
    for: '10m',
    severity: 'warning',
    summary: `The sidecar of ${agent} delays 1% of {{ $labels.direction }} calls for over a second.`,
    action: "Check the identity provider's latency, and whether the container envoy-proxy is throttled.",
  },
  {
    name: 'AgentFails',
    expr: `${responses('5xx')} / ${responses('.xx')} > 0.05`,
    for: '10m',
    severity: 'warning',
    summary: `${agent} answers {{ $value | humanizePercentage }} of its calls with 5xx.`,
    action: "Read the log of the agent's own container.",
  },
  {
    name: 'RefusalsRise',
    expr: `(${calls('decision="refuse"')} > 1) / ${calls('reason!="bypass"')} > 0.2`,
    for: '10m',
    severity: 'info',
    summary: `${agent} refuses {{ $value | humanizePercentage }} of its calls.`,
    action: 'See the refusals by reason on the dashboard of the agent.',
  },
  {
    name: 'SpansLost',
    // The range is long because a sidecar retries only every five minutes after failed exports.
    expr: `${byAgent('sum', rate('rossoctl_sidecar_spans_total', 'result=~"dropped|failed"', '10m'), 'result')} > 0`,
    for: '15m',
    severity: 'info',
    summary: `Spans of ${agent} do not reach the collector: {{ $labels.result }}.`,
    action: 'Check the collector at trace.endpoint, and trace.maxSpansPerSecond.',
  },
];
