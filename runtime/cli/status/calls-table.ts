/**
 * Builds the table of recent calls in `rossoctl status`. Each agent has one row for its inbound calls and one for each
 * target that it calls.
 */

import { latencyText, perMinuteText, successText } from '../../api/call-figures.ts';
import type { CallStats } from '../../api/fleet.ts';
import type { AgentState } from '../../diagnosis/agent-state.ts';
import { plainText } from '../../encoding/plain-text.ts';

const header = ['FROM', 'TO', 'SUCCESS', 'CALLS/MIN', 'FAILED', 'REFUSED', 'P50', 'P95', 'P99'] as const;

/** The number of targets listed for each agent when several agents are shown. Failing targets come first. */
const maxTargets = 5;

/** Returns the header and the rows, or an empty list if no agent had any calls. */
export function callRows(agents: readonly AgentState[]): readonly (readonly string[])[] {
  const rows = agents.flatMap(({ namespace, name, calls }) => {
    const { inbound, targets = [] } = calls ?? {};
    const agent = `${namespace}/${name}`;
    const shown = agents.length === 1 ? targets : targets.slice(0, maxTargets);
    return [
      ...(inbound === undefined ? [] : [['(callers)', agent, ...figuresOf(inbound)]]),
      ...shown.map((each) => [agent, plainText(each.target, 256), ...figuresOf(each)]),
      ...(shown.length < targets.length ? [[agent, `(${targets.length - shown.length} more)`]] : []),
    ];
  });
  return rows.length === 0 ? [] : [header, ...rows];
}

function figuresOf({ successRate, perMinute, failed, refused, latencyMs }: CallStats): readonly string[] {
  const latencies = [latencyMs?.p50, latencyMs?.p95, latencyMs?.p99].map((ms) =>
    ms === undefined ? '-' : latencyText(ms),
  );
  const success = successRate === undefined ? '-' : successText(successRate);
  return [success, perMinuteText(perMinute), String(failed), String(refused), ...latencies];
}
