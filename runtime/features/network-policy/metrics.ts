/** Defines the gauge that counts AgentCards by the reason of their NetworkPolicyReady condition. */

import type { AgentCard } from '../../api/agent-card.ts';
import { agentCardReasons } from '../../api/conditions.ts';
import type { Metrics, Reader, Source } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { conditionType } from './desired-policy.ts';

/**
 * Registers the gauge, and returns a source that gives it access to the cache. The gauge has values only on the leader.
 */
export function policyGauge(metrics: Pick<Metrics, 'gauge'>): Source {
  const reasons: readonly string[] = agentCardReasons[conditionType];
  let reader: Reader | undefined;
  metrics.gauge<'reason'>({
    name: 'rossoctl_network_policies',
    help: 'AgentCards by the reason of their condition NetworkPolicyReady.',
    labels: ['reason'],
    collect: (gauge) => {
      const byReason = reader && Map.groupBy(reader.list(agentCards), reasonOf);
      for (const reason of reasons) {
        if (byReason === undefined) gauge.remove({ reason });
        else gauge.set({ reason }, byReason.get(reason)?.length ?? 0);
      }
    },
  });
  return {
    name: 'network-policy-metrics',
    start: (_, from) => {
      reader = from;
      return () => {
        reader = undefined;
      };
    },
  };
}

const reasonOf = ({ status }: AgentCard) => status?.conditions?.find(({ type }) => type === conditionType)?.reason;
