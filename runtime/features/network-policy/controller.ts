/**
 * Wires up the network policy controller, which keeps a NetworkPolicy for each AgentCard. The policy is permissive
 * ("open") while the card is verified, and restrictive ("closed") otherwise.
 */

import type { AgentCard, AgentCardStatus } from '../../api/agent-card.ts';
import { fieldManagers } from '../../api/names.ts';
import type { ConfigWatches, LayerReader } from '../../config/read.ts';
import type { Controller, Live, Log, Metrics, Plan } from '../../engine/types.ts';
import { agentCards, everyCard } from '../../workload/cards/agent-cards.ts';
import type { CardVerdicts } from '../../workload/cards/verdicts.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { fileSources } from '../../workload/trigger.ts';
import { namespaces } from '../../workload/watches.ts';
import { decide, release } from './decide.ts';
import { conditionType } from './desired-policy.ts';
import { policyGauge } from './metrics.ts';
import { observe } from './observe.ts';
import type { Observed } from './observed.ts';
import { triggers } from './triggers.ts';
import { createOwnPolicies } from './watch.ts';

export interface NetworkPolicyOptions {
  readonly layers: LayerReader;
  readonly watches: ConfigWatches;
  /** The mounted configuration files, by name. A change to any of them reconciles every AgentCard. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly metrics: Pick<Metrics, 'gauge'>;
  /** The namespace of the operator's pods, which every policy admits. */
  readonly operatorNamespace: string;
  /** In audit mode the controller deletes its policies and creates none. */
  readonly isAudit: boolean;
  /** See `PolicySettings`. */
  readonly admitsAmbientProbes?: boolean;
  /** The verdicts that the AgentCard controller in this process has reached. */
  readonly verdicts: CardVerdicts;
  /** If set, each change of the condition's reason is logged. */
  readonly log?: Pick<Log, 'debug'>;
}

/** A reconcile spends nearly all of its time waiting for the API server. */
const concurrency = 8;

/**
 * The controller needs no finalizer, because the card owns the policy and Kubernetes deletes both together. Only an
 * uninstall removes the policy earlier. The controller also reconciles on status changes, because another client may
 * have overwritten its condition.
 */
export function createNetworkPolicyController(
  options: NetworkPolicyOptions,
): Controller<AgentCard, Observed, AgentCardStatus> {
  const { watches, files, metrics, verdicts } = options;
  const ownPolicies = createOwnPolicies();
  const observing = { ...options, ownPolicies };
  return {
    name: 'networkpolicy',
    fieldManager: fieldManagers.networkPolicy,
    primary: agentCards,
    conditionTypes: [conditionType],
    reads: [namespaces],
    optional: workloadRows.map((row) => row.watch),
    triggers: [ownPolicies.trigger, ...triggers(watches)],
    sources: [verdicts.source, policyGauge(metrics), ...fileSources(files, everyCard)],
    concurrency,
    wakeOn: 'any',
    observe: (card, { reader }) => Promise.resolve(observe(card, reader, observing)),
    decide: (observed, now) => {
      const plan = decide(observed, now);
      logChange(options.log, observed.card, plan);
      return plan;
    },
    release,
  };
}

function logChange(log: NetworkPolicyOptions['log'], card: AgentCard, { status }: Plan<AgentCardStatus>): void {
  const [condition] = status?.conditions ?? [];
  const before = card.status?.conditions?.find(({ type }) => type === conditionType)?.reason;
  if (condition === undefined || condition.reason === before) return;
  const { namespace, name } = card.metadata;
  const { reason, message } = condition;
  log?.debug('network policy', { key: { namespace, name }, reason, before, message });
}
