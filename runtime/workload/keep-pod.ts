/**
 * Strips a pod down before it is cached, to save memory. It keeps the metadata, the operator's annotations, container
 * names and ports, addresses and readiness. Code that reads another field from a cached pod must add that field here.
 */

import type { Container, ContainerPort, Pod } from '../api/kubernetes.ts';
import { annotations, healthPort, containers as injected } from '../api/names.ts';
import { quarantineVariable } from '../api/sidecar-stream.ts';
import { withoutUndefined } from '../encoding/json.ts';
import { isTcp } from './ports.ts';
import { keepReadiness } from './readiness/keep-readiness.ts';

/** Other annotations are dropped, since they can be large. */
const podAnnotations: readonly string[] = [
  annotations.injected,
  annotations.configHash,
  annotations.defaultsHash,
  annotations.settings,
  annotations.follows,
  annotations.cardPath,
];

/**
 * The injected variables that an AgentRuntime can set. They are cached only for pods that an earlier release injected without
 * `annotations.settings`, where they are the only record of the configuration.
 */
export const runtimeVariables: readonly string[] = [
  'AUTHBRIDGE_MODE',
  'MTLS_MODE',
  'KEYCLOAK_URL',
  'KEYCLOAK_REALM',
  'ALLOWED_AUDIENCES',
  'OUTBOUND_TASK_MINUTES',
  'INBOUND_LOGIN_SCOPES',
  'INBOUND_OPEN_POST_PATHS',
  'SPIFFE_TRUST_DOMAIN',
  'OTEL_EXPORTER_OTLP_ENDPOINT',
  'OTEL_EXPORTER_OTLP_PROTOCOL',
  'OTEL_TRACES_SAMPLER',
  'OTEL_TRACES_SAMPLER_ARG',
];

const ourContainers: ReadonlySet<string> = new Set(Object.values(injected));

/** Bounds the ports cached per container, well above what real pods declare. */
const maxPorts = 32;

export function keepPod(pod: Pod): Pod {
  const { managedFields: _, annotations: all, ...metadata } = pod.metadata;
  const ours = podAnnotations.filter((name) => all?.[name] !== undefined).map((name) => [name, all?.[name]]);
  const { initContainers, containers, schedulingGates } = pod.spec;
  const { phase, podIP, podIPs = [] } = pod.status ?? {};
  const hasSettings = all?.[annotations.settings] !== undefined;
  return {
    apiVersion: pod.apiVersion,
    kind: pod.kind,
    metadata: { ...metadata, annotations: Object.fromEntries(ours) },
    spec: {
      ...withoutUndefined({ initContainers: initContainers?.map((each) => keepInitContainer(each, hasSettings)) }),
      ...withoutUndefined({ schedulingGates }),
      containers: containers.map((each) => keepContainer(each, hasSettings)),
    },
    status: {
      ...withoutUndefined({ phase, podIP }),
      ...keepReadiness(pod.status),
      // `podIPs` adds information only for dual-stack pods.
      ...(podIPs.length < 2 ? {} : { podIPs: podIPs.map(({ ip }) => ({ ip })) }),
    },
  };
}

/**
 * Keeps a container's name and TCP ports. An injected container keeps only its health port, the reason of a quarantine
 * and, if the pod has no settings annotation, `runtimeVariables`.
 */
function keepContainer({ name, ports = [], env }: Container, hasSettings: boolean): Container {
  const isOurs = ourContainers.has(name);
  const read = isOurs ? ports.filter((port) => port.name === healthPort) : ports.filter(isTcp);
  const kept = read.slice(0, maxPorts).map(keepPort);
  const variables = isOurs ? keepVariables(env, hasSettings ? [] : runtimeVariables) : {};
  return { name, ...(kept.length === 0 ? {} : { ports: kept }), ...variables };
}

function keepVariables(env: Container['env'], names: readonly string[]): Pick<Container, 'env'> {
  const kept = (env ?? []).filter(({ name }) => name === quarantineVariable || names.includes(name));
  return kept.length === 0 ? {} : { env: kept };
}

/** Only native sidecars keep their ports. Other init containers have exited when the pod is ready. */
function keepInitContainer(container: Container, hasSettings: boolean): Container {
  const { name, restartPolicy } = container;
  if (restartPolicy !== 'Always') return { name };
  const kept = keepContainer(container, hasSettings);
  return kept.ports === undefined && ourContainers.has(name) ? kept : { ...kept, restartPolicy };
}

function keepPort({ name, containerPort }: ContainerPort): ContainerPort {
  return name === undefined || name === '' ? { containerPort } : { name, containerPort };
}
