/**
 * Defines the panels and queries of the three Grafana dashboards. They use no recording rules, so they work without the
 * alerts.
 */

import type { Dashboard } from './grafana.ts';

const of = (name: string, ...matchers: readonly string[]) => `${name}{${['install="$install"', ...matchers].join()}}`;
const rate = (name: string, ...matchers: readonly string[]) => `rate(${of(name, ...matchers)}[$__rate_interval])`;
const quantile = (part: number, buckets: string, by = 'le') =>
  `histogram_quantile(${part}, sum by (${by}) (${buckets}))`;

const decisions = 'rossoctl_sidecar_decisions_total';
const responses = 'rossoctl_sidecar_responses_total';
const [inbound, outbound] = ['direction="inbound"', 'direction="outbound"'];
const refused = 'decision="refuse"';
const notBypassed = 'reason!="bypass"';
const withoutOpenPaths = 'Probes and open paths are not counted.';
const variables = { install: 'rossoctl_build_info' };

function topAgents(pods: string): Readonly<Record<string, string>> {
  const agents = `topk by (namespace, pod) (1, max by (namespace, pod, agent) (${of('rossoctl_sidecar_info')}))`;
  const query = `topk(10, sum by (namespace, agent) (${pods} * on (namespace, pod) group_left (agent) ${agents}))`;
  return { '{{namespace}}/{{agent}}': query };
}

const fleet: Dashboard = {
  name: 'fleet',
  title: 'Fleet',
  variables,
  stats: [
    { title: 'Agents and tools', query: `sum(${of('rossoctl_agentruntimes')})` },
    {
      title: 'Enrolled',
      description: 'Of the workloads that are enrolled or have a protocol label.',
      unit: 'percentunit',
      query: `sum(${of('rossoctl_agent_workloads', 'enrolled="true"')}) / sum(${of('rossoctl_agent_workloads')})`,
    },
    {
      title: 'Calls',
      description: withoutOpenPaths,
      unit: 'reqps',
      query: `sum(${rate(decisions, inbound, notBypassed)})`,
    },
    {
      title: 'Refused',
      description: withoutOpenPaths,
      unit: 'percentunit',
      query: `sum(${rate(decisions, inbound, refused)}) / sum(${rate(decisions, inbound, notBypassed)})`,
      badFrom: 0.2,
    },
    {
      title: 'Pods that changes do not reach',
      description: 'rossoctl proxy-status -A names them.',
      query: `sum(${of('rossoctl_sidecars', 'state=~"held-back|refused|waiting|disconnected"')})`,
      badFrom: 1,
    },
    {
      title: 'Alerts that fire',
      description: 'Always 0 if the rules are not loaded.',
      query: `count(${of('ALERTS', 'alertname=~"Rossoctl.+"', 'alertstate="firing"')}) or vector(0)`,
      badFrom: 1,
    },
  ],
  rows: {
    Calls: [
      { title: 'Most called', unit: 'reqps', queries: topAgents(rate(decisions, inbound, notBypassed)) },
      { title: 'Most answers with 5xx', unit: 'reqps', queries: topAgents(rate(responses, inbound, 'class="5xx"')) },
      {
        title: 'Refusals by reason',
        unit: 'reqps',
        queries: { '{{direction}} {{reason}}': `sum by (direction, reason) (${rate(decisions, refused)}) > 0` },
      },
    ],
    Enrolment: [
      {
        title: 'AgentRuntimes',
        queries: {
          '{{phase}}': `sum by (phase) (${of('rossoctl_agentruntimes')})`,
          'with settings of their own': `sum(${of('rossoctl_agentruntimes', 'overrides="some"')})`,
        },
      },
      { title: 'Pods by state', queries: { '{{state}}': `sum by (state) (${of('rossoctl_sidecars')}) > 0` } },
      {
        title: 'From a new AgentRuntime to a ready pod',
        description: 'Over the last hour.',
        unit: 's',
        queries: { median: quantile(0.5, `rate(${of('rossoctl_enrolment_seconds_bucket')}[1h])`) },
      },
    ],
    Telemetry: [
      {
        title: 'Spans',
        unit: 'ops',
        queries: { '{{result}}': `sum by (result) (${rate('rossoctl_sidecar_spans_total')})` },
      },
      {
        title: 'Audit lines',
        unit: 'ops',
        queries: { '{{result}}': `sum by (result) (${rate('rossoctl_sidecar_audit_lines_total')})` },
      },
    ],
  },
};

const here = 'namespace="$namespace"';
const agentPods = of('rossoctl_sidecar_info', here, 'agent="$agent"');
const agentRate = (name: string, ...matchers: readonly string[]) =>
  `${rate(name, here, ...matchers)} and on (pod) ${agentPods}`;
const byClass = (direction: string) => ({ '{{class}}': `sum by (class) (${agentRate(responses, direction)})` });
const durations = (direction: string) => agentRate('rossoctl_sidecar_response_seconds_bucket', direction);
const percentiles = (buckets: string) => ({ median: quantile(0.5, buckets), p99: quantile(0.99, buckets) });
/** Returns the query for the agent's top callers or top targets, depending on `other`. */
function neighbours(other: 'caller' | 'target', direction: string): Readonly<Record<string, string>> {
  const calls = rate(
    'rossoctl_agent_calls_total',
    direction,
    `${other === 'caller' ? 'target' : 'caller'}="$namespace/$agent"`,
  );
  return { [`{{${other}}} ({{decision}})`]: `topk(20, sum by (${other}, decision) (${calls}))` };
}

const agent: Dashboard = {
  name: 'agent',
  title: 'Agent',
  variables: { ...variables, namespace: of('rossoctl_sidecar_info'), agent: of('rossoctl_sidecar_info', here) },
  stats: [
    { title: 'Pods', query: `count(${agentPods})` },
    { title: 'Requests', unit: 'reqps', query: `sum(${agentRate(responses, inbound)})` },
    {
      title: 'Answered with 5xx',
      unit: 'percentunit',
      query: `sum(${agentRate(responses, inbound, 'class="5xx"')}) / sum(${agentRate(responses, inbound)})`,
      badFrom: 0.05,
    },
    { title: 'Latency, p95', unit: 's', query: quantile(0.95, durations(inbound)) },
  ],
  rows: {
    'Calls to the agent': [
      { title: 'Responses', unit: 'reqps', queries: byClass(inbound) },
      {
        title: 'Latency',
        description: 'A stream counts when it ends.',
        unit: 's',
        queries: percentiles(durations(inbound)),
      },
      {
        title: 'Refusals by reason',
        unit: 'reqps',
        queries: { '{{reason}}': `sum by (reason) (${agentRate(decisions, inbound, refused)}) > 0` },
      },
    ],
    'Calls of the agent': [
      { title: 'Responses', description: 'Calls by HTTPS are not seen.', unit: 'reqps', queries: byClass(outbound) },
      { title: 'Latency', unit: 's', queries: percentiles(durations(outbound)) },
      {
        title: 'Decisions',
        unit: 'reqps',
        queries: { '{{decision}} {{reason}}': `sum by (decision, reason) (${agentRate(decisions, outbound)}) > 0` },
      },
    ],
    Neighbours: [
      { title: 'Inbound calls by caller', unit: 'reqps', queries: neighbours('caller', inbound) },
      { title: 'Outbound calls by target', unit: 'reqps', queries: neighbours('target', outbound) },
    ],
    Sidecar: [
      {
        title: 'Time to decide, p99',
        unit: 's',
        queries: {
          '{{direction}}': quantile(0.99, agentRate('rossoctl_sidecar_decision_seconds_bucket'), 'direction, le'),
        },
      },
      {
        title: 'Requests for tokens',
        unit: 'reqps',
        queries: { '{{result}}': `sum by (result) (${agentRate('rossoctl_sidecar_token_fetches_total')})` },
      },
      {
        title: 'How its calls join a trace',
        description: 'With none and links, the trace breaks at this agent.',
        unit: 'reqps',
        queries: { '{{by}}': `sum by (by) (${agentRate('rossoctl_sidecar_trace_joins_total')})` },
      },
    ],
  },
};

const operatorJob = 'job="rossoctl-operator"';

const operator: Dashboard = {
  name: 'operator',
  title: 'Operator',
  variables,
  stats: [
    { title: 'Replicas', query: `count(${of('rossoctl_build_info')})` },
    { title: 'Leaders', query: `sum(${of('leader_election_master_status')})` },
    { title: 'Connected sidecars', query: `sum(${of('rossoctl_streams')})` },
    { title: 'Certificate ends in', unit: 's', query: `min(${of('rossoctl_webhook_certificate_expiry_seconds')})` },
  ],
  rows: {
    Admission: [
      {
        title: 'Latency, p99',
        unit: 's',
        queries: {
          '{{webhook}}': quantile(0.99, rate('controller_runtime_webhook_latency_seconds_bucket'), 'webhook, le'),
        },
      },
      {
        title: 'Requests by status',
        description: 'A denial has status 200; 500 means that the webhook could not decide.',
        unit: 'reqps',
        queries: { '{{code}}': `sum by (code) (${rate('controller_runtime_webhook_requests_total')})` },
      },
      {
        title: 'Decisions',
        unit: 'reqps',
        queries: {
          '{{decision}} {{reason}}': `sum by (decision, reason) (${rate('rossoctl_admission_decisions_total')})`,
        },
      },
    ],
    Changes: [
      {
        title: 'Time until in force in a pod, p95',
        unit: 's',
        queries: { '{{topic}}': quantile(0.95, rate('rossoctl_propagation_seconds_bucket'), 'topic, le') },
      },
      {
        title: 'Restarts of workloads',
        queries: {
          'in progress': `sum(${of('rossoctl_rollout_in_progress')})`,
          waiting: `sum(${of('rossoctl_rollout_waiting')})`,
        },
      },
    ],
    Controllers: [
      { title: 'Queue depth', queries: { '{{name}}': `sum by (name) (${of('workqueue_depth')})` } },
      {
        title: 'Reconciles',
        unit: 'ops',
        queries: { '{{result}}': `sum by (result) (${rate('controller_runtime_reconcile_total')})` },
      },
      {
        title: 'Requests to the API server',
        unit: 'reqps',
        queries: { '{{code}}': `sum by (code) (${rate('rest_client_requests_total')})` },
      },
    ],
    Resources: [
      { title: 'CPU cores', queries: { '{{pod}}': rate('process_cpu_seconds_total', operatorJob) } },
      { title: 'Memory', unit: 'bytes', queries: { '{{pod}}': of('process_resident_memory_bytes', operatorJob) } },
    ],
  },
};

export const dashboards: readonly Dashboard[] = [fleet, agent, operator];
