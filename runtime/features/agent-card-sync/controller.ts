/**
 * Wires up the controllers that discover agents. They create an AgentCard for each enrolled agent that has a protocol
 * label, and delete that card when it is no longer needed.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import { type WorkloadKind } from '../../api/kinds.ts';
import { fieldManagers } from '../../api/names.ts';
import type { Controller } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { type WorkloadRow, workloadRows } from '../../workload/kinds.ts';
import { namespaces } from '../../workload/watches.ts';
import { decide } from './decide.ts';
import { observe } from './observe.ts';
import { decideOrphan, goneTrigger, type Orphan, observeOrphan } from './orphan.ts';
import { cardTrigger } from './triggers.ts';

/** Only these long-running kinds get a generated card. Users can still create an AgentCard for any other workload. */
const discovered: readonly WorkloadKind[] = ['Deployment', 'StatefulSet'];
const rows = workloadRows.filter(({ kind }) => discovered.includes(kind));

/**
 * Returns a controller for each kind, so that an unreadable kind does not block the others, and one for orphaned cards.
 */
export function createAgentCardSyncControllers(): readonly Controller[] {
  return [...rows.map(controllerOf), orphans as unknown as Controller];
}

function controllerOf(row: WorkloadRow): Controller {
  return {
    name: `agentcardsync-${row.kind.toLowerCase()}`,
    fieldManager: fieldManagers.agentCardSync,
    primary: row.watch,
    reads: [namespaces],
    triggers: [cardTrigger(row)],
    wakeOn: 'spec',
    observe: (workload, context) => observe(workload, row, context),
    decide: (observed) => decide(observed as Awaited<ReturnType<typeof observe>>),
  };
}

/** This controller reconciles on any change, because editing owner references does not change the generation. */
const orphans: Controller<AgentCard, Orphan, never> = {
  name: 'agentcardsync-orphans',
  fieldManager: fieldManagers.agentCardSync,
  primary: agentCards,
  reads: [namespaces],
  optional: rows.map((row) => row.watch),
  triggers: rows.map(goneTrigger),
  wakeOn: 'any',
  observe: observeOrphan,
  decide: decideOrphan,
};
