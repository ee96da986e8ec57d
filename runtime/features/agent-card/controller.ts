/**
 * Wires up the AgentCard controller, which fetches each agent's card, verifies its signature, writes the status and
 * labels the pods of verified agents. A second, small controller removes that label from pods that have no AgentCard.
 */

import type { AgentCard, AgentCardStatus, BindingScope } from '../../api/agent-card.ts';
import { agentCardReasons } from '../../api/conditions.ts';
import { fieldManagers, finalizer, install } from '../../api/names.ts';
import type { ConfigWatches, LayerReader } from '../../config/read.ts';
import type { Controller, KubeObject, Live, Metrics, Source, Watch } from '../../engine/types.ts';
import type { Poller } from '../../polling/types.ts';
import { agentCards, everyCard } from '../../workload/cards/agent-cards.ts';
import type { CardVerdicts } from '../../workload/cards/verdicts.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { fileSources } from '../../workload/trigger.ts';
import { agentRuntimes } from '../../workload/watches.ts';
import { createCardStore } from './card-store.ts';
import { decide, release } from './decide.ts';
import { createFetchTracker } from './fetching/fetch-status.ts';
import { ownConditionTypes } from './foreign-status.ts';
import { verifiedPods } from './labelled-pods.ts';
import { countCards, watchBundle, withMetrics } from './metrics.ts';
import { type ObserveOptions, observe } from './observe.ts';
import type { Observed, Policy } from './observed.ts';
import { decideLabel, type LabelOrigin, labelOriginOf, labelTriggers } from './orphaned-label.ts';
import { goneTrigger, triggers } from './triggers.ts';
import { cardVerdictOf } from './verdict.ts';
import { assess } from './verification/assess.ts';
import { createTrustDomains } from './verification/identity-binding.ts';
import { type BundleLocation, createBundleReader, trustBundleWatch } from './verification/trust-bundle-configmap.ts';

export interface VerificationOptions extends Policy {
  /** The trust domain of accepted signers. If empty, `spiffe.trustDomain` of the platform configuration is used. */
  readonly trustDomain: string;
  /** The binding scope for cards that set none. */
  readonly scope: BindingScope;
  readonly bundle: BundleLocation;
  /** The number of sync periods without a response from the agent after which its verdict is withdrawn. */
  readonly verdictSyncPeriods: number;
}

export interface AgentCardOptions {
  readonly poller: Poller;
  readonly layers: LayerReader;
  readonly watches: ConfigWatches;
  /** The mounted configuration files, by name. A change to any of them reconciles every card. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly metrics: Metrics;
  readonly verification: VerificationOptions;
  /**
   * The namespace that the advice names when a NetworkPolicy blocks the operator. Defaults to the default install
   * namespace.
   */
  readonly operatorNamespace?: string;
  /** Receives each verdict, for the network policy controller. */
  readonly verdicts?: CardVerdicts | undefined;
  /**
   * False if the network policy controller does not run. This controller then removes that controller's stale
   * condition.
   */
  readonly enforcesPolicies?: boolean;
  /** The wall clock. Defaults to the system clock. */
  readonly now?: () => Date;
  /** A monotonic clock in milliseconds. Defaults to `performance.now()`. */
  readonly monotonicMs?: () => number;
}

/** A reconcile spends nearly all of its time waiting for the API server. */
const concurrency = 8;

/** The controller keeps fetch and verification results in memory, so a process must create only one. */
export function createAgentCardController(options: AgentCardOptions): Controller<AgentCard, Observed, AgentCardStatus> {
  const { verification, metrics, poller, layers } = options;
  const { now = () => new Date(), monotonicMs = () => performance.now() } = options;
  const { bundle, isRequired, isAudit, profiles, scope, verdictSyncPeriods } = verification;
  const trustDomainOf = createTrustDomains(verification.trustDomain, layers);
  const trustBundle = isRequired ? trustBundleWatch(bundle) : undefined;
  const bundles = trustBundle && createBundleReader(bundle, trustBundle, now);
  const fetches = createFetchTracker({ poller, verdictSyncPeriods, now });
  const cards = createCardStore(withMetrics(assess, metrics, monotonicMs));
  const observing: ObserveOptions = {
    policy: { isRequired, isAudit, profiles },
    fetches,
    cards,
    operatorNamespace: options.operatorNamespace ?? install.namespace,
    installBindingOf: (reader, namespace) => ({ trustDomain: trustDomainOf(reader, namespace), scope }),
    bundleOf: bundles && ((reader) => bundles.read(reader)),
    quarantine: options.watches.quarantine,
    now,
  };
  const forget = (card: AgentCard): void => {
    cards.forget(card);
    fetches.forget(card.metadata.uid ?? '');
    options.verdicts?.forget(card);
  };
  if (bundles !== undefined) watchBundle(metrics, bundles);
  return {
    name: 'agentcard',
    fieldManager: fieldManagers.agentCard,
    primary: agentCards,
    conditionTypes: options.enforcesPolicies === false ? Object.keys(agentCardReasons) : ownConditionTypes,
    optional: [
      ...workloadRows.map((row) => row.watch),
      ...(trustBundle === undefined ? [] : ([trustBundle, observing.quarantine] as Watch[])),
    ],
    hints: [agentRuntimes as Watch],
    triggers: [...triggers({ config: options.watches, trustBundle }), goneTrigger(forget)],
    // A changed file may name a different trust domain.
    sources: [poller.source, cardCount(metrics), ...fileSources(options.files, everyCard)],
    concurrency,
    // Reconcile on status changes too, so that a status that another client overwrote is restored at once.
    wakeOn: 'any',
    finalizer,
    observe: (card, gathering) => observe(card, gathering, observing),
    decide: (observed, at) => {
      options.verdicts?.reach(observed.card, cardVerdictOf(observed, at));
      const plan = decide(observed, at);
      if (plan.status !== undefined) cards.of(observed.card).previous.set(observed.card, plan.status);
      return plan;
    },
    release: (observed) => {
      options.verdicts?.forget(observed.card);
      return release(observed);
    },
  };
}

/** Removes the verified label from pods that no AgentCard covers. */
export function createVerifiedLabelController(): Controller<KubeObject, LabelOrigin> {
  return {
    name: 'verifiedlabel',
    fieldManager: fieldManagers.agentCard,
    primary: verifiedPods,
    optional: workloadRows.map((row) => row.watch),
    triggers: labelTriggers(),
    wakeOn: 'any',
    observe: (pod, { reader }) => Promise.resolve(labelOriginOf(pod, reader)),
    decide: decideLabel,
  };
}

/** Gives the gauge of cards access to the cache while the controller runs. This source never enqueues anything. */
function cardCount(metrics: Metrics): Source {
  return {
    name: 'card-count',
    start: (_, reader) => {
      let isRunning = true;
      countCards(metrics, () => (isRunning ? reader.list(agentCards) : []));
      return () => {
        isRunning = false;
      };
    },
  };
}
