/** Builds test workloads of every supported kind as a user would write them, and the AgentRuntimes that target them. */

import { type AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { kinds, type WorkloadKind } from '../../runtime/api/kinds.ts';
import { apiVersion, configMaps, install, labels } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Kind, KubeObject } from '../../runtime/engine/types.ts';

/** Any object that a test writes. The API server validates it, so our types do not. */
export type Written = KubeObject & Readonly<Record<string, unknown>>;

export interface WorkloadOptions {
  /** Defaults to 0, so that a rollout completes as soon as the workload's controller has seen it. */
  readonly replicas?: number;
  /** Extra fields for the pod spec. */
  readonly pod?: Readonly<Record<string, unknown>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly image?: string;
}

function template(name: string, { pod, labels: more = {}, image = 'example.test/agent:1' }: WorkloadOptions) {
  const containers = [{ name: 'agent', image, ports: [{ containerPort: 8080 }] }];
  return { metadata: { labels: { app: name, ...more } }, spec: { containers, ...pod } };
}

/** Builds the `spec` of each workload kind around the pod template. */
const specs: Readonly<Record<WorkloadKind, (name: string, options: WorkloadOptions) => object>> = {
  Deployment: (name, options) => ({
    replicas: options.replicas ?? 0,
    selector: { matchLabels: { app: name } },
    template: template(name, options),
  }),
  StatefulSet: (name, options) => ({
    replicas: options.replicas ?? 0,
    serviceName: name,
    selector: { matchLabels: { app: name } },
    template: template(name, options),
  }),
  DaemonSet: (name, options) => ({
    selector: { matchLabels: { app: name } },
    template: template(name, options),
  }),
  Job: (name, options) => ({ suspend: true, template: template(name, neverRestarted(options)) }),
  CronJob: (name, options) => ({
    // 29 February is the rarest date that cron can express, so the job does not run during a test.
    schedule: '37 3 29 2 *',
    jobTemplate: { spec: { template: template(name, neverRestarted(options)) } },
  }),
};

function neverRestarted(options: WorkloadOptions): WorkloadOptions {
  return { ...options, pod: { restartPolicy: 'Never', ...options.pod } };
}

export const workloadKinds: Readonly<Record<WorkloadKind, Kind>> = {
  Deployment: kinds.deployment,
  StatefulSet: kinds.statefulSet,
  DaemonSet: kinds.daemonSet,
  Job: kinds.job,
  CronJob: kinds.cronJob,
};

/** A workload without any label of ours. */
export function workload(kind: WorkloadKind, namespace: string, name: string, options: WorkloadOptions = {}): Written {
  return {
    apiVersion: workloadKinds[kind].apiVersion,
    kind,
    metadata: { namespace, name, labels: { app: name } },
    spec: specs[kind](name, options),
  };
}

/** Builds an AgentRuntime that targets the workload and has the same name. */
export function runtimeFor(
  { apiVersion: targetVersion, kind, metadata }: KubeObject,
  spec: Partial<AgentRuntime['spec']> = {},
): AgentRuntime & Written {
  const { namespace, name = '' } = metadata;
  return {
    apiVersion,
    kind: 'AgentRuntime',
    metadata: { namespace: namespace ?? '', name },
    spec: { type: 'agent', targetRef: { apiVersion: targetVersion, kind, name }, ...spec },
  } as AgentRuntime & Written;
}

function installedConfigMap({ name, key }: { readonly name: string; readonly key: string }, text: string): Written {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: install.namespace, name },
    data: { [key]: text },
  };
}

export const platformConfig = (text: string): Written => installedConfigMap(configMaps.platform, text);
export const featureGates = (text: string): Written => installedConfigMap(configMaps.gates, text);

/** Builds the ConfigMap that holds a namespace's defaults, with `text` as its `config.yaml`. */
export function namespaceDefaults(namespace: string, text: string): Written {
  const metadata = { namespace, name: 'defaults', labels: { [labels.defaults]: 'true' } };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'config.yaml': text } };
}

/** Applies a ConfigMap as the installer, even if another field manager wrote it before. */
export async function putConfigMap(client: Client, body: Written): Promise<void> {
  await client.apply({ kind: kinds.configMap, body }, { fieldManager: 'installer' });
}

/** Creates a namespace, without waiting for its default ServiceAccount. */
export async function createNamespace(
  client: Client,
  name: string,
  more: Readonly<Record<string, string>> = {},
): Promise<string> {
  await client.create(kinds.namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: more } });
  return name;
}
