/** The objects of one agent as a cluster without controllers and kubelets has them: a Deployment, its ReplicaSet, pods, a Service. */

import type { AgentCard } from '../../runtime/api/agent-card.ts';
import type { WorkloadKind } from '../../runtime/api/kinds.ts';
import type { ContainerPort } from '../../runtime/api/kubernetes.ts';
import { apiVersion } from '../../runtime/api/names.ts';
import type { KubeObject, OwnerReference } from '../../runtime/engine/types.ts';
import { type Written, workload } from '../support/workload-objects.ts';

type Labels = Readonly<Record<string, string>>;

const enrolled: Labels = { 'rossoctl.io/type': 'agent' };
const agentLabels: Labels = { ...enrolled, 'protocol.rossoctl.io/a2a': '' };
const image = 'example.test/agent:1';

export interface WorkloadOptions {
  readonly kind?: WorkloadKind;
  readonly labels?: Labels;
}

export function agentWorkload(kind: WorkloadKind, namespace: string, name: string, labels = agentLabels): Written {
  return {
    ...workload(kind, namespace, name, { replicas: 1, labels: enrolled }),
    metadata: { namespace, name, labels },
  };
}

export function replicaSet(deployment: KubeObject, hash = '7d9f8c6b5'): Written {
  const { namespace = '', name = '' } = deployment.metadata;
  const labels = { ...enrolled, 'pod-template-hash': hash };
  const metadata = { namespace, name: `${name}-${hash}`, labels, ownerReferences: [ownerOf(deployment)] };
  return { ...agentWorkload('Deployment', namespace, name), kind: 'ReplicaSet', metadata };
}

export interface PodOptions {
  /** Default: the workload, or its newest ReplicaSet. */
  readonly owner?: KubeObject;
  readonly ip?: string;
  readonly isReady?: boolean;
  readonly ports?: readonly ContainerPort[];
  readonly sidecarPorts?: readonly ContainerPort[];
}

export function pod(owner: KubeObject, app: string, name: string, { ports, sidecarPorts }: PodOptions): Written {
  const { namespace } = owner.metadata;
  const hash = owner.metadata.labels?.['pod-template-hash'];
  const labels = { ...enrolled, app, ...(hash && { 'pod-template-hash': hash }) };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, labels, ownerReferences: [ownerOf(owner)] },
    spec: {
      automountServiceAccountToken: false,
      containers: [{ name: 'agent', image, ports }],
      initContainers: sidecarPorts && [{ name: 'side', image, restartPolicy: 'Always', ports: sidecarPorts }],
    },
  };
}

export function service(namespace: string, name: string, more: object): Written {
  const spec = { selector: { app: name }, ports: [{ name: 'http', port: 8080 }], ...more };
  return { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec };
}

/** The period is long, so that no stall ends a verdict. Tests move the clock instead of waiting for it. */
export function agentCard(namespace: string, name: string, spec: Partial<AgentCard['spec']> = {}): AgentCard {
  const targetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name };
  return {
    apiVersion,
    kind: 'AgentCard',
    metadata: { namespace, name },
    spec: { targetRef, syncPeriod: '1m', ...spec },
  };
}

/** What an agent of that name serves, unsigned. */
export function cardOf(name: string, more: object = {}) {
  return {
    name,
    description: `The agent ${name}`,
    version: '1.0.0',
    supportedInterfaces: [{ url: `http://${name}.test/`, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }],
    capabilities: {},
    defaultInputModes: ['text/plain'],
    defaultOutputModes: ['text/plain'],
    skills: [],
    ...more,
  };
}

export function ownerOf({ apiVersion: version, kind, metadata }: KubeObject): OwnerReference {
  return { apiVersion: version, kind, name: metadata.name ?? '', uid: metadata.uid ?? '', controller: true };
}
