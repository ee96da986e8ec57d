/** A pod, its AgentRuntime, and snapshots for testing the injection decision. */

import type { AgentRuntime, AgentRuntimeSpec } from '../../../../runtime/api/agent-runtime.ts';
import type { Container, Pod, PodSpec } from '../../../../runtime/api/kubernetes.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import type { FeatureGates } from '../../../../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../../../../runtime/config/schema/platform.ts';
import { judge } from '../../../../runtime/features/injection/judge.ts';
import type { Judgement, Snapshot } from '../../../../runtime/features/injection/snapshot.ts';

export const typeLabel = { 'rossoctl.io/type': 'agent' };

export interface PodParts {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly spec?: Partial<PodSpec>;
  readonly container?: Partial<Container>;
}

/** A pod without name or namespace, with one container on port 8080. */
export function agentPod({ labels, annotations, spec, container }: PodParts = {}): Pod {
  const replicaSet = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    name: 'weather-agent-7d9f8c6b5',
    uid: '0f7c4c1e-1111-4222-8333-000000000001',
    controller: true,
    blockOwnerDeletion: true,
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName: 'weather-agent-7d9f8c6b5-',
      labels: { app: 'weather-agent', 'pod-template-hash': '7d9f8c6b5', ...typeLabel, ...labels },
      ...(annotations === undefined ? {} : { annotations }),
      ownerReferences: [replicaSet],
    },
    spec: {
      containers: [{ name: 'agent', image: 'example.test/weather:1', ports: [{ containerPort: 8080 }], ...container }],
      ...spec,
    },
  };
}

/** The pod's AgentRuntime, with more of `spec`. */
export function weatherRuntime(spec: Partial<AgentRuntimeSpec> = {}, name = 'weather'): AgentRuntime {
  return {
    apiVersion: 'agent.rossoctl.dev/v1alpha1',
    kind: 'AgentRuntime',
    metadata: { name, namespace: 'team1', uid: `uid-${name}`, creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: {
      type: 'agent',
      targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent' },
      ...spec,
    },
  };
}

export const proxySidecar = weatherRuntime({ authBridgeMode: 'proxy-sidecar' });

export function layers(gates: Partial<FeatureGates> = {}, config: PartialConfig = {}): Layers {
  const where = (name: string) => ({ layer: 'platform' as const, where: `ConfigMap rossoctl-system/${name}` });
  return {
    config: [{ source: where('rossoctl-platform-config'), values: config }],
    gates: [{ source: where('rossoctl-feature-gates'), values: gates }],
    problems: [],
    warnings: [],
  };
}

export interface SnapshotParts extends Partial<Snapshot> {
  readonly gates?: Partial<FeatureGates>;
  readonly config?: PartialConfig;
}

/** The pod and its AgentRuntime in a cluster that has everything. */
export function snapshot({ gates, config, ...parts }: SnapshotParts = {}): Snapshot {
  return {
    operation: 'CREATE',
    pod: agentPod(),
    namespace: 'team1',
    namespaceLabels: {},
    owner: { kind: 'Deployment', name: 'weather-agent' },
    runtime: weatherRuntime(),
    layers: layers(gates, config),
    csiDriver: true,
    hasDefaultCollector: true,
    nativeSidecars: true,
    operatorNamespace: 'rossoctl-system',
    operatorHost: 'rossoctl-webhook.rossoctl-system.svc',
    isAddedAtAdmission: false,
    ...parts,
  };
}

export function judged(parts: SnapshotParts = {}): Judgement {
  return judge(snapshot(parts));
}

/** The pod after the decision: mutated, or as it was. Fails the test when it was denied. */
export function injectedPod(parts: SnapshotParts = {}): Pod {
  const { decision } = judged(parts);
  if (decision.kind === 'deny') throw new Error(`denied: ${decision.note}`);
  return decision.kind === 'mutate' ? decision.object : (parts.pod ?? agentPod());
}

/** All containers, init containers first. */
export function allContainers({ spec }: Pod): readonly Container[] {
  return [...(spec.initContainers ?? []), ...spec.containers];
}

export function containerOf(pod: Pod, name: string): Container {
  const found = allContainers(pod).find((container) => container.name === name);
  if (found === undefined) throw new Error(`the pod has no container ${name}`);
  return found;
}

/** Literal environment by name; references as `ConfigMap/key`. */
export function envOf({ env }: Container): Readonly<Record<string, string>> {
  return Object.fromEntries(
    (env ?? []).map(({ name, value, valueFrom }) => [
      name,
      value ??
        `${valueFrom?.configMapKeyRef?.name ?? valueFrom?.fieldRef?.fieldPath}/${valueFrom?.configMapKeyRef?.key ?? ''}`,
    ]),
  );
}

export const gateCombinations = [0, 1, 2, 3, 4, 5, 6, 7].map((bits) => ({
  envoyProxy: (bits & 1) > 0,
  spiffeHelper: (bits & 2) > 0,
  clientRegistration: (bits & 4) > 0,
}));
