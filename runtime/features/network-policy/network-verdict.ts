/**
 * Decides whether an agent gets the permissive policy. It does only while the operator's own verdict on the card's
 * current spec is "verified".
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { type CardVerdict, judgedPart } from '../../workload/cards/verdicts.ts';

export type NetworkVerdict =
  /** `afterMs` is the time until the signing certificate expires. */
  | { readonly isOpen: true; readonly afterMs?: number }
  /** `why` is a clause for the condition's message, such as "its card is not verified". */
  | { readonly isOpen: false; readonly why: string };

export interface VerdictInputs {
  /** The verdict of this process, or undefined if it has not reached one yet. */
  readonly reached: CardVerdict | undefined;
  /** The `judgedPart` of the spec for which the existing policy was opened. Undefined if no policy is open. */
  readonly opened: string | undefined;
}

const closed = (why: string): NetworkVerdict => ({ isOpen: false, why });

/**
 * Fails closed. The network is closed if there is no verdict, if the verdict is for another target or binding, or if
 * its expiry has passed or cannot be parsed. The card's status alone never opens a network, because another client or
 * an operator with different settings may have written it.
 */
export function networkVerdictOf(card: AgentCard, now: Date, { reached, opened }: VerdictInputs): NetworkVerdict {
  const verdict = reached ?? previousVerdict(card, opened);
  if (verdict === undefined) return closed('there is no verdict on its card yet');
  if (!verdict.isVerified) return closed(`its card is not verified (${verdict.reason})`);
  if (verdict.about !== judgedPart(card)) return closed('the verdict is about an earlier spec of its card');
  if (verdict.expires === undefined) return { isOpen: true };
  const afterMs = Date.parse(verdict.expires) - now.getTime();
  return afterMs > 0 ? { isOpen: true, afterMs } : closed('the certificate that its card was signed with has expired');
}

/**
 * After a restart, an open policy stays open until this process reaches a verdict, unless the status shows that the
 * previous process withdrew its verdict.
 */
function previousVerdict({ status }: AgentCard, opened: string | undefined): CardVerdict | undefined {
  const verified = status?.conditions?.find(({ type }) => type === 'Verified');
  if (opened === undefined || verified === undefined) return undefined;
  const isVerified = verified.status === 'True';
  return { isVerified, reason: verified.reason, about: opened, expires: status?.certificateExpires };
}
