/** The Kubernetes kinds that the runtime reads or writes, and the table of those that an AgentRuntime can target. */

import type { Kind, KubeObject } from '../engine/types.ts';
import type { AgentCard } from './agent-card.ts';
import type { AgentRuntime } from './agent-runtime.ts';
import type * as k8s from './kubernetes.ts';
import { apiVersion } from './names.ts';
import { groupOf } from './target-ref.ts';

function kind<T extends KubeObject>(apiVersion: string, kind: string, plural: string, namespaced = true): Kind<T> {
  return Object.freeze({ apiVersion, kind, plural, namespaced });
}

export const kinds = {
  agentRuntime: kind<AgentRuntime>(apiVersion, 'AgentRuntime', 'agentruntimes'),
  agentCard: Object.freeze({ ...kind<AgentCard>(apiVersion, 'AgentCard', 'agentcards'), atomic: ['card'] }),

  pod: kind<k8s.Pod>('v1', 'Pod', 'pods'),
  configMap: kind<k8s.ConfigMap>('v1', 'ConfigMap', 'configmaps'),
  secret: kind<k8s.Secret>('v1', 'Secret', 'secrets'),
  serviceAccount: kind<k8s.ServiceAccount>('v1', 'ServiceAccount', 'serviceaccounts'),
  resourceQuota: kind<k8s.ResourceQuota>('v1', 'ResourceQuota', 'resourcequotas'),
  service: kind<k8s.Service>('v1', 'Service', 'services'),
  node: kind<k8s.Node>('v1', 'Node', 'nodes', false),
  endpointSlice: kind<k8s.EndpointSlice>('discovery.k8s.io/v1', 'EndpointSlice', 'endpointslices'),
  networkPolicy: kind<k8s.NetworkPolicy>('networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies'),
  namespace: kind<k8s.Namespace>('v1', 'Namespace', 'namespaces', false),

  deployment: kind<k8s.Deployment>('apps/v1', 'Deployment', 'deployments'),
  statefulSet: kind<k8s.StatefulSet>('apps/v1', 'StatefulSet', 'statefulsets'),
  daemonSet: kind<k8s.DaemonSet>('apps/v1', 'DaemonSet', 'daemonsets'),
  /** A template of a StatefulSet or DaemonSet, as it was when pods were made from it. */
  controllerRevision: kind<KubeObject>('apps/v1', 'ControllerRevision', 'controllerrevisions'),
  replicaSet: kind<k8s.ReplicaSet>('apps/v1', 'ReplicaSet', 'replicasets'),
  job: kind<k8s.Job>('batch/v1', 'Job', 'jobs'),
  cronJob: kind<k8s.CronJob>('batch/v1', 'CronJob', 'cronjobs'),

  csiDriver: kind<k8s.CSIDriver>('storage.k8s.io/v1', 'CSIDriver', 'csidrivers', false),
  lease: kind<k8s.Lease>('coordination.k8s.io/v1', 'Lease', 'leases'),
  mutatingWebhookConfiguration: kind<k8s.WebhookConfiguration>(
    'admissionregistration.k8s.io/v1',
    'MutatingWebhookConfiguration',
    'mutatingwebhookconfigurations',
    false,
  ),
  validatingWebhookConfiguration: kind<k8s.WebhookConfiguration>(
    'admissionregistration.k8s.io/v1',
    'ValidatingWebhookConfiguration',
    'validatingwebhookconfigurations',
    false,
  ),
  customResourceDefinition: kind<k8s.CustomResourceDefinition>(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
    'customresourcedefinitions',
    false,
  ),
} as const;

/** What the constructs, the permissions and the webhooks need to know about a kind of workload. */
interface TargetFacts {
  readonly object: Kind;
  /** The abbreviation that kubectl accepts, if there is one. */
  readonly shortName?: string;
  /** The path of the pod template in the object. */
  readonly templatePath: readonly string[];
  /** Whether its pods run until they are replaced. Such a workload can serve calls, and a change of its template restarts it. */
  readonly isLongRunning: boolean;
  /**
   * The ServiceAccount in kube-system of the controller that creates its pods. It is absent if the pods belong to an
   * intermediate object, as those of a Deployment belong to a ReplicaSet.
   */
  readonly controllerAccount?: string;
}

const inSpec = ['spec', 'template'] as const;

const targets = {
  Deployment: { object: kinds.deployment, shortName: 'deploy', templatePath: inSpec, isLongRunning: true },
  StatefulSet: {
    object: kinds.statefulSet,
    shortName: 'sts',
    templatePath: inSpec,
    isLongRunning: true,
    controllerAccount: 'statefulset-controller',
  },
  DaemonSet: {
    object: kinds.daemonSet,
    shortName: 'ds',
    templatePath: inSpec,
    isLongRunning: true,
    controllerAccount: 'daemon-set-controller',
  },
  Job: { object: kinds.job, templatePath: inSpec, isLongRunning: false, controllerAccount: 'job-controller' },
  CronJob: {
    object: kinds.cronJob,
    shortName: 'cj',
    templatePath: ['spec', 'jobTemplate', ...inSpec],
    isLongRunning: false,
  },
} as const satisfies Record<string, TargetFacts>;

export type WorkloadKind = keyof typeof targets;

export interface TargetKind extends TargetFacts {
  readonly kind: WorkloadKind;
  /** The API group. The version in a reference to a workload is ignored. */
  readonly group: string;
}

/** The kinds of workload that an AgentRuntime can target, in the order in which messages list them. */
export const targetKinds: readonly TargetKind[] = Object.entries(targets).map(([kind, facts]) => ({
  ...facts,
  kind: kind as WorkloadKind,
  group: groupOf(facts.object.apiVersion),
}));

/** The names of those kinds as a message lists them: "Deployment, StatefulSet, DaemonSet, Job or CronJob". */
export const anyTargetKind = `${Object.keys(targets).slice(0, -1).join(', ')} or ${Object.keys(targets).at(-1)}`;

/** Returns undefined for an unsupported kind. `apps/v1beta1 Deployment` is supported, and `foo.example/v1 Deployment` is not. */
export function targetKindOf(reference: Pick<Kind, 'apiVersion' | 'kind'>): TargetKind | undefined {
  return targetKinds.find(({ kind, group }) => kind === reference.kind && group === groupOf(reference.apiVersion));
}

/** The resources of some target kinds by API group, as RBAC rules, webhooks and admission policies name them. */
export function targetResources(
  isWanted: (target: TargetKind) => boolean = () => true,
): readonly { readonly apiGroup: string; readonly resources: readonly string[] }[] {
  const wanted = targetKinds.filter(isWanted);
  return [...new Set(wanted.map(({ group }) => group))].map((apiGroup) => ({
    apiGroup,
    resources: wanted.filter(({ group }) => group === apiGroup).map(({ object }) => object.plural),
  }));
}
