/**
 * Creates all of the operator's controllers from its settings. A new controller is added to the list in
 * `createControllers`.
 */

import { agentCardDefaults } from '../api/agent-card.ts';
import { managesSpireOperands } from '../api/spire-operands.ts';
import type { ConfigWatches, PlatformReader } from '../config/read.ts';
import type { Controller, Live, Log, Watch } from '../engine/types.ts';
import type { VerificationOptions } from '../features/agent-card/controller.ts';
import { createAgentCardController, createVerifiedLabelController } from '../features/agent-card/controller.ts';
import { createFetcher } from '../features/agent-card/fetching/fetch.ts';
import { countFetches } from '../features/agent-card/metrics.ts';
import { createAgentCardSyncControllers } from '../features/agent-card-sync/controller.ts';
import { createAgentRuntimeController } from '../features/agent-runtime/controller.ts';
import { createGatedPodsController } from '../features/agent-runtime/gated-pods/controller.ts';
import { createStrayControllers } from '../features/agent-runtime/orphaned-enrolment.ts';
import { createQuarantineRecordsController } from '../features/agent-runtime/quarantine/controller.ts';
import { createSidecarFetcher } from '../features/agent-runtime/sidecar-health/fetch.ts';
import { createSidecars, type Sidecars } from '../features/agent-runtime/sidecar-health/poller.ts';
import { createClientRegistrationController } from '../features/client-registration/controller.ts';
import { createIstioMeshController } from '../features/istio-mesh/controller.ts';
import { closingOnDelete } from '../features/network-policy/card-deletion/controller.ts';
import { createNetworkPolicyController } from '../features/network-policy/controller.ts';
import { createSpireOperandController } from '../features/spire-operand/controller.ts';
import { createPoller } from '../polling/poller.ts';
import type { Clock } from '../process/clock.ts';
import type { Metrics } from '../process/metrics.ts';
import { type CardVerdicts, createCardVerdicts } from '../workload/cards/verdicts.ts';
import type { LedgerReader } from '../workload/sidecars/ledger-types.ts';
import { createCarriedResourcesController } from './carried/controller.ts';
import { createLastGoodController } from './last-good.ts';
import type { Settings } from './settings.ts';

/** The dependencies that the controllers share. */
export interface Shared {
  readonly settings: Settings;
  readonly layers: PlatformReader;
  readonly watches: ConfigWatches;
  /** The mounted files, by name. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly metrics: Metrics;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns why the API server cannot call the webhooks, if that is known. */
  readonly webhookProblem?: () => string | undefined;
  /** The state of the sidecars that are connected to this process. If it is absent, no sidecar counts as connected. */
  readonly ledger?: LedgerReader;
  /** The watch of the injection webhook's configuration. Its `caBundle` is passed on to sidecars. */
  readonly injector?: Watch;
  /** Tests can supply their own store of verdicts and their own card fetcher. */
  readonly verdicts?: CardVerdicts | undefined;
  readonly fetchCard?: ReturnType<typeof createFetcher>;
}

/**
 * Returns a function that creates new controllers each time this replica becomes the leader. Gauges read the memory of
 * the controllers that registered them, so the previous controllers' gauges are removed first.
 */
export function controllerFactory(shared: Shared): () => readonly Controller[] {
  const gauges = new Set<string>();
  const makeGauge = shared.metrics.gauge.bind(shared.metrics);
  const metrics: Metrics = {
    ...shared.metrics,
    gauge: (spec) => {
      gauges.add(spec.name);
      return makeGauge(spec);
    },
  };
  return () => {
    for (const name of gauges) metrics.forget(name);
    return createControllers({ ...shared, metrics });
  };
}

export function createControllers(shared: Shared): readonly Controller[] {
  const { settings, log } = shared;
  const { enforceNetworkPolicies, requireSignature } = settings;
  if (enforceNetworkPolicies && !requireSignature) {
    log.warn(
      'network policies are enforced but signatures are not verified, so every agent is closed off: set --require-a2a-signature as well',
    );
  }
  const verdicts =
    shared.verdicts ??
    createCardVerdicts(({ metadata: { namespace, name } }, { isVerified, reason, expires }) =>
      log.debug('verdict', { key: { namespace, name }, isVerified, reason, expires }),
    );
  const sidecars = sidecarsOf(shared);
  const enrolling = {
    ...shared,
    needsEnabledNamespace: settings.requireNamespaceLabel,
    operatorNamespace: settings.namespace,
  };
  return [
    createAgentRuntimeController({
      ...enrolling,
      enrolsIstioAmbient: settings.enrolIstioAmbient,
      sidecars,
    }) as Controller,
    createGatedPodsController(enrolling) as Controller,
    clientRegistration(shared, sidecars) as Controller,
    createLastGoodController({ ...shared, operatorNamespace: settings.namespace }),
    createCarriedResourcesController(settings.namespace, shared.clock) as Controller,
    ...createStrayControllers(shared.watches.quarantine),
    createQuarantineRecordsController(shared.watches.quarantine, shared.watches.ownNamespace),
    agentCardController(shared, verdicts),
    createVerifiedLabelController() as Controller,
    ...createAgentCardSyncControllers(),
    ...(settings.enrolIstioAmbient ? [istioMesh(shared) as Controller] : []),
    ...(enforceNetworkPolicies ? [networkPolicies(shared, verdicts) as Controller] : []),
    ...spireOperands(shared),
  ];
}

/** Polls the health of sidecars. Concurrency can be low, because no reconcile waits for the responses. */
function sidecarsOf({ clock, ledger }: Shared): Sidecars {
  const timeoutMs = 2_000;
  const asking = { ask: createSidecarFetcher({ timeoutMs }), time: clock, timeoutMs, quickMs: 500, limit: 8 };
  return createSidecars(createPoller(asking), () => clock.now(), ledger);
}

function clientRegistration({ settings, ...shared }: Shared, sidecars: Sidecars) {
  return createClientRegistrationController({
    ...shared,
    operatorNamespace: settings.namespace,
    needsEnabledNamespace: settings.requireNamespaceLabel,
    serviceAccount: settings.serviceAccount,
    instance: settings.instance,
    owner: settings.clientOwner,
    requestsAtOnce: settings.idpRequestsAtOnce,
    resyncMs: settings.idpResyncMinutes * 60_000,
    removalMs: settings.clientRemovalMinutes * 60_000,
    hasBundledKeycloak: settings.bundledKeycloak,
    readsNextSecret: (uid) => sidecars.readsNextSecret(uid),
  });
}

/**
 * If network policies are enforced, the card's finalizer also makes sure that deleting a card does not open its pods to
 * the network.
 */
function agentCardController(shared: Shared, verdicts: CardVerdicts): Controller {
  const { settings, layers } = shared;
  const cards = agentCards(shared, verdicts);
  const isEnforcing = settings.enforceNetworkPolicies && !settings.signatureAudit;
  return (
    isEnforcing ? closingOnDelete(cards, { layers, operatorNamespace: settings.namespace }) : cards
  ) as Controller;
}

function agentCards({ settings, clock, ...shared }: Shared, verdicts: CardVerdicts) {
  const { cardTimeoutSeconds, cardFetches } = settings;
  const timeoutMs = cardTimeoutSeconds * 1000;
  return createAgentCardController({
    ...shared,
    poller: createPoller({
      ask: shared.fetchCard ?? createFetcher({ timeoutMs }),
      time: clock,
      timeoutMs,
      limit: cardFetches,
      onAttempt: countFetches(shared.metrics),
    }),
    verification: {
      isRequired: settings.requireSignature,
      isAudit: settings.signatureAudit,
      profiles: settings.signatureProfiles,
      trustDomain: settings.trustDomain,
      scope: settings.bindingScope,
      bundle: {
        namespace: settings.trustBundleNamespace,
        name: settings.trustBundleConfigMap,
        key: settings.trustBundleKey,
      },
      verdictSyncPeriods: settings.verdictSyncPeriods,
    },
    operatorNamespace: settings.namespace,
    verdicts,
    enforcesPolicies: settings.enforceNetworkPolicies,
    now: () => clock.now(),
    monotonicMs: () => clock.monotonicMs(),
  });
}

function spireOperands({ settings, ...shared }: Shared): readonly Controller[] {
  const { spireOperands: mode, namespace: operatorNamespace, trustDomain, spireClusterName: clusterName } = settings;
  if (!managesSpireOperands(mode === '' ? undefined : mode, settings.namespaces.length > 0)) return [];
  const own = { operatorNamespace, trustDomain, clusterName, jwtIssuer: settings.spireJwtIssuer };
  return [createSpireOperandController({ ...shared, settings: own }) as Controller];
}

function istioMesh({ settings, metrics }: Shared) {
  return createIstioMeshController({ operatorNamespace: settings.namespace, watched: settings.namespaces, metrics });
}

function networkPolicies({ settings, ...shared }: Shared, verdicts: CardVerdicts) {
  return createNetworkPolicyController({
    ...shared,
    operatorNamespace: settings.namespace,
    isAudit: settings.signatureAudit,
    admitsAmbientProbes: settings.enrolIstioAmbient,
    verdicts,
  });
}

/** Verification options for a process that verifies no signatures, such as the uninstaller. */
export const noVerification: VerificationOptions = {
  isRequired: false,
  isAudit: false,
  profiles: 'all',
  trustDomain: '',
  scope: agentCardDefaults.scope,
  bundle: { namespace: '', name: '', key: '' },
  verdictSyncPeriods: 1,
};
