/** Parts of observations that several tests share: broken layers, gates, rollout slots, levels of Pod Security. */

import type { Condition } from '../../../../runtime/api/conditions.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import { noLayers, runtime } from './fixtures.ts';

export const layerSource = { layer: 'namespace', where: 'ConfigMap team1/defaults, key config.yaml' } as const;
export const broken = (kind: 'invalid' | 'unavailable'): Layers => ({
  ...noLayers,
  problems: [{ source: layerSource, kind, line: 3, message: 'ConfigMap team1/defaults, key config.yaml, line 3: bad' }],
});
export const gates = (values: Layers['gates'][number]['values']): Layers => ({
  ...noLayers,
  gates: [{ source: { layer: 'platform', where: 'gates' }, values }],
});
export const theDeployment = ['Deployment weather-agent'];
export const restricted = { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' }, isTerminating: false };
export const proxySidecar = runtime({ spec: { authBridgeMode: 'proxy-sidecar' } });
export const waiting = (waitedMs: number, isPaused = false) =>
  ({ kind: 'waiting', waitedMs, retryMs: 600_000, isPaused }) as const;

/** `status.target` once the default workload is enrolled. */
export const recordedTarget = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent', uid: 'uid-d0' };

/** An AgentRuntime whose status has this condition already. */
export function previously(type: string, status: Condition['status'], reason: string, message = 'As before.') {
  const conditions = [{ type, status, reason, message, lastTransitionTime: '2026-01-01T00:00:00Z' }];
  return { runtime: runtime({ status: { target: recordedTarget, conditions } }) };
}
