/**
 * Lists the operator's events for docs/reference/conditions.md. It finds most of them by running the operator's event
 * rules on every possible change of a condition.
 */

import {
  agentCardReasons,
  agentRuntimeReasons,
  type Condition,
  conditionReason,
  signatureReasons,
} from '../../runtime/api/conditions.ts';
import { spireOperandMeanings } from '../../runtime/diagnosis/meanings/spire-operand.ts';
import type { KubeEvent } from '../../runtime/engine/types.ts';
import { conditionEvents as cardEvents } from '../../runtime/features/agent-card/events.ts';
import { conditionEvents as runtimeEvents } from '../../runtime/features/agent-runtime/events.ts';
import { conditionEvents as clientEvents } from '../../runtime/features/client-registration/decide.ts';
import { conditionEvents as networkEvents } from '../../runtime/features/network-policy/events.ts';
import { eventTypes, type OperandReason } from '../../runtime/features/spire-operand/events.ts';
import { code, codes } from './markdown.ts';

/** The events that share one cause. */
export interface EventRow {
  readonly reasons: readonly string[];
  readonly type: KubeEvent['type'];
  readonly regarding: 'AgentRuntime' | 'AgentCard' | 'Pod' | 'Deployment or StatefulSet' | 'workload' | 'SPIRE operand';
  readonly when: string;
}

interface Change {
  readonly type: string;
  readonly reason: string;
  readonly event: KubeEvent;
}

/** Returns all events, starting with those that a change of a condition causes. */
export function events(): readonly EventRow[] {
  return [
    ...rowsOf(
      'AgentRuntime',
      changes(agentRuntimeReasons, (before, after) => [
        ...runtimeEvents([before], [after]),
        ...clientEvents([before], [after]),
      ]),
    ),
    ...rowsOf('AgentCard', changes(cardReasons, cardChange)),
    ...others,
    ...Object.entries(spireOperandMeanings).map(
      ([reason, when]): EventRow => ({
        reasons: [reason],
        type: eventTypes[reason as OperandReason],
        regarding: 'SPIRE operand',
        when,
      }),
    ),
  ];
}

const cardReasons = {
  ...agentCardReasons,
  Verified: [...agentCardReasons.Verified, ...signatureReasons.map(conditionReason)],
};

function cardChange(before: Condition, after: Condition): readonly KubeEvent[] {
  if (after.type !== 'NetworkPolicyReady') return cardEvents({ conditions: [before] }, { conditions: [after] });
  // Some events are emitted only if the network was open before.
  const reason = after.reason === 'Permissive' ? 'Restrictive' : 'Permissive';
  return networkEvents({ reason }, after);
}

/** Events that no condition causes. A test checks this list against the sources. */
const others: readonly EventRow[] = [
  {
    reasons: ['EnrolmentWithdrawn'],
    type: 'Warning',
    regarding: 'workload',
    when: 'no AgentRuntime targets it, and the operator saw one deleted without releasing it, or its own type label was removed, or all of its pods run without sidecars',
  },
  {
    reasons: ['NoAgentRuntime'],
    type: 'Warning',
    regarding: 'workload',
    when: 'it is enrolled, but no AgentRuntime targets it, as after a restore or a reinstall. Its pods keep their sidecars, and new ones wait',
  },
  {
    reasons: ['Quarantined'],
    type: 'Warning',
    regarding: 'workload',
    when: 'the quarantine list had lost it, and the operator has put it back',
  },
  {
    reasons: ['ClientCorrected'],
    type: 'Normal',
    regarding: 'AgentRuntime',
    when: 'somebody had changed or deleted its OAuth client, and the operator has put it back',
  },
  {
    reasons: ['Released'],
    type: 'Normal',
    regarding: 'AgentRuntime',
    when: 'every pod is open again after a quarantine',
  },
  { reasons: ['SecretRotated'], type: 'Normal', regarding: 'AgentRuntime', when: 'its OAuth client has a new secret' },
  {
    reasons: ['DryRunUnavailable'],
    type: 'Warning',
    regarding: 'AgentRuntime',
    when: 'pods are restarted without a dry run, because the operator may not create pods or a webhook takes no dry runs',
  },
  {
    reasons: ['PodsRefused'],
    type: 'Warning',
    regarding: 'AgentRuntime',
    when: 'a workload is enrolled while the API server cannot call the operator',
  },
  {
    reasons: ['CardChanged'],
    type: 'Normal',
    regarding: 'AgentCard',
    when: 'the agent’s card has changed',
  },
  {
    reasons: ['CardWithdrawn'],
    type: 'Normal',
    regarding: 'Deployment or StatefulSet',
    when: 'its generated AgentCard was deleted; the message says why',
  },
  {
    reasons: ['CardNotWithdrawn'],
    type: 'Warning',
    regarding: 'Deployment or StatefulSet',
    when: 'its generated AgentCard is no longer needed but is kept, because another field manager wrote its spec; the message names it',
  },
  {
    reasons: ['CardWithdrawn'],
    type: 'Normal',
    regarding: 'AgentCard',
    when: 'it was generated, has no owner and its workload is gone, so it was deleted',
  },
  {
    reasons: ['CardNotWithdrawn'],
    type: 'Warning',
    regarding: 'AgentCard',
    when: 'the same, but it is kept, because another field manager wrote its spec; the message names it and says how to delete the card',
  },
  {
    reasons: ['CardNameTaken'],
    type: 'Warning',
    regarding: 'Deployment or StatefulSet',
    when: 'it gets no AgentCard, because one of that name targets another workload',
  },
  {
    reasons: ['NetworkPolicySelectsOthers'],
    type: 'Warning',
    regarding: 'AgentCard',
    when: 'it is deleted, and the policy for the pods that outlive its workload also selects another workload’s pods; the message names that workload',
  },
  {
    reasons: ['UnvouchedLabelRemoved'],
    type: 'Warning',
    regarding: 'Pod',
    when: 'it had the verified label, which the operator had not set, and no AgentCard covers it',
  },
];

function changes(
  reasons: Readonly<Record<string, readonly string[]>>,
  eventsOf: (before: Condition, after: Condition) => readonly KubeEvent[],
): readonly Change[] {
  return Object.entries(reasons).flatMap(([type, list]) =>
    list.flatMap((reason) => {
      const after: Condition = { type, status: 'Unknown', reason, message: '', lastTransitionTime: '' };
      const [event] = eventsOf({ ...after, reason: 'Another' }, after);
      return event === undefined ? [] : [{ type, reason, event }];
    }),
  );
}

/** Events that are named after their condition reason share a row. */
function rowsOf(regarding: EventRow['regarding'], all: readonly Change[]): readonly EventRow[] {
  const isCalledLike = ({ reason, event }: Change) => event.reason === reason;
  const rows = Object.groupBy(all, (change) =>
    [change.type, change.event.type, isCalledLike(change) ? '' : change.event.reason].join(' '),
  );
  return Object.values(rows).flatMap((alike = []): readonly EventRow[] => {
    const [first] = alike;
    if (first === undefined) return [];
    const reasons = [...new Set(alike.map(({ event }) => event.reason))];
    const becomes = isCalledLike(first) ? 'that reason' : codes(alike.map(({ reason }) => reason));
    return [{ reasons, type: first.event.type, regarding, when: `${code(first.type)} becomes ${becomes}` }];
  });
}
