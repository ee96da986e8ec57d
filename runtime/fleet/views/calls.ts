/** Adds up the recent calls of an agent's running pods, and derives the call statistics and the problems to report. */

import { others } from '../../api/activity.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentCalls, CallStats, TargetStats } from '../../api/fleet.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { containerOf } from '../../config/injection/components.ts';
import type { Trouble } from '../../diagnosis/agent-state.ts';
import { callStats, type Reported } from '../../diagnosis/call-stats.ts';
import { callTroubles } from '../../diagnosis/call-troubles.ts';
import { isRunning } from '../../workload/pods.ts';
import { covers } from '../viewer.ts';
import type { ViewContext } from './neighbours.ts';
import type { Sources } from './sources.ts';

export interface RecentView {
  readonly troubles: readonly Trouble[];
  readonly inbound: CallStats | undefined;
  /** The statistics of all targets together. */
  readonly outbound: CallStats | undefined;
  /** Returns the statistics with a row for each target. It is computed on demand, because it must look up Services. */
  readonly byTarget: () => AgentCalls;
}

const maxTargets = 32;

/** Ignores pods that are deleted, terminating or disconnected, so that their failures are no longer reported. */
export function recentView(runtime: AgentRuntime, pods: readonly Pod[], context: ViewContext): RecentView {
  const { sources, directory, viewer } = context;
  const namespace = runtime.metadata.namespace ?? '';
  const ofPods = pods.filter(hasRunningProxy).map((pod) => reportedBy(pod, sources));
  const reported = ofPods.flatMap((rows) => rows ?? []);
  const explaining = {
    runtime,
    view: directory,
    readySince: (host: string) => directory.readySince(host, namespace),
    hasDetails: covers(viewer.details, namespace),
  };
  const troubles = callTroubles(
    reported.map(({ row }) => row),
    explaining,
  );
  const inbound = callStats(reported.filter(({ row }) => row.direction === 'inbound'));
  const outbound = reported.filter(({ row }) => row.direction === 'outbound');

  function targetStats([target, own]: readonly [string, readonly Reported[]]): TargetStats | readonly [] {
    const stats = callStats(own);
    const hosts = [...new Set(own.map(({ row }) => row.target))].sort();
    const isFailing = troubles.some(
      (trouble) => trouble.severity !== 'note' && trouble.target !== undefined && hosts.includes(trouble.target),
    );
    const agent = target === others ? undefined : directory.agentAt(target, namespace);
    return stats === undefined ? [] : { target, hosts, ...(agent && { agent }), ...stats, isFailing };
  }

  return {
    troubles,
    inbound,
    outbound: callStats(outbound),
    byTarget: () => ({
      ...(inbound && { inbound }),
      targets: [...Map.groupBy(outbound, ({ row }) => directory.targetOf(row.target, namespace))]
        .flatMap(targetStats)
        .sort((a, b) => Number(b.isFailing) - Number(a.isFailing) || b.perMinute - a.perMinute)
        .slice(0, maxTargets),
      unmeasuredPods: ofPods.filter((rows) => rows === undefined).length,
    }),
  };
}

function reportedBy(pod: Pod, sources: Sources): readonly Reported[] | undefined {
  const { sums, clock } = sources;
  const { uid = '' } = pod.metadata;
  if (isSilent(pod, sources)) return undefined;
  const countedMs = clock.now().getTime() - (sums.pod(uid)?.startedMs ?? 0);
  return sums.recentOf(uid)?.map((row) => ({ row, countedMs }));
}

/**
 * Whether a running sidecar is disconnected or has never reported. The age of its last report does not matter, because
 * a sidecar without calls sends no further reports.
 */
export function isSilent(pod: Pod, { sums, ledger }: Sources): boolean {
  const { uid = '' } = pod.metadata;
  return hasRunningProxy(pod) && (ledger.of(uid)?.isConnected !== true || sums.pod(uid) === undefined);
}

function hasRunningProxy(pod: Pod): boolean {
  return containerOf(pod, containers.envoyProxy) !== undefined && isRunning(pod);
}
