/**
 * Defines the metrics for fetching and verifying cards. Gauges are computed at scrape time, and no label holds an
 * object's name.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { Metrics } from '../../engine/types.ts';
import type { AttemptResult } from '../../polling/poller.ts';
import type { Assessment, Assessor } from './verification/assess.ts';
import type { BundleReader } from './verification/trust-bundle-configmap.ts';

const provider = 'x5c';
const bindingReasons = { TrustDomainMismatch: 'trust-domain-mismatch', WorkloadMismatch: 'workload-mismatch' } as const;

/** Wraps an assessor so that each signature verification is counted and timed. */
export function withMetrics(assessor: Assessor, metrics: Metrics, monotonicMs: () => number): Assessor {
  const total = metrics.counter<'provider' | 'result'>({
    name: 'a2a_signature_verification_total',
    help: 'Signature verifications of agent cards, by result: valid or invalid.',
    labels: ['provider', 'result'],
  });
  const errors = metrics.counter<'error_type'>({
    name: 'a2a_signature_verification_errors_total',
    help: 'Verifications that found no valid signature by an accepted identity, by reason.',
    labels: ['error_type'],
  });
  const duration = metrics.histogram<'provider'>({
    name: 'a2a_signature_verification_duration_seconds',
    help: 'How long one verification takes.',
    labels: ['provider'],
  });
  return (body, rules, now) => {
    const begun = monotonicMs();
    const assessment = assessor(body, rules, now);
    if (rules === undefined) return assessment;
    duration.observe({ provider }, (monotonicMs() - begun) / 1000);
    const error = errorOf(assessment);
    total.inc({ provider, result: isValid(assessment) ? 'valid' : 'invalid' });
    if (error !== undefined) errors.inc({ error_type: error });
    return assessment;
  };
}

function isValid(assessment: Assessment): boolean {
  return assessment.kind === 'read' && assessment.verification?.isValid === true;
}

function errorOf(assessment: Assessment): string | undefined {
  if (assessment.kind === 'refused') return assessment.signatureReason;
  const { verification } = assessment;
  if (verification === undefined) return undefined;
  if (!verification.isValid) return verification.reason;
  return verification.binding.reason === 'Bound' ? undefined : bindingReasons[verification.binding.reason];
}

/** Returns a callback for the poller's `onAttempt` that counts fetches by outcome. */
export function countFetches(metrics: Metrics): (result: AttemptResult) => void {
  const total = metrics.counter<'outcome'>({
    name: 'rossoctl_agentcard_fetches_total',
    help: 'Completed attempts to fetch a card, by outcome: card, unchanged, or the reason for the failure.',
    labels: ['outcome'],
  });
  return (result) => total.inc({ outcome: result === 'document' ? 'card' : result });
}

/** Registers a gauge that counts cards by the status of their Verified condition. Only the leader sees any cards. */
export function countCards(metrics: Metrics, cards: () => readonly AgentCard[]): void {
  metrics.gauge<'verified'>({
    name: 'rossoctl_agentcards',
    help: 'Agent cards by condition Verified: true, false, or unknown where signatures are not verified.',
    labels: ['verified'],
    collect: (gauge) => {
      const byState = Object.groupBy(cards(), stateOf);
      for (const verified of states) gauge.set({ verified }, byState[verified]?.length ?? 0);
    },
  });
}

const states = ['true', 'false', 'unknown'] as const;

function stateOf({ status }: AgentCard): (typeof states)[number] {
  const verified = status?.conditions?.find(({ type }) => type === 'Verified')?.status;
  if (verified === undefined) return 'unknown';
  return verified === 'True' ? 'true' : 'false';
}

/** Registers gauges for the age of the trust bundle and the number of its unusable parts. */
export function watchBundle(metrics: Metrics, bundles: BundleReader): void {
  const collecting = (figure: 'ageSeconds' | 'warnings') => (gauge: ReturnType<Metrics['gauge']>) => {
    const stats = bundles.stats();
    if (stats === undefined) gauge.remove({});
    else gauge.set({}, stats[figure]);
  };
  metrics.gauge({
    name: 'rossoctl_x5c_trust_bundle_age_seconds',
    help: 'Time since this process first saw the current content of the trust bundle. Absent while there is no usable bundle.',
    collect: collecting('ageSeconds'),
  });
  metrics.gauge({
    name: 'rossoctl_x5c_trust_bundle_unusable_parts',
    help: 'Parts of the trust bundle that are not valid certificates and were ignored.',
    collect: collecting('warnings'),
  });
}
