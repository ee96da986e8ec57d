/**
 * Connects the sidecars' activity reports to the sums and the call metric, and removes the data of a pod or
 * AgentRuntime when it is deleted.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { readable } from '../../api/readable.ts';
import { member } from '../../encoding/json.ts';
import type { Cache } from '../../engine/cache/cache.ts';
import type { Change, Clock, KubeObject, Metrics, StreamPod, Watch } from '../../engine/types.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import { agentRuntimes, enrolledPods } from '../../workload/watches.ts';
import { createCallSeries } from './call-series.ts';
import { createSums, type Sums, type SumsReader } from './sums.ts';

export interface ReportsOptions {
  readonly cache: Pick<Cache, 'get' | 'subscribe'>;
  readonly ledger: Pick<LedgerReader, 'openedMs'>;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** Whether to store refusals. They contain user names, so they are stored only if the fleet page is enabled. */
  readonly keepsRefusals: boolean;
}

export interface Reports {
  readonly sums: SumsReader & Pick<Sums, 'clear'>;
  /** Handles a message from a pod's stream. Messages other than activity reports are ignored. */
  readonly onMessage: (pod: StreamPod, runtime: AgentRuntime, message: unknown) => void;
}

export function createReports({ cache, ledger, clock, metrics, keepsRefusals }: ReportsOptions): Reports {
  const series = createCallSeries(metrics);
  const sums = createSums({ onCounted: series.add, keepsRefusals });
  cache.subscribe(enrolledPods, (change) => sums.forgetPod(goneIn(change)?.uid ?? ''));
  cache.subscribe(agentRuntimes, (change) => {
    const { namespace = '', name } = goneIn(change) ?? {};
    if (name === undefined) return;
    sums.forgetAgent({ namespace, name });
    series.forget({ namespace, name });
  });
  const exists = (watch: Watch, { namespace, name = '', uid }: KubeObject['metadata']): boolean => {
    const found = readable(() => cache.get(watch, { namespace, name }));
    return 'value' in found && found.value?.metadata.uid === uid;
  };
  return {
    sums,
    onMessage: ({ namespace, name, uid }, { metadata, spec }, message) => {
      const pod = { namespace, name, uid };
      // A stream can stay open briefly after its pod or AgentRuntime is deleted.
      if (member(message, 'topic') !== 'activity' || !exists(enrolledPods, pod) || !exists(agentRuntimes, metadata))
        return;
      const from = { pod, agent: { namespace, name: metadata.name ?? '' }, workload: spec.targetRef.name };
      const at = { nowMs: clock.monotonicMs(), wallMs: clock.now().getTime(), openedMs: ledger.openedMs() ?? 0 };
      sums.addReport(from, member(message, 'report'), at);
    },
  };
}

function goneIn({ old, now }: Change): KubeObject['metadata'] | undefined {
  return old?.metadata.uid === now?.metadata.uid ? undefined : old?.metadata;
}
