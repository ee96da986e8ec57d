/** An AgentCard's network is open only while the operator's own verdict on the current spec is "verified". */

import type { AgentCard } from '../../api/agent-card.ts';
import { type CardVerdict, judgedPart } from '../../workload/cards/verdicts.ts';

export type NetworkVerdict =
  /** `afterMs`: the time until the signing certificate expires. */
  | { readonly isOpen: true; readonly afterMs?: number }
  /** `why` completes "the network is closed: …". */
  | { readonly isOpen: false; readonly why: string };

export interface VerdictInputs {
  /** Undefined: this process has not judged the card yet. */
  readonly reached: CardVerdict | undefined;
  /** `judgedPart` of the spec for which the network is open now. */
  readonly opened: string | undefined;
}

const closed = (why: string): NetworkVerdict => ({ isOpen: false, why });

/**
 * Closes in every case of doubt: no verdict, a verdict on another target or binding, a past or unreadable expiry. A status never opens a
 * network, because another client or an operator with other settings may have written it.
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

/** After a restart an open policy stays open until the card is judged, unless the previous process withdrew its verdict. */
function previousVerdict({ status }: AgentCard, opened: string | undefined): CardVerdict | undefined {
  const verified = status?.conditions?.find(({ type }) => type === 'Verified');
  if (opened === undefined || verified === undefined) return undefined;
  const isVerified = verified.status === 'True';
  return { isVerified, reason: verified.reason, about: opened, expires: status?.certificateExpires };
}
