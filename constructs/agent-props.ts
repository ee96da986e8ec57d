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
   * Port the agent listens on; also the Service's port.
   * @default 8080
   */
  readonly port?: number;
  /**
   * Port of the pod that the Service leads to. In mode `proxy-sidecar`, only calls to the platform's `proxy.inboundPort` need a token.
   * @default `port`; the proxy's port if `runtime`, the namespace's defaults or the app's platform set the mode `proxy-sidecar`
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
   * Environment variables: each is text, or a key of a Secret or ConfigMap, such as `{ secret: 'openai', key: 'api-key' }`.
   * `$(NAME)` in a text is replaced by the value of that variable. In a program, a value may also be an `EnvValue` of cdk8s-plus.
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
   * Whether Kubernetes gives the containers variables for each Service of the namespace. Set it to `false` unless the program reads
   * them: a Service named `mcp` causes `MCP_PORT=tcp://10.96.0.7:8080`, on which a server that expects a number there fails.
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
   * An existing ServiceAccount. An agent's SPIFFE ID follows from its account, so two agents should not share one.
   * @default one of the agent's own, without a mounted API token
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
   * A piece of pod template that is merged in after the other props. The agent's container is named `agent`.
   * @default none
   */
  readonly podTemplate?: PodTemplatePiece;
  /**
   * Overrides of the platform's configuration for this agent.
   * @default none: namespace and platform decide
   */
  readonly runtime?: AgentRuntimeOverrides;
  /**
   * Puts the scheduling gate `rossoctl.io/protection` in the pod template, so that no pod starts before the platform has
   * decided on its sidecars. Set it to false for an operator that is older than this package, which would never remove the gate.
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
   * A Deployment, StatefulSet or DaemonSet of this app that has its containers: a construct of cdk8s-plus, or an
   * `ApiObject`. It gets the protocol labels, and a ServiceAccount if it names none.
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
   * Port the agent listens on; also the new Service's port.
   * @default the containers' only port, or the one named `a2a` or `http`
   */
  readonly port?: number;
}

/**
 * In an intersection, this leaves the check of written values as it is, and makes a value that is read `any`. Programs
 * from before `KeyReference` read each one as a string, and no sound type lets both kinds of program compile.
 */
// oxlint-disable-next-line typescript/no-explicit-any -- see above
type ReadableAsText = Readonly<Record<string, any>>;

/** Variables of which some are values of cdk8s-plus. */
type PlusEnv = Readonly<Record<string, EnvValue | (PlusEnvValue & NoKeyReference)>> & ReadableAsText;

/** All members of `PlusEnvValue` are optional, so without this a number or an incomplete `KeyReference` would pass for one. */
type NoKeyReference = object & { readonly [Key in keyof KeyReference]?: never };

/** An `EnvValue` of any release of cdk8s-plus, such as `secret.envValue('api-key')`. */
export interface PlusEnvValue {
  /**
   * The text.
   * @default none
   */
  readonly value?: string;
  /**
   * The source, in Kubernetes' own shape.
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
  /** The key. */
  readonly key: string;
  /**
   * Start without the variable if the key does not exist.
   * @default false
   */
  readonly optional?: boolean;
}

/** A volume and its mount. It has one of `secret`, `configMap`, `persistentVolumeClaim` and `emptyDir`. */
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
   * Mount it read-only. Secrets and ConfigMaps always are.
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

/** Part of a pod template, in Kubernetes' own shape. */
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
