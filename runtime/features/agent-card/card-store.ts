/** Holds the state that the controller keeps in memory for each AgentCard between reconciles. */

import type { AgentCard } from '../../api/agent-card.ts';
import { createPreviousStatus, type PreviousStatus } from './previous-status.ts';
import type { Assessor } from './verification/assess.ts';
import { type AssessmentCache, createAssessmentCache } from './verification/assessment-cache.ts';

export interface CardRecord {
  readonly previous: PreviousStatus;
  /** Caches the assessment of the card that the agent serves. */
  readonly served: AssessmentCache;
  /** Caches the assessment of the card in the previous status, which is used until the agent responds. */
  readonly stored: AssessmentCache;
}

export interface CardStore {
  /** Returns the card's record, and creates it on first use. */
  of(card: AgentCard): CardRecord;
  forget(card: AgentCard): void;
}

export function createCardStore(assessor: Assessor): CardStore {
  const records = new Map<string, CardRecord>();
  return {
    of: ({ metadata: { uid = '' } }) => {
      const record = records.get(uid) ?? {
        previous: createPreviousStatus(),
        served: createAssessmentCache(assessor),
        stored: createAssessmentCache(assessor),
      };
      records.set(uid, record);
      return record;
    },
    forget: ({ metadata: { uid = '' } }) => void records.delete(uid),
  };
}
