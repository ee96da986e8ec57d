/**
 * Reads everything that `decide` needs to know about one AgentCard, mostly from the cache and the poller. It also
 * starts and stops the polling of the agent.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { isSameTarget, type TargetRef } from '../../api/target-ref.ts';
import type { ObserveContext, Reader, Watch } from '../../engine/types.ts';
import { cardsOf, firstCard, targetOf } from '../../workload/cards/agent-cards.ts';
import { findTarget, lookUpTarget, type Target } from '../../workload/find.ts';
import { firstRuntime } from '../../workload/precedence.ts';
import { quarantineReasonOf } from '../../workload/quarantine.ts';
import { servicesOf, slicesOf } from '../../workload/services.ts';
import { agentRuntimes, targetIndex } from '../../workload/watches.ts';
import type { Workload } from '../../workload/workload.ts';
import type { CardStore } from './card-store.ts';
import { blockingAdvice } from './endpoint/blocking-policies.ts';
import { findCardEndpoint } from './endpoint/endpoint.ts';
import { type FetchStatus, type FetchTracker, neverFetched } from './fetching/fetch-status.ts';
import { type LabelledObject, type LabelledPods, labelledPodsOf, ownPodsOf } from './labelled-pods.ts';
import type { Facts, Observed, Policy } from './observed.ts';
import { labelObstacleOf, obstacleOf, protocolsOf } from './obstacles.ts';
import { previousCondition } from './previous-status.ts';
import { isStillValid, mayBeStillValid } from './verdict.ts';
import type { Assessment, VerificationRules } from './verification/assess.ts';
import { verifyStoredCard } from './verification/assessment-cache.ts';
import { bindingPolicyOf, expectedIdentity, type InstallBinding } from './verification/identity-binding.ts';
import type { TrustBundleState } from './verification/trust-bundle-configmap.ts';

export interface ObserveOptions {
  readonly policy: Policy;
  readonly fetches: FetchTracker;
  readonly cards: CardStore;
  /** The namespace in which the operator's pods run. */
  readonly operatorNamespace: string;
  readonly installBindingOf: (reader: Reader, namespace: string) => InstallBinding;
  /** Returns the trust bundle. Undefined if signature verification is off. */
  readonly bundleOf: ((reader: Reader) => TrustBundleState) | undefined;
  readonly quarantine: Watch<ConfigMap>;
  readonly now: () => Date;
}

export async function observe(card: AgentCard, context: ObserveContext, options: ObserveOptions): Promise<Observed> {
  const { reader } = context;
  const facts = factsOf(card, reader);
  const { namespace = '' } = card.metadata;
  const workload = 'found' in facts.target ? facts.target.found : undefined;
  const known = {
    ...facts,
    policy: options.policy,
    previousStatus: options.cards.of(card).previous.of(card, options.now()),
    obstacle: obstacleOf(facts),
    binding: bindingPolicyOf(card, workload, options.installBindingOf(reader, namespace)),
    bundle: options.bundleOf?.(reader),
  };
  const state: BeforeFetch = { ...known, previousSignature: previousSignatureOf(known, options) };
  const fetchStatus = fetchStatusOf(state, options);
  const isDuplicate = state.winner !== undefined && card.metadata.deletionTimestamp === undefined;
  return {
    ...state,
    fetchStatus,
    quarantine: quarantineReasonOf(reader, options.quarantine, {
      namespace,
      runtime: facts.runtime,
      workload: targetOf(card),
    }),
    blockingAdvice:
      fetchStatus.failure?.reason === 'Timeout' ? await blockingAdviceOf(state, context, options) : undefined,
    assessment: assessmentOf(state, fetchStatus, options),
    ...(workload === undefined || isDuplicate ? noPods : labelledPodsOf(reader, workload)),
    ofPreviousTarget: previousTargetLabels(card, reader),
  };
}

/** Lists the NetworkPolicies from the API server, because few cards need them. If that fails, the advice is omitted. */
async function blockingAdviceOf(
  state: BeforeFetch,
  { live }: ObserveContext,
  options: ObserveOptions,
): Promise<string | undefined> {
  const { target, endpointResult } = state;
  if (!('found' in target)) return undefined;
  if (endpointResult === undefined || !('found' in endpointResult)) return undefined;
  const { namespace, templateLabels: labels } = target.found;
  const [{ port }] = endpointResult.found;
  const policies = await live.list(kinds.networkPolicy, { namespace }).catch(() => undefined);
  return (
    policies && blockingAdvice(policies, { namespace, labels, port, operatorNamespace: options.operatorNamespace })
  );
}

const noPods: LabelledPods = { labelTargets: [], strays: [] };

/** The part of `Observed` that does not depend on the agent's response. */
type BeforeFetch = Facts &
  Pick<Observed, 'policy' | 'previousStatus' | 'previousSignature' | 'obstacle' | 'binding' | 'bundle'>;

function factsOf(card: AgentCard, reader: Reader): Facts {
  const { namespace = '', deletionTimestamp } = card.metadata;
  const ref = targetOf(card);
  // The label cannot be removed from an unreadable workload. During a deletion, `findTarget` therefore throws, so that
  // the deletion waits and the reason is logged.
  const find = deletionTimestamp === undefined ? lookUpTarget : findTarget;
  const target: Target =
    ref === undefined ? { unsupported: 'spec.targetRef is missing' } : find(reader, namespace, ref);
  const first = ref === undefined ? undefined : firstCard(cardsOf(reader, namespace, ref));
  const workload = 'found' in target ? target.found : undefined;
  const other = first?.metadata.uid === card.metadata.uid ? undefined : first;
  return {
    card,
    target,
    winner: other,
    runtime: ref === undefined ? undefined : runtimeOf(reader, namespace, ref),
    protocols: workload === undefined ? [] : protocolsOf(workload),
    ...(workload === undefined || other !== undefined ? noEndpoints : endpointsOf(reader, workload)),
  };
}

/** Returns the workload's AgentRuntime, or undefined if there is none or it cannot be read. */
function runtimeOf(reader: Reader, namespace: string, ref: TargetRef): AgentRuntime | undefined {
  try {
    return firstRuntime(reader.list(agentRuntimes, { namespace, index: { name: 'target', value: targetIndex(ref) } }));
  } catch {
    return undefined;
  }
}

const noEndpoints = { endpointResult: undefined };

function endpointsOf(reader: Reader, workload: Workload): Pick<Facts, 'endpointResult' | 'services'> {
  if (labelObstacleOf(workload) !== undefined) return noEndpoints;
  const pods = ownPodsOf(reader, workload);
  const services = servicesOf(reader, workload, pods);
  const endpointResult = findCardEndpoint({ workload, services, slicesOf: (each) => slicesOf(reader, each), pods });
  return { endpointResult, services };
}

/** Starts or continues polling. A final obstacle discards the fetch state, but an unreachable agent keeps it. */
function fetchStatusOf(state: BeforeFetch, { fetches, now }: ObserveOptions): FetchStatus {
  const { card, obstacle, target, endpointResult } = state;
  const { uid = '', deletionTimestamp } = card.metadata;
  if (deletionTimestamp !== undefined || obstacle?.isFinal === true) {
    fetches.forget(uid);
    return neverFetched;
  }
  const isFirst = !fetches.has(card);
  return fetches.with(card, {
    workload: 'found' in target ? target.found.uid : undefined,
    endpoints: endpointResult !== undefined && 'found' in endpointResult ? endpointResult.found : undefined,
    isNew: !isFirst || !isUpToDate(state, now()),
    silentSince: isFirst ? silentSince(state, now()) : undefined,
  });
}

/**
 * Returns when the agent stopped responding to a previous operator, so that a restart does not extend its verdict. That
 * is when Synced became False, since any later response would have changed the condition.
 */
function silentSince(state: BeforeFetch, now: Date): Date | undefined {
  const synced = previousCondition(state.previousStatus, 'Synced');
  if (synced?.status !== 'False' || !isStillValid(state, now)) return undefined;
  // A time in the future must be forged. Cap it, so that it cannot postpone the deadline.
  return new Date(Math.min(now.getTime(), Date.parse(synced.lastTransitionTime)));
}

/** Returns whether the previous status is up to date, in which case the first fetch is not urgent. */
function isUpToDate(state: BeforeFetch, now: Date): boolean {
  const { card, previousStatus } = state;
  const isSynced = previousCondition(previousStatus, 'Synced')?.status === 'True';
  if (!isSynced || previousStatus.observedGeneration !== card.metadata.generation) return false;
  return !state.policy.isRequired || isStillValid(state, now);
}

function assessmentOf(state: BeforeFetch, fetchStatus: FetchStatus, options: ObserveOptions): Assessment | undefined {
  const { served } = options.cards.of(state.card);
  if (fetchStatus === neverFetched) served.clear();
  if (fetchStatus.received === undefined) return undefined;
  const request = { received: fetchStatus.received, rules: rulesOf(state), now: options.now() };
  const { assessment, needsBody } = served.of(request);
  if (needsBody) options.fetches.refetch(state.card);
  return assessment;
}

/** Verifies the card in the previous status, but only if the result can affect the verdict. */
function previousSignatureOf(
  known: Omit<BeforeFetch, 'previousSignature'>,
  options: ObserveOptions,
): Observed['previousSignature'] {
  const { card, previousStatus } = known;
  const { stored } = options.cards.of(card);
  const rules = rulesOf(known);
  if (rules !== undefined && !options.fetches.hasAnswered(card) && mayBeStillValid(known)) {
    return verifyStoredCard(stored, previousStatus, { rules, now: options.now() });
  }
  stored.clear();
  return undefined;
}

/**
 * Returns undefined if verification is off or the trust bundle is unusable. The card is then parsed but not verified.
 */
function rulesOf({ policy, bundle, binding }: Omit<BeforeFetch, 'previousSignature'>): VerificationRules | undefined {
  if (!policy.isRequired || bundle?.kind !== 'usable') return undefined;
  return { bundle: bundle.bundle, ...expectedIdentity(binding), profiles: policy.profiles };
}

/**
 * If `spec.targetRef` has changed, returns the old target and its pods, so that their labels can be removed. Returns
 * nothing if another card now targets the old workload.
 */
function previousTargetLabels(card: AgentCard, reader: Reader): readonly LabelledObject[] {
  const { namespace = '' } = card.metadata;
  const remembered = card.status?.targetRef;
  const ref = targetOf(card);
  if (remembered === undefined || (ref !== undefined && isSameTarget(remembered, ref))) return [];
  if (firstCard(cardsOf(reader, namespace, remembered)) !== undefined) return [];
  const target = findTarget(reader, namespace, remembered);
  if (!('found' in target)) return [];
  const { labelTargets, strays } = labelledPodsOf(reader, target.found);
  return [...labelTargets, ...strays];
}
