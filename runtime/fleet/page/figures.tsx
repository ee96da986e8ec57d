/**
 * Shows the success rate and latency of recent calls. A success rate is red only while those calls are reported as a
 * problem of the agent.
 */

import { latencyText, successText } from '../../api/call-figures.ts';
import type { AgentRow, CallStats } from '../../api/fleet.ts';
import { None } from './parts.tsx';

export const noCalls = 'no calls in the last five minutes';

export function Success({ of, isFailing }: { readonly of: CallStats | undefined; readonly isFailing: boolean }) {
  if (of?.successRate === undefined) return <None why={noCalls} />;
  return <span class={isFailing ? 'refused' : undefined}>{successText(of.successRate)}</span>;
}

export function Latency({ of, at }: { readonly of: CallStats | undefined; readonly at: 'p50' | 'p95' | 'p99' }) {
  return of?.latencyMs === undefined ? (
    <None why="no answers in the last five minutes" />
  ) : (
    <>{latencyText(of.latencyMs[at])}</>
  );
}

/** The success rate of the calls to the agent (inbound), or of its own calls to all targets (outbound). */
export function AgentSuccess({
  agent,
  direction,
}: {
  readonly agent: AgentRow;
  readonly direction: 'inbound' | 'outbound';
}) {
  const isFailing = agent.troubles.some(
    ({ severity, type, target }) =>
      severity !== 'note' && type === 'Calls' && (target === undefined) === (direction === 'inbound'),
  );
  return <Success of={agent[direction]} isFailing={isFailing} />;
}
