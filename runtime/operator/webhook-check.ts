/** Checks that the API server can call the webhooks, and reports a failure in the log, a metric, `readyz?verbose` and a ConfigMap. */

import { kinds } from '../api/kinds.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps, fieldManagers, labels, managedBy, webhookConfigurationsOf, webhooks } from '../api/names.ts';
import { readable } from '../api/readable.ts';
import { type WebhookFailure, webhookFailureOf } from '../api/webhook-failure.ts';
import type { Clock, Controller, DryRun, KubeObject, Log, Metrics, Plan, Reader, Watch } from '../engine/types.ts';
import type { Health } from '../process/health.ts';
import type { Settings } from './settings.ts';

type CheckSettings = Pick<Settings, 'namespace' | 'namespaces' | 'instance' | 'webhookPort'>;

export interface WebhookCheckOptions {
  readonly settings: CheckSettings;
  readonly reader: Reader;
  readonly health: Pick<Health, 'degraded'>;
  readonly metrics: Pick<Metrics, 'gauge'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly log: Log;
}

export interface WebhookCheck {
  readonly controller: Controller;
  /** Returns why the API server cannot call the webhooks, if the last check failed. */
  readonly problem: () => string | undefined;
}

/** `unknown` means that the request failed before it reached the webhook, for example because the CRD is missing. */
type WebhookCheckResult = 'answered' | 'unknown' | WebhookFailure;

interface State {
  /** Undefined until a check has had a clear result. */
  readonly isReachable?: boolean;
  readonly failingSinceMs?: number;
  readonly remedy?: string;
  /** The message for users. It is set only while `isReachable` is false. */
  readonly problem?: string;
}

interface Observed extends State {
  readonly registration: KubeObject;
  /**
   * The ConfigMap that reports a failure. This is undefined if the roles of an older release do not allow reading it.
   */
  readonly report: { readonly value: ConfigMap | undefined } | undefined;
}

/** The check is repeated, because no watch reports a change to a firewall. */
const periodMs = { reachable: 60_000, failing: 5_000 };
/**
 * How long a transient failure is tolerated. A new replica needs this time to become ready and appear behind the
 * Service.
 */
const graceMs = 30_000;

/**
 * The check runs on the leader while the webhooks are registered. It never affects readiness. The Service routes only
 * to ready pods, so a replica that waited to be called before becoming ready would wait for ever.
 */
export function createWebhookCheck(options: WebhookCheckOptions): WebhookCheck {
  const { settings, reader, clock, log } = options;
  const { validator: name } = webhookConfigurationsOf(settings.instance);
  const primary: Watch = { id: 'own-validator', kind: kinds.validatingWebhookConfiguration, name, metadataOnly: true };
  const key = { namespace: settings.namespace, name: configMaps.webhookFailure.name };
  const reports: Watch<ConfigMap> = { id: 'webhook-failure-configmap', kind: kinds.configMap, ...key };
  let state: State = {};
  const current = () => (state.isReachable === undefined || reader.get(primary, { name }) === undefined ? {} : state);
  expose(current, options);
  const controller: Controller<KubeObject, Observed> = {
    name: 'webhook-check',
    fieldManager: fieldManagers.configuration,
    primary,
    reads: [reports as Watch],
    optional: [reports as Watch],
    triggers: [],
    // Only the leader runs the check, so the result is cleared when this replica stops being the leader.
    sources: [{ name: 'end of the term', start: () => () => void (state = {}) }],
    wakeOn: 'spec',
    observe: async (registration, { dryRun }) => {
      const outcome = await tryWebhook(dryRun, settings);
      const before = state;
      state = nextState(before, outcome, clock.monotonicMs());
      if (state.problem !== before.problem && state.problem !== undefined) {
        log.error('the API server cannot call the webhooks', { fault: state.problem });
      } else if (state.problem !== before.problem) log.info('the API server can call the webhooks again');
      const report = readable(() => reader.get(reports, key));
      return { ...state, registration, report: 'value' in report ? report : undefined };
    },
    decide: (observed) => ({
      ...reportPlan(observed, settings),
      afterMs: observed.failingSinceMs === undefined ? periodMs.reachable : periodMs.failing,
    }),
  };
  return { controller: controller as Controller, problem: () => current().problem };
}

function expose(current: () => State, { health, metrics }: WebhookCheckOptions): void {
  health.degraded('webhook-reachable', () => current().problem);
  metrics.gauge<'webhook'>({
    name: 'rossoctl_webhook_reachable',
    help: '1 if the API server can call the operator, 0 if it cannot. Only the leader exports this metric, and it checks once a minute.',
    labels: ['webhook'],
    collect: (gauge) => {
      const [{ isReachable }, series] = [current(), { webhook: webhooks.agentCard.name }];
      if (isReachable === undefined) gauge.remove(series);
      else gauge.set(series, Number(isReachable));
    },
  });
}

/**
 * Creates an AgentCard as a dry run, which needs no extra permission. One webhook stands for all, because they share a
 * Service and a port.
 */
async function tryWebhook(dryRun: DryRun, settings: CheckSettings): Promise<WebhookCheckResult> {
  const name = 'rossoctl-webhook-check';
  const { apiVersion, kind } = kinds.agentCard;
  const spec = { targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name } };
  // A namespace may be missing, terminating or blocked by a policy, so several are tried.
  const namespaces = settings.namespaces.length === 0 ? ['default', settings.namespace] : settings.namespaces;
  for (const namespace of namespaces.slice(0, 8)) {
    const card = { apiVersion, kind, metadata: { namespace, name }, spec };
    const { refusal, failure } = await dryRun(kinds.agentCard, card);
    if (failure !== undefined) return 'unknown';
    if (refusal === undefined || refusal.includes(`"${webhooks.agentCard.name}" denied`)) return 'answered';
    const ours = webhookFailureOf(refusal, settings.webhookPort);
    if (ours !== undefined) return ours;
  }
  return 'unknown';
}

/**
 * The error text can contain a different port number on each attempt. The first text is kept for as long as the remedy
 * stays the same.
 */
function nextState(before: State, outcome: WebhookCheckResult, nowMs: number): State {
  if (outcome === 'unknown') return before;
  if (outcome === 'answered') return { isReachable: true };
  const { cause, remedy, mayBeTransient } = outcome;
  const { failingSinceMs = nowMs } = before;
  if (remedy === before.remedy || (mayBeTransient && nowMs - failingSinceMs < graceMs))
    return { ...before, failingSinceMs };
  const problem = `The API server cannot call the operator, so AgentRuntimes and new pods of agents are refused (${cause}). ${remedy}.`;
  return { isReachable: false, failingSinceMs, remedy, problem };
}

/**
 * Writes the failure to a ConfigMap for `rossoctl status`. The command cannot ask the operator, because the API server
 * cannot reach its pods.
 */
function reportPlan(observed: Observed, { namespace, namespaces }: CheckSettings): Plan {
  const { registration, report, isReachable, problem } = observed;
  if (report === undefined || isReachable === undefined) return {};
  const { name, message, watched } = configMaps.webhookFailure;
  if (problem === undefined) return report.value ? { remove: [{ kind: kinds.configMap, namespace, name }] } : {};
  const { apiVersion, kind } = kinds.validatingWebhookConfiguration;
  const owner = { apiVersion, kind, name: registration.metadata.name ?? '', uid: registration.metadata.uid ?? '' };
  const metadata = { namespace, name, labels: { [labels.managedBy]: managedBy }, ownerReferences: [owner] };
  const data = { [message]: problem, [watched]: namespaces.join(',') };
  return { apply: [{ kind: kinds.configMap, body: { apiVersion: 'v1', kind: 'ConfigMap', metadata, data } }] };
}
