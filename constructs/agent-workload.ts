/**
 * Builds the Deployment or StatefulSet of an `Agent` or `Tool`, and the spec of its Service. These are ordinary
 * Kubernetes objects with a protocol label. The operator adds the sidecars later.
 */

import { isDeepStrictEqual } from 'node:util';
import { ApiObject, type ApiObjectMetadata, Lazy } from 'cdk8s';
import type { Construct } from 'constructs';
import { annotations, labels } from '../runtime/api/names.ts';
import type { AgentProps, AgentVolume, EnvValue } from './agent-props.ts';
import { mergePodTemplate } from './merge-pod-template.ts';
import { schedulingSpec } from './props/scheduling.ts';

type Json = Readonly<Record<string, unknown>>;
type Labels = Readonly<Record<string, string>>;

/** Props with the default name filled in. */
export type NamedAgentProps = AgentProps & { readonly name: string };

/** The differences between an agent and a tool. */
export interface AgentShape {
  readonly defaultProtocols: readonly string[];
  /** Name of the port: the platform finds an agent's card at the port named `a2a`. */
  readonly portName: string;
}

const defaultPort = 8080;

export const containerName = 'agent';

/** This is also the minimum, because requests keep arriving until every node knows that the pod is terminating. */
export const defaultDrainSeconds = 5;

/**
 * The time between SIGTERM and SIGKILL. It equals Kubernetes' default grace period of 30 seconds minus the default
 * drain time.
 */
const exitSeconds = 25;

/**
 * Returns a `preStop` hook that delays SIGTERM, because many servers close their open streams as soon as they get the
 * signal.
 */
const lifecycleOf = (seconds = defaultDrainSeconds) => ({ preStop: { sleep: { seconds } } });

interface PatchedPod {
  readonly terminationGracePeriodSeconds?: number;
  readonly containers?: readonly { lifecycle?: { preStop?: unknown } }[];
}

/**
 * The Deployment or StatefulSet. It drops the default `preStop` sleep if a patch shortens the grace period to that length
 * or less, because Kubernetes rejects a sleep longer than the grace period.
 */
export class AgentWorkload extends ApiObject {
  readonly #pieces: (() => Json)[];

  constructor(scope: Construct, metadata: ApiObjectMetadata, props: NamedAgentProps, shape: AgentShape) {
    const { name, kind = 'Deployment', replicas } = props;
    const pieces: (() => Json)[] = [];
    const own = podTemplate(props, shape);
    const spec = {
      replicas,
      ...(kind === 'StatefulSet' ? { serviceName: name } : {}),
      selector: { matchLabels: agentSelector(props) },
      template: Lazy.any({ produce: () => pieces.reduce((all, piece) => mergePodTemplate(all, piece()), own) }),
    };
    super(scope, 'workload', { apiVersion: 'apps/v1', kind, metadata, spec });
    this.#pieces = pieces;
  }

  /** Registers a partial pod template. It is merged at synthesis, after the props and before JSON patches. */
  merge(piece: () => Json): void {
    this.#pieces.push(piece);
  }

  override toJson(): unknown {
    const json = super.toJson() as { readonly spec?: { readonly template?: { readonly spec?: PatchedPod } } };
    const { terminationGracePeriodSeconds: grace, containers = [] } = json.spec?.template?.spec ?? {};
    if ((grace ?? Infinity) > defaultDrainSeconds) return json;
    const lifecycle = lifecycleOf();
    for (const each of containers) {
      if (isDeepStrictEqual(each.lifecycle, lifecycle)) delete each.lifecycle;
      else if (isDeepStrictEqual(each.lifecycle?.preStop, lifecycle.preStop)) delete each.lifecycle?.preStop;
    }
    return json;
  }
}

const defaultResources = { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '512Mi' } } as const;

/** The selector of the workload and its Service. It never depends on the construct's path. */
export function agentSelector({ name }: NamedAgentProps): Labels {
  return { 'app.kubernetes.io/name': name };
}

/** Only the presence of a protocol label matters, so its value is empty. */
export function protocolLabels({ protocols }: Pick<AgentProps, 'protocols'>, shape: AgentShape): Labels {
  return Object.fromEntries(
    (protocols ?? shape.defaultProtocols).map((name) => [`${labels.protocolPrefix}${name}`, '']),
  );
}

/** Labels of the workload and its pods. */
export function agentLabels(props: NamedAgentProps, shape: AgentShape): Labels {
  return { ...props.labels, ...agentSelector(props), ...protocolLabels(props, shape) };
}

/** Returns the skills annotation if valid skills are declared. The `AgentRuntime` construct reports invalid skills. */
export function agentAnnotations({ runtime }: Pick<AgentProps, 'runtime'>): Labels | undefined {
  const skills: unknown = runtime?.skills;
  if (!Array.isArray(skills) || !skills.every((skill) => typeof skill === 'string')) return undefined;
  return { [annotations.skills]: JSON.stringify(skills) };
}

export function agentAccount({ serviceAccountName, name }: NamedAgentProps): string {
  return serviceAccountName ?? name;
}

export function optsOutOfProxy({ labels: own = {} }: Pick<AgentProps, 'labels'>): boolean {
  return own[labels.inject] === 'disabled' || own[labels.envoyProxyInject] === 'false';
}

export function serviceSpec(selector: Json, port: unknown, targetPort: unknown, { portName }: AgentShape): Json {
  return { selector, ports: [{ name: portName, port, targetPort, protocol: 'TCP', appProtocol: 'http' }] };
}

function podTemplate(props: NamedAgentProps, shape: AgentShape): Json {
  const own = { metadata: { labels: agentLabels(props, shape) }, spec: podSpec(props, shape) };
  return [...(props.volumes ?? []).map(volumePiece), { ...props.podTemplate }].reduce(mergePodTemplate, own);
}

/**
 * Returns a partial pod template with one volume and its mount. Because it is merged, it can replace the default mount
 * at `/tmp`.
 */
function volumePiece({ name, mountPath, subPath, readOnly, ...source }: AgentVolume): Json {
  const { secret, configMap, persistentVolumeClaim: claimName, emptyDir } = source;
  const volume = {
    name,
    secret: secret && { secretName: secret },
    configMap: configMap && { name: configMap },
    persistentVolumeClaim: claimName && { claimName },
    emptyDir,
  };
  const volumeMounts = [{ name, mountPath, subPath, readOnly }];
  return { spec: { volumes: [volume], containers: [{ name: containerName, volumeMounts }] } };
}

/**
 * Returns a pod spec that meets the Pod Security level "restricted". If `user` is not set, it also meets OpenShift's
 * `restricted-v2`.
 */
function podSpec(props: NamedAgentProps, shape: AgentShape): Json {
  const { user, drainSeconds } = props;
  return {
    serviceAccountName: agentAccount(props),
    automountServiceAccountToken: false,
    enableServiceLinks: props.enableServiceLinks,
    imagePullSecrets: props.imagePullSecrets?.map((name) => ({ name })),
    priorityClassName: props.priorityClassName,
    terminationGracePeriodSeconds: drainSeconds === undefined ? undefined : drainSeconds + exitSeconds,
    ...schedulingSpec(props, agentSelector(props)),
    securityContext: {
      runAsNonRoot: true,
      ...(user === undefined ? {} : { runAsUser: user, runAsGroup: user, fsGroup: user }),
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container(props, shape)],
    volumes: [{ name: 'tmp', emptyDir: {} }],
  };
}

function container(props: NamedAgentProps, { portName }: AgentShape): Json {
  const {
    env = {},
    envFromSecrets = [],
    envFromConfigMaps = [],
    port = defaultPort,
    resources = defaultResources,
  } = props;
  const envFrom = [
    ...envFromConfigMaps.map((name) => ({ configMapRef: { name } })),
    ...envFromSecrets.map((name) => ({ secretRef: { name } })),
  ];
  return {
    name: containerName,
    image: props.image,
    imagePullPolicy: props.imagePullPolicy ?? 'IfNotPresent',
    command: props.command,
    args: props.args,
    env: referencedFirst({ PORT: String(port), ...env }).map(([name, value]) => variable(name, value)),
    ...(envFrom.length === 0 ? {} : { envFrom }),
    ports: [{ name: portName, containerPort: port, protocol: 'TCP' }],
    resources,
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: !(props.writableRoot ?? false),
      capabilities: { drop: ['ALL'] },
    },
    ...probes(props, portName),
    lifecycle: lifecycleOf(props.drainSeconds),
    volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
  };
}

/**
 * Orders the variables so that each comes after the variables that it references. Kubernetes expands `$(NAME)` only if
 * NAME is defined earlier, and the user's order may be lost because Pulumi sorts the keys of a stack's configuration.
 */
function referencedFirst(env: Readonly<Record<string, EnvValue>>): readonly (readonly [string, EnvValue])[] {
  const waiting = new Map(Object.entries(env));
  const take = (name: string): (readonly [string, EnvValue])[] => {
    const value = waiting.get(name) as EnvValue;
    if (!waiting.delete(name)) return [];
    // `$$` is an escaped dollar sign.
    const references = typeof value === 'string' ? [...value.matchAll(/\$\$|\$\(([^)]+)\)/g)] : [];
    return [...references.flatMap(([, other = '']) => take(other)), [name, value]];
  };
  return Object.keys(env).flatMap(take);
}

function variable(name: string, value: EnvValue): Json {
  if (typeof value !== 'object') return { name, value };
  const { secret, configMap, ...key } = value;
  const source = secret === undefined ? 'configMapKeyRef' : 'secretKeyRef';
  return { name, valueFrom: { [source]: { name: secret ?? configMap, ...key } } };
}

/** Allows two minutes for startup. After that, an unresponsive agent gets no traffic but is never restarted. */
function probes({ healthPath }: AgentProps, port: string): Json {
  const check = healthPath === undefined ? { tcpSocket: { port } } : { httpGet: { path: healthPath, port } };
  return {
    startupProbe: { ...check, periodSeconds: 2, failureThreshold: 60 },
    readinessProbe: { ...check, periodSeconds: 10, timeoutSeconds: 3, failureThreshold: 3 },
  };
}
