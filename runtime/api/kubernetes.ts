/**
 * Types for the built-in Kubernetes objects that we read or write, derived from the models of `@kubernetes/client-node`.
 * Large models are narrowed to the fields that we use. At run time, objects keep all their other fields.
 */

import type { Fields, models, Wire } from '../encoding/wire.ts';
import type { KubeObject, ObjectMeta } from '../engine/types.ts';

// Containers

export type EnvVar = Wire<models.V1EnvVar>;
export type SecurityContext = Wire<models.V1SecurityContext>;
export type Probe = Wire<models.V1Probe>;
/** A lifecycle hook: `postStart` or `preStop`. */
export type Hook = Wire<models.V1LifecycleHandler>;
export type ContainerPort = Wire<models.V1ContainerPort>;
export type VolumeMount = Wire<models.V1VolumeMount>;
export type ResourceRequirements = Fields<models.V1ResourceRequirements, 'requests' | 'limits'>;
export type Container = Fields<
  models.V1Container,
  | 'name'
  | 'image'
  | 'imagePullPolicy'
  | 'command'
  | 'args'
  | 'env'
  | 'envFrom'
  | 'ports'
  | 'resources'
  | 'securityContext'
  | 'volumeMounts'
  | 'startupProbe'
  | 'livenessProbe'
  | 'readinessProbe'
  | 'lifecycle'
  | 'terminationMessagePolicy'
  | 'restartPolicy'
>;

// Pods

export type Volume = Wire<models.V1Volume>;
export type Affinity = Fields<models.V1Affinity, 'nodeAffinity'>;
export type NodeRequirement = Wire<models.V1NodeSelectorRequirement>;
export type PodCondition = Wire<models.V1PodCondition>;
export type ContainerState = Wire<models.V1ContainerState>;
export type ContainerStatus = Fields<
  models.V1ContainerStatus,
  'name' | 'ready' | 'started' | 'restartCount' | 'state' | 'lastState'
>;

type PodSpecField =
  | 'serviceAccountName'
  | 'os'
  | 'runtimeClassName'
  | 'nodeSelector'
  | 'affinity'
  | 'schedulingGates'
  | 'imagePullSecrets'
  | 'hostUsers'
  | 'hostNetwork'
  | 'shareProcessNamespace'
  | 'volumes'
  | 'resources'
  | 'securityContext';

export interface PodSpec extends Fields<models.V1PodSpec, PodSpecField> {
  readonly initContainers?: readonly Container[];
  readonly containers: readonly Container[];
}

export interface PodStatus extends Fields<models.V1PodStatus, 'phase' | 'conditions' | 'podIP' | 'podIPs'> {
  readonly initContainerStatuses?: readonly ContainerStatus[];
  readonly containerStatuses?: readonly ContainerStatus[];
}

export interface Pod extends KubeObject {
  readonly spec: PodSpec;
  readonly status?: PodStatus;
}

export interface PodTemplate {
  readonly metadata?: ObjectMeta;
  readonly spec: PodSpec;
}

// Workloads

/** The models make a workload's `spec` and its pod template's `spec` optional, but the API server requires both. */
interface WithTemplate {
  readonly template: PodTemplate;
}

export type LabelSelector = Wire<models.V1LabelSelector>;
export type WorkloadCondition = Wire<models.V1DeploymentCondition | models.V1JobCondition>;

export interface Deployment extends KubeObject, Fields<models.V1Deployment, 'status'> {
  readonly spec: WithTemplate &
    Fields<models.V1DeploymentSpec, 'replicas' | 'paused' | 'progressDeadlineSeconds' | 'selector'>;
}

export interface StatefulSet extends KubeObject {
  readonly spec: WithTemplate & Fields<models.V1StatefulSetSpec, 'replicas' | 'selector' | 'updateStrategy'>;
  readonly status?: Partial<Wire<models.V1StatefulSetStatus>>;
}

export interface DaemonSet extends KubeObject {
  readonly spec: WithTemplate & Fields<models.V1DaemonSetSpec, 'selector' | 'updateStrategy'>;
  readonly status?: Partial<Wire<models.V1DaemonSetStatus>>;
}

export interface Job extends KubeObject, Fields<models.V1Job, 'status'> {
  readonly spec: WithTemplate & Fields<models.V1JobSpec, 'suspend' | 'selector'>;
}

export interface CronJob extends KubeObject {
  readonly spec: Fields<models.V1CronJobSpec, 'schedule'> & {
    readonly jobTemplate: { readonly metadata?: ObjectMeta; readonly spec: WithTemplate };
  };
}

export interface ReplicaSet extends KubeObject {
  readonly spec?: Partial<WithTemplate> & Fields<models.V1ReplicaSetSpec, 'replicas'>;
}

// Networking

export type ServicePort = Wire<models.V1ServicePort>;
export type Service = KubeObject & Fields<models.V1Service, 'spec'>;
export type EndpointSlice = KubeObject & Fields<models.V1EndpointSlice, 'addressType' | 'endpoints' | 'ports'>;
export type NetworkPolicyPeer = Wire<models.V1NetworkPolicyPeer>;
export type NetworkPolicyPort = Wire<models.V1NetworkPolicyPort>;
/** A rule of either direction. Only an ingress rule has `from`, and only an egress rule has `to`. */
export type NetworkPolicyRule = Wire<models.V1NetworkPolicyIngressRule> & Wire<models.V1NetworkPolicyEgressRule>;

export interface NetworkPolicy extends KubeObject {
  readonly spec?: Fields<models.V1NetworkPolicySpec, 'policyTypes'> & {
    /** Optional in the model, but the API server always returns it. */
    readonly podSelector: LabelSelector;
    readonly ingress?: readonly NetworkPolicyRule[];
    readonly egress?: readonly NetworkPolicyRule[];
  };
}

// Other kinds

export type ConfigMap = KubeObject & Fields<models.V1ConfigMap, 'data' | 'binaryData'>;
export type Secret = KubeObject & Fields<models.V1Secret, 'type' | 'data'>;
export type ResourceQuota = KubeObject & Fields<models.V1ResourceQuota, 'spec' | 'status'>;
export type QuotaScope = Wire<models.V1ScopedResourceSelectorRequirement>;
export type Lease = KubeObject & Fields<models.V1Lease, 'spec'>;
export type Namespace = KubeObject;
export type ServiceAccount = KubeObject;
export type CSIDriver = KubeObject;

export interface Node extends KubeObject {
  readonly status?: { readonly nodeInfo?: Partial<Fields<models.V1NodeSystemInfo, 'kubeletVersion'>> };
}

/** The `spec` is untyped because the library renames schema keywords such as `x-kubernetes-list-type`. */
export interface CustomResourceDefinition extends KubeObject {
  readonly spec?: Readonly<Record<string, unknown>>;
}

/** The fields that we read are the same in mutating and validating webhooks. */
export type WebhookEntry = Fields<
  models.V1ValidatingWebhook,
  'name' | 'failurePolicy' | 'namespaceSelector' | 'clientConfig'
>;

export interface WebhookConfiguration extends KubeObject {
  readonly webhooks?: readonly WebhookEntry[];
}

/** Compiles only if `Ours` can be assigned to `Model`. */
type Conforming<Ours extends Model, Model> = Ours;

/**
 * `ObjectMeta` is written by hand, because the package's published declarations include it and must not depend on the
 * library. This type makes the compiler check that the model has each of its fields, with a matching type.
 */
export type CheckedObjectMeta = Conforming<
  Omit<ObjectMeta, 'managedFields'>,
  Fields<models.V1ObjectMeta, keyof ObjectMeta>
>;
