/** The props of `Agent` and `Tool` and their defaults. */

import type { AgentCardOverrides } from './agent-card.ts';
import type { AgentRuntimeOverrides } from './agent-runtime.ts';
import type { ResourceQuantities } from './props/resource-quantities.ts';
import type { Scheduling } from './props/scheduling.ts';
import type { WorkloadTarget } from './workload-target.ts';

/** Props of `Agent` and `Tool`. */
export interface AgentProps extends Scheduling {
  /**
   * Name of the workload, Service, account and AgentRuntime: at most 63 lower-case letters, digits and dashes, beginning with a letter.
   * @default the construct's id
   */
  readonly name?: string;
  /** Image of the agent. */
  readonly image: string;
  /**
   * Namespace of all objects that the construct creates.
   * @default the chart's namespace
   */
  readonly namespace?: string;
  /**
   * When the kubelet pulls the image.
   * @default 'IfNotPresent'
   */
  readonly imagePullPolicy?: 'Always' | 'IfNotPresent' | 'Never';
  /**
   * Secrets with the credentials of a private registry, in the agent's namespace.
   * @default none
   */
  readonly imagePullSecrets?: readonly string[];
  /**
   * Port on which the agent listens. It is also the Service's port.
   * @default 8080
   */
  readonly port?: number;
  /**
   * Port of the pod to which the Service sends traffic. In mode `proxy-sidecar`, tokens are checked only on the
   * platform's `proxy.inboundPort`.
   * @default `port`, or the proxy's port if the app's settings select the mode `proxy-sidecar`
   */
  readonly targetPort?: number;
  /**
   * Kind of workload. Use a StatefulSet if the pods need stable names.
   * @default 'Deployment'
   */
  readonly kind?: 'Deployment' | 'StatefulSet';
  /**
   * Number of replicas. Omit it if an autoscaler manages them.
   * @default the API server's: 1
   */
  readonly replicas?: number;
  /**
   * Protocols that the agent speaks. Each becomes a label `protocol.rossoctl.io/<name>`.
   * @default ['a2a'] for an agent, none for a tool
   */
  readonly protocols?: readonly string[];
  /**
   * Overrides the image's entry point.
   * @default the image's own
   */
  readonly command?: readonly string[];
  /**
   * Arguments of the command.
   * @default the image's own
   */
  readonly args?: readonly string[];
  /**
   * Environment variables. Each value is a string, or a key of a Secret or ConfigMap, such as `{ secret: 'openai', key:
   * 'api-key' }`. `$(NAME)` in a string is replaced by the value of that variable. In a program, a value may also be an
   * `EnvValue` of cdk8s-plus.
   * @default none
   */
  readonly env?: Readonly<Record<string, string>> | (Readonly<Record<string, EnvValue>> & ReadableAsText) | PlusEnv;
  /**
   * Secrets whose keys become environment variables, for example an API key of a model.
   * @default none
   */
  readonly envFromSecrets?: readonly string[];
  /**
   * ConfigMaps whose keys become environment variables. A key of `envFromSecrets` with the same name wins.
   * @default none
   */
  readonly envFromConfigMaps?: readonly string[];
  /**
   * Whether Kubernetes sets environment variables for each Service in the namespace. Set it to `false` unless your
   * program reads them, because they can collide with its own variables. For example, a Service named `mcp` sets
   * `MCP_PORT=tcp://10.96.0.7:8080`, which breaks a server that expects a port number there.
   * @default Kubernetes' own: true
   */
  readonly enableServiceLinks?: boolean;
  /**
   * Volumes that are mounted in the agent's container.
   * @default only an empty directory at `/tmp`
   */
  readonly volumes?: readonly AgentVolume[];
  /**
   * Requests and limits of the agent's container.
   * @default requests 100m CPU and 128Mi, limit 512Mi
   */
  readonly resources?: ResourceQuantities;
  /**
   * Path of an HTTP probe on `port`. The agent must answer 200 when it is ready.
   * @default a TCP connection to `port`
   */
  readonly healthPath?: string;
  /**
   * How many seconds open calls may continue when a pod is replaced or removed. New calls go to other pods meanwhile, and the agent
   * gets SIGTERM only after this time, even if no call is open. The pod's grace period is 25 seconds longer.
   * @default 5
   */
  readonly drainSeconds?: number;
  /**
   * User ID that the agent runs as. Required if the image's user is root or not numeric. It must not be 0 or the
   * proxy's user ID (1337 unless the platform changes it). Leave it out on OpenShift, which assigns a user.
   * @default the image's own, which must not be root
   */
  readonly user?: number;
  /**
   * Allow writing to the image's file system. `/tmp` is always writable.
   * @default false
   */
  readonly writableRoot?: boolean;
  /**
   * Name of an existing ServiceAccount. An agent's SPIFFE ID is derived from its account, so two agents should not
   * share one.
   * @default a new ServiceAccount for the agent, without a mounted API token
   */
  readonly serviceAccountName?: string;
  /**
   * Additional labels for the workload and its pods. `app.kubernetes.io/name` is reserved for the agent's name.
   * @default none
   */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * PriorityClass of the pods.
   * @default none
   */
  readonly priorityClassName?: string;
  /**
   * A partial pod template that is merged in after the other props. The agent's container is named `agent`.
   * @default none
   */
  readonly podTemplate?: PodTemplatePiece;
  /**
   * Overrides of the platform's configuration for this agent.
   * @default none: the settings of the namespace and the platform apply
   */
  readonly runtime?: AgentRuntimeOverrides;
  /**
   * Adds the scheduling gate `rossoctl.io/protection` to the pod template, so that no pod starts before the platform
   * has decided which sidecars it needs. Set it to false if the operator is older than this package, because that
   * operator may never remove the gate.
   * @default true
   */
  readonly schedulingGate?: boolean;
  /**
   * Declares the AgentCard in the app: `true` for the card that the operator would generate, or an object with
   * overrides. Not allowed for tools.
   * @default false: the operator generates one, as long as the agent speaks a protocol
   */
  readonly card?: boolean | AgentCardOverrides;
}

/** Props of `Agent` and `Tool` for a workload that you made yourself. */
export interface AgentWorkloadProps
  extends Pick<AgentProps, 'targetPort' | 'protocols' | 'runtime' | 'schedulingGate' | 'card'> {
  /**
   * A Deployment, StatefulSet or DaemonSet in this app, as a cdk8s-plus construct or an `ApiObject`. Add its containers
   * before you pass it. The workload gets the protocol labels, and a ServiceAccount if it has none.
   */
  readonly workload: WorkloadTarget;
  /**
   * The workload's Service: a construct of cdk8s-plus, or an `ApiObject`.
   * @default a new one
   */
  readonly service?: WorkloadTarget;
  /**
   * Name of the objects that are created.
   * @default the workload's name
   */
  readonly name?: string;
  /**
   * Port on which the agent listens. It is also the new Service's port.
   * @default the containers' only port, or the one named `a2a` or `http`
   */
  readonly port?: number;
}

/**
 * Intersecting a map type with this type makes values that are read from the map `any`, while values that are written
 * are still checked. This keeps programs compiling that read every value of `env` as a string. No sound type allows
 * both that and writing a `KeyReference`.
 */
// oxlint-disable-next-line typescript/no-explicit-any -- see above
type ReadableAsText = Readonly<Record<string, any>>;

/** Environment variables whose values may also be `EnvValue`s of cdk8s-plus. */
type PlusEnv = Readonly<Record<string, EnvValue | (PlusEnvValue & NoKeyReference)>> & ReadableAsText;

/**
 * Excludes numbers and incomplete `KeyReference`s. They would otherwise be accepted as a `PlusEnvValue`, whose members
 * are all optional.
 */
type NoKeyReference = object & { readonly [Key in keyof KeyReference]?: never };

/** An `EnvValue` of any release of cdk8s-plus, such as `secret.envValue('api-key')`. */
export interface PlusEnvValue {
  /**
   * The literal value.
   * @default none
   */
  readonly value?: string;
  /**
   * The source of the value, like `valueFrom` in a container's `env`.
   * @default none
   */
  readonly valueFrom?: object;
}

/** The value of an environment variable. */
export type EnvValue = string | KeyReference;

/** A key of either a Secret or a ConfigMap in the agent's namespace. */
export interface KeyReference {
  /**
   * Name of the Secret.
   * @default none
   */
  readonly secret?: string;
  /**
   * Name of the ConfigMap.
   * @default none
   */
  readonly configMap?: string;
  /** The key whose value the variable gets. */
  readonly key: string;
  /**
   * Start without the variable if the key does not exist.
   * @default false
   */
  readonly optional?: boolean;
}

/** A volume and its mount. Set exactly one of `secret`, `configMap`, `persistentVolumeClaim` and `emptyDir`. */
export interface AgentVolume {
  /** Name of the volume in the pod. */
  readonly name: string;
  /** Absolute path in the container. */
  readonly mountPath: string;
  /**
   * The file or folder of the volume that is mounted. Kubernetes does not update such a file when its source changes.
   * @default the whole volume
   */
  readonly subPath?: string;
  /**
   * Mount the volume read-only. Secrets and ConfigMaps are always read-only.
   * @default false
   */
  readonly readOnly?: boolean;
  /**
   * Name of a Secret, whose keys become files.
   * @default none
   */
  readonly secret?: string;
  /**
   * Name of a ConfigMap, whose keys become files.
   * @default none
   */
  readonly configMap?: string;
  /**
   * Name of a PersistentVolumeClaim, which all replicas share.
   * @default none
   */
  readonly persistentVolumeClaim?: string;
  /**
   * A directory that lasts as long as the pod: `{}`, or with `medium: 'Memory'` and `sizeLimit`.
   * @default none
   */
  readonly emptyDir?: Readonly<Record<string, string>>;
}

/** A partial pod template, with the same fields as in Kubernetes. */
export interface PodTemplatePiece {
  /**
   * `labels` and `annotations` of the pods.
   * @default none
   */
  readonly metadata?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /**
   * Any fields of the pod's spec.
   * @default none
   */
  readonly spec?: object;
}
