/** Finds the objects that an uninstall must remove, regardless of which tool created them. */

import { kinds } from '../../api/kinds.ts';
import type { Deployment, WebhookConfiguration } from '../../api/kubernetes.ts';
import { monitoringKinds } from '../../api/monitoring.ts';
import { configMaps, install, nameOfInstance, operatorPodLabels, policies, webhooks } from '../../api/names.ts';
import { quarantineEntries } from '../../api/quarantine.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { Fields, models } from '../../encoding/wire.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import { ApiError, isNotFound } from '../../engine/errors.ts';
import type { Kind, KubeObject, ObjectMeta, ObjectRef } from '../../engine/types.ts';
import { isMadeByOperator } from '../../features/network-policy/ownership.ts';
import { selectorText } from '../../workload/selector.ts';
import {
  type ChosenInstall,
  chooseInstall,
  type Install,
  type InstallPart,
  type InstallQuery,
  installsIn,
  serviceNamespace,
} from './installs.ts';
import { findMeshNamespaces } from './mesh-labels.ts';

export interface InstalledObjects {
  /** The webhook configurations and admission policies. Without an operator, they would block changes to workloads. */
  readonly gates: readonly ObjectRef[];
  /** The alerts, which would report the operator as down, and the PodMonitors. */
  readonly monitoring: readonly ObjectRef[];
  readonly operators: readonly ObjectRef[];
  /** AgentRuntimes and AgentCards. Only a running controller removes their finalizers. */
  readonly resources: readonly ObjectRef[];
  readonly networkPolicies: readonly ObjectRef[];
  /** Namespaces that the operator has labelled for Istio. */
  readonly meshNamespaces: readonly ObjectMeta[];
  /** How many OAuth clients the operator has registered for these AgentRuntimes. */
  readonly oauthClients: number;
  /** The keys in the quarantine list. */
  readonly closedAgents: readonly string[];
  readonly install: ChosenInstall;
}

/** The namespaces to search. Undefined means all namespaces. */
type Namespaces = readonly string[] | undefined;

const ownLabel = `app.kubernetes.io/name=${operatorPodLabels['app.kubernetes.io/name']}`;
const policyGroup = 'admissionregistration.k8s.io/v1';
const policyKind: Kind = {
  apiVersion: policyGroup,
  kind: 'ValidatingAdmissionPolicy',
  plural: 'validatingadmissionpolicies',
  namespaced: false,
};
const bindingKind: Kind = {
  apiVersion: policyGroup,
  kind: 'ValidatingAdmissionPolicyBinding',
  plural: 'validatingadmissionpolicybindings',
  namespaced: false,
};
type ClusterRoleBinding = KubeObject & Fields<models.V1ClusterRoleBinding, 'subjects'>;
const clusterRoleBindingKind: Kind<ClusterRoleBinding> = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  plural: 'clusterrolebindings',
  namespaced: false,
};

/**
 * `namespace` is the operator's namespace. That namespace and our CRDs may already be gone. Throws `ChoiceError` if it
 * is not clear which install is meant.
 */
export async function findInstalledObjects(
  client: Client,
  namespace?: string,
  more: Omit<InstallQuery, 'namespace'> = {},
): Promise<InstalledObjects> {
  const asked = { ...more, namespace };
  const [installs, bindings, admissionPolicies] = await Promise.all([
    installsFor(client, asked),
    all(client, bindingKind),
    all(client, policyKind),
  ]);
  const chosen = chooseInstall(installs, asked);
  const ours = policiesOf(chosen);
  const isOurs = ({ metadata: { name = '' } }: KubeObject) => ours.includes(name);
  return {
    gates: [
      ...chosen.registrations,
      ...bindings.filter(isOurs).map(ref(bindingKind)),
      ...admissionPolicies.filter(isOurs).map(ref(policyKind)),
    ],
    monitoring: await monitoringIn(client, chosen.namespace),
    operators: chosen.operators,
    resources: await resourcesIn(client, chosen.namespaces),
    networkPolicies: await networkPoliciesIn(client, chosen.namespaces),
    meshNamespaces: await findMeshNamespaces(client, chosen.namespaces),
    oauthClients: await countClients(client, chosen.namespaces),
    closedAgents: await closedAgentsIn(client, chosen.namespace),
    install: chosen,
  };
}

/**
 * A user who may not list these kinds can still uninstall, because the objects block nothing and are deleted with the
 * manifests.
 */
async function monitoringIn(client: Client, namespace: string): Promise<readonly ObjectRef[]> {
  const of = async (kind: Kind) => (await all(client, kind, { namespace, labels: ownLabel })).map(ref(kind));
  try {
    return namespace === ''
      ? []
      : [...(await of(monitoringKinds.prometheusRule)), ...(await of(monitoringKinds.podMonitor))];
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return [];
    throw error;
  }
}

async function closedAgentsIn(client: Client, namespace: string): Promise<readonly string[]> {
  if (namespace === '') return [];
  const list = await liveReader(client).get(kinds.configMap, { namespace, name: configMaps.quarantine.name });
  return quarantineEntries(list).map(({ key }) => key);
}

/** Returns the names of the admission policies to delete. Shared policies are kept while another install exists. */
function policiesOf({ instances, others }: ChosenInstall): readonly string[] {
  const own = instances.filter((instance) => !others.some((other) => other.instances.includes(instance)));
  return [
    ...own.map((instance) => nameOfInstance(policies.labelProtection, instance)),
    ...own.map((instance) => nameOfInstance(policies.cardStatusProtection, instance)),
    ...own.map((instance) => nameOfInstance(policies.dryRunOnly, instance)),
    ...own.map((instance) => nameOfInstance(policies.operatorLimits, instance)),
    ...(others.length > 0 ? [] : [policies.signatureProtection]),
  ];
}

/** Finds every install that still has a webhook configuration or an operator. */
export async function installsFor(client: Client, asked: InstallQuery): Promise<readonly Install[]> {
  const own = asked.namespace ?? install.namespace;
  const [mutating, validating, operators] = await Promise.all([
    all(client, kinds.mutatingWebhookConfiguration),
    all(client, kinds.validatingWebhookConfiguration),
    operatorsIn(client, own),
  ]);
  const registrations = [
    ...mutating.filter(isOurWebhook).map(registered(kinds.mutatingWebhookConfiguration)),
    ...validating.filter(isOurWebhook).map(registered(kinds.validatingWebhookConfiguration)),
  ];
  const places = new Set(registrations.flatMap(({ registration }) => serviceNamespace(registration) ?? []));
  for (const { ref: operator } of operators) places.delete(operator.namespace ?? '');
  const gone: string[] = [];
  for (const namespace of places) {
    const service = await liveReader(client).get(kinds.service, { namespace, name: install.webhookService });
    if (service === undefined) gone.push(namespace);
  }
  return installsIn([...registrations, ...operators], { own, instance: asked.instance, gone });
}

const registered = (kind: Kind) => (registration: WebhookConfiguration) => ({
  ref: refOf(kind, registration),
  registration,
});

/**
 * Finds operator Deployments by label, and in the requested namespace also by name. Any tenant can put those labels on
 * a Deployment, so elsewhere one counts only if its service account has an operator's ClusterRoleBinding.
 */
async function operatorsIn(
  client: Client,
  own: string,
): Promise<readonly (InstallPart & { readonly deployment: Deployment })[]> {
  const [labelled, named, bindings] = await Promise.all([
    all(client, kinds.deployment, { labels: selectorText({ matchLabels: operatorPodLabels }) }),
    liveReader(client).get(kinds.deployment, { namespace: own, name: install.deployment }),
    all(client, clusterRoleBindingKind, { labels: ownLabel }),
  ]);
  const accounts = bindings.flatMap(({ subjects = [] }) =>
    subjects.map(({ namespace, name }) => `${namespace}/${name}`),
  );
  const isTrusted = ({ metadata: { namespace }, spec }: Deployment) =>
    namespace === own || accounts.includes(`${namespace}/${spec.template.spec.serviceAccountName ?? ''}`);
  const isNamed = ({ metadata: { uid } }: Deployment) => uid === named?.metadata.uid;
  const every = [
    ...(named === undefined ? [] : [named]),
    ...labelled.filter((each) => isTrusted(each) && !isNamed(each)),
  ];
  return every.map((deployment) => ({ ref: refOf(kinds.deployment, deployment), deployment }));
}

/** Lists the AgentRuntimes and AgentCards. */
export async function resourcesIn(client: Client, namespaces?: Namespaces): Promise<readonly ObjectRef[]> {
  const [runtimes, cards] = await Promise.all([all(client, kinds.agentRuntime), all(client, kinds.agentCard)]);
  const refs = [...runtimes.map(ref(kinds.agentRuntime)), ...cards.map(ref(kinds.agentCard))];
  return refs.filter((each) => isIn(each, namespaces));
}

/**
 * Counts distinct clients by `clientFor`, because several workloads can share a client and several realms can use the
 * same client ID.
 */
async function countClients(client: Client, namespaces: Namespaces): Promise<number> {
  const runtimes = (await all(client, kinds.agentRuntime)).filter((it) =>
    isIn(refOf(kinds.agentRuntime, it), namespaces),
  );
  return new Set(runtimes.flatMap(({ status }) => (status?.identity?.idpRegistered ? [status.identity.clientFor] : [])))
    .size;
}

/** Lists the NetworkPolicies that the operator created. */
export async function networkPoliciesIn(client: Client, namespaces?: Namespaces): Promise<readonly ObjectRef[]> {
  const made = (await all(client, kinds.networkPolicy)).filter(isMadeByOperator);
  const refs = made.map(ref(kinds.networkPolicy));
  return refs.filter((each) => isIn(each, namespaces));
}

function isIn({ namespace = '' }: ObjectRef, namespaces: Namespaces): boolean {
  return namespaces === undefined || namespaces.includes(namespace);
}

/** Matches on the webhook names, because an older install may have named the configuration differently. */
function isOurWebhook({ webhooks: entries = [] }: WebhookConfiguration): boolean {
  const names = Object.values(webhooks).map(({ name }): string => name);
  return entries.some(({ name }) => names.includes(name));
}

/** Returns an empty list if the cluster does not serve the kind. */
async function all<T extends KubeObject>(client: Client, kind: Kind<T>, more: Parameters<Client['list']>[1] = {}) {
  try {
    return (await client.list(kind, more)).items;
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}

const ref = (kind: Kind) => (object: KubeObject) => refOf(kind, object);

function refOf(kind: Kind, object: KubeObject): ObjectRef {
  return { kind, ...keyOf(object), uid: object.metadata.uid };
}

export async function removeAll(
  client: Client,
  refs: readonly ObjectRef[],
  report: (line: string) => void,
): Promise<void> {
  for (const ref of refs) {
    await remove(client, ref);
    report(`${textOf(ref)} deleted`);
  }
}

export async function remove(client: Client, ref: ObjectRef): Promise<void> {
  try {
    await client.remove(ref);
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** Formats a reference, as in `NetworkPolicy team1/weather-signature-policy`. */
export function textOf({ kind: { kind }, namespace, name }: ObjectRef): string {
  return `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
}
