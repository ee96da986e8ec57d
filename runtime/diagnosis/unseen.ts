/** Lists the kinds of trouble that a report could not check, so that nobody takes `ok` to mean more than it does. */

import { keyText } from '../encoding/object-key.ts';
import { andMore } from '../encoding/sentence.ts';
import type { AgentState } from './agent-state.ts';
import type { ClusterView } from './agent-states.ts';

/** Returns one sentence for each gap. They have no final full stop, because some end with a command. */
export function unseenOf({ unseen = [], calls }: ClusterView, agents: readonly AgentState[]): readonly string[] {
  if (calls === undefined) return unseen;
  const unknown = agents.filter((agent) => agent.calls === undefined && agent.pods.current + agent.pods.other > 0);
  // A pod that is still starting has had no chance to report.
  const unmeasured = agents.filter((agent) => agent.state !== 'waiting' && (agent.calls?.unmeasuredPods ?? 0) > 0);
  return [
    ...unseen,
    ...sentence(unknown, 'the operator that was asked does not watch them. Name their namespace with -n'),
    ...sentence(
      unmeasured,
      'a sidecar has not reported, or is of an earlier release. See which: rossoctl proxy-status',
    ),
  ];
}

function sentence([first, ...more]: readonly AgentState[], why: string): readonly string[] {
  if (first === undefined) return [];
  const named = `${keyText(first)}${andMore(more.length)}`;
  return [`Failing calls of ${named} may be missing: ${why}`];
}
