/** Builds the desired status of an AgentCard. To save writes, `lastSyncTime` is not updated after every fetch. */

import type { AgentCardStatus } from '../../api/agent-card.ts';
import { type Condition, type DesiredCondition, stampConditions } from '../../api/conditions.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { kubeTime } from '../../encoding/time.ts';
import { judgedPart } from '../../workload/cards/verdicts.ts';
import { conditionsOfCard } from './conditions.ts';
import { periodOf, refreshMs } from './fetching/sync-period.ts';
import { ownConditionTypes } from './foreign-status.ts';
import type { Observed } from './observed.ts';
import type { SignatureVerdict, ValidSignature } from './verdict.ts';

export function statusOf(observed: Observed, verdict: SignatureVerdict, now: Date): AgentCardStatus {
  const desiredConditions = conditionsOfCard(observed, verdict);
  const { card, protocols, previousStatus } = observed;
  const { generation } = card.metadata;
  const next = withoutUndefined({
    protocol: protocols[0] ?? previousStatus.protocol,
    ...documentMembers(observed),
    observedGeneration: generation,
    targetRef: card.spec?.targetRef,
    conditions: stampConditions(desiredConditions, now, generation),
    ...verdictMembers(observed, verdict, desiredConditions),
  });
  return withoutUndefined({ ...next, lastSyncTime: lastSync(observed, next, now) });
}

/**
 * Returns the status fields that hold the card. The last card is kept through a failed fetch, a restart or a missing
 * workload.
 */
function documentMembers(observed: Observed): AgentCardStatus {
  const { assessment, fetchStatus } = observed;
  if (assessment?.kind === 'read') {
    const { card, cardHash, agent } = assessment.document;
    return { card, cardHash, agent: withoutUndefined({ ...agent, path: fetchStatus.received?.path }) };
  }
  const { card, cardHash, agent } = observed.previousStatus;
  return { card, cardHash, agent };
}

function verdictMembers(
  observed: Observed,
  verdict: SignatureVerdict,
  desiredConditions: readonly DesiredCondition[],
): AgentCardStatus {
  const verified = desiredConditions.find(({ type }) => type === 'Verified');
  const bound = desiredConditions.find(({ type }) => type === 'Bound');
  const bindingStatus = bound && { bound: bound.status === 'True', reason: bound.reason, message: bound.message };
  if (verdict.kind === 'off') return { bindingStatus };
  const details = plainText(verified?.message ?? '', 1_024);
  const reported = { signatureVerificationDetails: details, bindingStatus, verdictFor: judgedPart(observed.card) };
  const { bundle } = observed;
  const trustBundleHash = bundle?.kind === 'usable' ? bundle.bundle.hash : undefined;
  switch (verdict.kind) {
    case 'signed':
      return { ...reported, trustBundleHash, ...signatureMembers(verdict.signature) };
    case 'previous':
      return { ...reported, ...previousMembers(observed.previousStatus) };
    default:
      return { ...reported, validSignature: false };
  }
}

function signatureMembers(signature: ValidSignature): AgentCardStatus {
  const { keyId, spiffeId, algorithm, profile, expires, unsigned } = signature;
  const pointers = unsigned.slice(0, 64).map((pointer) => plainText(pointer, 1_024));
  return {
    validSignature: true,
    signatureKeyId: keyId === undefined ? undefined : plainText(keyId, 256),
    signatureSpiffeId: spiffeId,
    signatureAlgorithm: algorithm,
    signatureProfile: profile,
    unsignedMembers: pointers.length === 0 ? undefined : pointers,
    certificateExpires: kubeTime(expires),
  };
}

function previousMembers(status: AgentCardStatus): AgentCardStatus {
  const { validSignature, signatureKeyId, signatureSpiffeId, signatureAlgorithm, signatureProfile } = status;
  const { unsignedMembers, certificateExpires, trustBundleHash } = status;
  const identity = { signatureKeyId, signatureSpiffeId, signatureAlgorithm, signatureProfile };
  return { validSignature, trustBundleHash, ...identity, unsignedMembers, certificateExpires };
}

/** Advances `lastSyncTime` only when something else changes too, or the stored time is old. */
function lastSync(observed: Observed, next: AgentCardStatus, now: Date): string | undefined {
  const { card, fetchStatus, previousStatus } = observed;
  const lastSyncTime = previousStatus.lastSyncTime;
  if (fetchStatus.answeredAt === undefined) return lastSyncTime;
  const answered = kubeTime(fetchStatus.answeredAt);
  if (lastSyncTime === undefined || fingerprint(card.status) !== fingerprint(next)) return answered;
  const isOld = now.getTime() - Date.parse(lastSyncTime) >= refreshMs(periodOf(card));
  return isOld ? answered : lastSyncTime;
}

/**
 * Serialises our part of a status for comparison, without timestamps. The card is represented by its hash and
 * signatures.
 */
function fingerprint(status: AgentCardStatus | undefined): string {
  const { lastSyncTime: _, conditions = [], card, ...rest } = status ?? {};
  const own = conditions.filter(({ type }) => ownConditionTypes.includes(type)).map(reported);
  return canonicalJson(JSON.parse(JSON.stringify({ ...rest, conditions: own, signatures: card?.['signatures'] })));
}

const reported = ({ type, status, reason, message }: Condition) => ({ type, status, reason, message });
