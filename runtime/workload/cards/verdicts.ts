/**
 * Keeps in memory whether each AgentCard is verified. Network policies follow these verdicts and never the card's
 * status, because a status may predate the admission policy that protects it.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { isEqualJson } from '../../encoding/json.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Source } from '../../engine/types.ts';

/** A verdict that this process reached with its current settings. */
export interface CardVerdict {
  readonly isVerified: boolean;
  /** The reason of condition Verified, or `NotRequired` when verification is off. */
  readonly reason: string;
  /** The `judgedPart` of the spec that the verdict applies to. */
  readonly about: string;
  /** When the signing certificate expires, RFC 3339. */
  readonly expires?: string | undefined;
}

/** Written by the card controller, read by the network policy controller. */
export interface CardVerdicts {
  /** Returns undefined if no verdict has been reached yet. */
  of(card: AgentCard): CardVerdict | undefined;
  /** Stores a verdict. */
  reach(card: AgentCard, verdict: CardVerdict): void;
  forget(card: AgentCard): void;
  /** Enqueues a card when its verdict changes. Stopping it clears all verdicts. */
  readonly source: Source;
}

export function createCardVerdicts(onChange: (card: AgentCard, verdict: CardVerdict) => void = () => {}): CardVerdicts {
  const known = new Map<string, CardVerdict>();
  let wake: Parameters<Source['start']>[0] = () => {};
  return {
    of: ({ metadata: { uid = '' } }) => known.get(uid),
    reach: (card, verdict) => {
      const { uid = '' } = card.metadata;
      const isSame = isEqualJson(known.get(uid), verdict);
      known.set(uid, verdict);
      if (isSame) return;
      onChange(card, verdict);
      wake(keyOf(card));
    },
    forget: ({ metadata: { uid = '' } }) => void known.delete(uid),
    source: {
      name: 'verdicts',
      start: (wakeKey) => {
        wake = wakeKey;
        return () => {
          wake = () => {};
          known.clear();
        };
      },
    },
  };
}

/** A hash of the spec fields that a verdict depends on. The sync period is not among them. */
export function judgedPart({ spec }: AgentCard): string {
  const { targetRef, identityBinding = {} } = (spec as Partial<AgentCard['spec']> | undefined) ?? {};
  return sha256Hex(canonicalJson({ targetRef, identityBinding })).slice(0, 16);
}
