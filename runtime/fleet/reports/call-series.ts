/**
 * Maintains the metric `rossoctl_agent_calls_total`, which shows who calls whom. The number of series is limited, and
 * namespaces share the limit fairly.
 */

import { others } from '../../api/activity.ts';
import type { Metrics } from '../../engine/types.ts';
import { countedOf } from './report.ts';
import type { Reporter } from './sums.ts';

export interface CallSeries {
  /** Adds `by` calls. `key` comes from `countKey`. */
  readonly add: (from: Reporter, key: string, by: number) => void;
  /** Removes the series that this AgentRuntime's pods have reported. */
  readonly forget: (agent: Reporter['agent']) => void;
}

export function createCallSeries(metrics: Metrics, maxSeries = 5_000): CallSeries {
  const counter = metrics.counter<'direction' | 'caller' | 'target' | 'decision'>({
    name: 'rossoctl_agent_calls_total',
    help: 'Calls as sidecars report them to the leader. The reporting agent, as NAMESPACE/WORKLOAD, is the target of inbound calls and the caller of outbound ones. Beyond 5,000 series, both labels have the value others.',
    labels: ['direction', 'caller', 'target', 'decision'],
  });
  /**
   * The series of each namespace. A series is stored as the AgentRuntime's name and the label values, joined by tabs.
   */
  const spaces = new Map<string, Set<string>>();
  let total = 0;

  function remove(namespace: string, series: string): void {
    const [, direction = '', caller = '', target = '', decision = ''] = series.split('\t');
    counter.remove({ direction, caller, target, decision });
    spaces.get(namespace)?.delete(series);
    if (spaces.get(namespace)?.size === 0) spaces.delete(namespace);
    total -= 1;
  }

  /**
   * Returns whether the series may exist. At the limit, a namespace with less than an equal share evicts the oldest
   * series of the namespace that has the most.
   */
  function admit(namespace: string, series: string): boolean {
    const own = spaces.get(namespace) ?? new Set<string>();
    if (own.has(series)) return true;
    if (total >= maxSeries) {
      if (own.size >= Math.floor(maxSeries / (spaces.size + (own.size === 0 ? 1 : 0)))) return false;
      const [richest, [oldest = '']] = [...spaces].reduce((most, each) => (each[1].size > most[1].size ? each : most));
      remove(richest, oldest);
    }
    spaces.set(namespace, own.add(series));
    total += 1;
    return true;
  }

  return {
    add: ({ agent, workload }, key, by) => {
      const { of: direction, decision, name } = countedOf(key);
      if (direction === 'tool') return;
      const [own, peer] = [`${agent.namespace}/${workload}`, name || 'unknown'];
      const [caller, target] = direction === 'inbound' ? [peer, own] : [own, peer];
      const isNamed = admit(agent.namespace, [agent.name, direction, caller, target, decision].join('\t'));
      counter.inc({ direction, decision, caller: isNamed ? caller : others, target: isNamed ? target : others }, by);
    },
    forget: ({ namespace, name }) => {
      for (const series of spaces.get(namespace) ?? []) if (series.startsWith(`${name}\t`)) remove(namespace, series);
    },
  };
}
