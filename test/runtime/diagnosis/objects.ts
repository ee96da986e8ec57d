/** The objects that `rossoctl status` reads. */

import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import type { Condition } from '../../../runtime/api/conditions.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import type { ClusterView } from '../../../runtime/diagnosis/agent-states.ts';

export function condition(type: string, status: Condition['status'], reason: string, message: string): Condition {
  return { type, status, reason, message, lastTransitionTime: '2026-01-01T00:00:00Z' };
}

export function runtime(name: string, status: AgentRuntime['status']): AgentRuntime {
  return {
    apiVersion: 'agent.rossoctl.dev/v1alpha1',
    kind: 'AgentRuntime',
    metadata: { name, namespace: 'team1' },
    spec: { type: 'agent', targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name } },
    ...(status && { status }),
  };
}

export function pod(deployment: string, at: number, annotations: Record<string, string>, phase = 'Running'): Pod {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${deployment}-abc`, uid: 'u', controller: true };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${deployment}-abc-${at}`,
      namespace: 'team1',
      labels: { 'pod-template-hash': 'abc' },
      annotations,
      ownerReferences: [owner],
    },
    spec: { containers: [{ name: annotations['rossoctl.io/injected'] ?? 'agent' }] },
    status: { phase, conditions: [{ type: 'Ready', status: 'True' }] },
  };
}

export const injected = (configHash: string) => ({
  'rossoctl.io/injected': 'envoy-proxy',
  'rossoctl.io/config-hash': configHash,
});
export const view = (parts: Partial<ClusterView>): ClusterView => ({
  runtimes: [],
  pods: [],
  between: [],
  workloads: [],
  unread: [],
  ...parts,
});
