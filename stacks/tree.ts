/** Lays out manifests as files: one per object, in folders whose names sort in apply order. */

import { ApiObject, type App } from 'cdk8s';
import { grouped } from '../constructs/group-by.ts';
import { bundledKeycloak } from '../runtime/api/bundled-keycloak.ts';
import { operatorPodLabels } from '../runtime/api/names.ts';
import { yamlText } from '../runtime/encoding/yaml-text.ts';

/** A Kubernetes object, as synthesized. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

/**
 * The group of each kind. Policies and webhooks come after the operator, because they block requests while it is not
 * running. Kinds that are not listed belong to the user and come last.
 */
const groups: Readonly<Record<string, string>> = {
  Namespace: '00-namespaces',
  CustomResourceDefinition: '10-crds',
  ConfigMap: '20-configuration',
  ServiceAccount: '30-rbac',
  ClusterRole: '30-rbac',
  ClusterRoleBinding: '30-rbac',
  Role: '30-rbac',
  RoleBinding: '30-rbac',
  FlowSchema: '30-rbac',
  ResourceQuota: '30-rbac',
  Issuer: '40-operator',
  Certificate: '40-operator',
  Deployment: '40-operator',
  PodDisruptionBudget: '40-operator',
  Service: '50-service',
  ValidatingAdmissionPolicy: '60-policy',
  ValidatingAdmissionPolicyBinding: '60-policy',
  SecurityContextConstraints: '60-policy',
  MutatingWebhookConfiguration: '70-webhooks',
  ValidatingWebhookConfiguration: '70-webhooks',
  PodMonitor: '75-monitoring',
  PrometheusRule: '75-monitoring',
};
const operatorGroup = '40-operator';
const otherGroup = '80-workloads';

/** The folder for a kind of platform object. */
export function groupOf(kind: string): string {
  return groups[kind] ?? otherGroup;
}

const nameLabel = 'app.kubernetes.io/name';

/** A label selector for everything except the operator's own objects. */
export const notOperatorSelector = `${nameLabel}!=${operatorPodLabels[nameLabel]}`;

/** Whether the object is the operator's own, by its name label. */
export function isOperator({ metadata }: Manifest): boolean {
  return metadata.labels?.[nameLabel] === operatorPodLabels[nameLabel];
}

/**
 * Objects of these kinds go into the user's group unless they belong to the operator. An agent's Deployment must be
 * applied together with its AgentRuntime, because it may need its sidecars to become ready.
 */
const usersKinds = ['Deployment', 'FlowSchema', 'ResourceQuota', 'PodMonitor', 'PrometheusRule'];

/** A label selector for the objects of the bundled Keycloak. */
export const keycloakSelector = `${nameLabel}=${bundledKeycloak.name}`;

/**
 * Whether the object is part of the bundled Keycloak and moves up into the operator's group, because Keycloak starts
 * slowly. Its Service and volume claim move too. Otherwise a tool that waits for each group would wait for a pod that
 * cannot start.
 */
export function isBesideOperator({ kind, metadata }: Manifest): boolean {
  return metadata.labels?.[nameLabel] === bundledKeycloak.name && groupOf(kind) >= operatorGroup;
}

function groupOfObject(manifest: Manifest): string {
  if (isBesideOperator(manifest)) return operatorGroup;
  return usersKinds.includes(manifest.kind) && !isOperator(manifest) ? otherGroup : groupOf(manifest.kind);
}

/** A set of objects that are applied together. */
export interface Group {
  readonly name: string;
  /** Its position in the apply order, 0 to 99: the two digits of its name. */
  readonly order: number;
  /** Whether it holds the user's own objects. */
  readonly isOther: boolean;
  readonly kinds: readonly string[];
}

/** The groups that these objects are in, first to last. */
export function groupsOf(manifests: readonly Manifest[]): readonly Group[] {
  return [...grouped(manifests, groupOfObject)]
    .map(([name, members]) => ({
      name,
      order: Number(name.slice(0, 2)),
      isOther: name === otherGroup,
      kinds: [...new Set(members.map(({ kind }) => kind))].sort(),
    }))
    .sort((a, b) => a.order - b.order);
}

/** A file of the tree: its path, with `/`, and its text. */
export interface TreeFile {
  readonly path: string;
  readonly text: string;
}

function pathOf(manifest: Manifest): string {
  const { kind, metadata } = manifest;
  const folder = `${groupOfObject(manifest)}/${metadata.namespace ?? '_cluster'}`;
  return `${folder}/${kind.toLowerCase()}-${metadata.name.replaceAll(/[^A-Za-z0-9._-]/g, '_')}.yaml`;
}

/** The key of the app metadata that names the source of its settings, for messages. */
export const readFrom = 'rossoctl:read-from';

/**
 * Validates the app once (`Chart.toJson` would do so per chart) and synthesizes its objects. Throws on validation
 * errors, naming the settings' source, and on objects that would share a file.
 */
export function objectsOf(app: App): ReadonlyMap<ApiObject, Manifest> {
  const constructs = app.node.findAll();
  const problems = constructs.flatMap(({ node }) => node.validate().map((problem) => `[${node.path}] ${problem}`));
  if (problems.length > 0) {
    const { data: where } = app.node.metadata.find(({ type }) => type === readFrom) ?? {};
    const place = typeof where === 'string' ? `${where}: ` : '';
    throw new Error(`${place}Validation failed with the following errors:\n  ${problems.join('\n  ')}`);
  }
  const objects = constructs.filter((each) => ApiObject.isApiObject(each));
  const manifests = new Map(objects.map((object) => [object, object.toJson() as Manifest]));
  const doubled = [...grouped([...manifests.values()], pathOf)].find(([, same]) => same.length > 1);
  if (doubled !== undefined)
    throw new Error(`the app has ${doubled[1].length} objects for ${doubled[0]}: give each its own name`);
  return manifests;
}

/** Every object of the app, in the order to apply. Throws what `objectsOf` throws. */
export function manifestsOf(app: App): readonly Manifest[] {
  const byPath = new Map([...objectsOf(app).values()].map((manifest) => [pathOf(manifest), manifest]));
  return [...byPath].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, manifest]) => manifest);
}

/**
 * Reduces objects to kind and name. A field manager that applies these gives up all its fields; those that no other
 * manager owns are removed.
 */
export function identitiesOf(manifests: readonly Manifest[]): readonly Manifest[] {
  return manifests.map(({ apiVersion, kind, metadata: { name, namespace } }) => ({
    apiVersion,
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
  }));
}

/** The objects as one YAML stream, in the order to apply. */
export function streamOf(manifests: readonly Manifest[]): string {
  return yamlText(...manifests);
}

/**
 * Lays the objects out as files, with a `Kustomization` in the root and in each group. kustomize accepts that name,
 * whereas `kubectl apply -R -f` would try to apply a `kustomization.yaml` and fail.
 */
export function treeOf(manifests: readonly Manifest[]): readonly TreeFile[] {
  const files = manifests.map((manifest) => ({ path: pathOf(manifest), text: yamlText(manifest) }));
  const byGroup = grouped(files, ({ path }) => path.slice(0, path.indexOf('/')));
  const kustomizations = [...byGroup].map(([group, members]) => ({
    path: `${group}/Kustomization`,
    text: kustomization(members.map(({ path }) => path.slice(group.length + 1))),
  }));
  return [...files, ...kustomizations, { path: 'Kustomization', text: kustomization([...byGroup.keys()]) }];
}

function kustomization(resources: readonly string[]): string {
  return yamlText({
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    // Keep the listed order, so that webhooks are applied after the operator.
    sortOptions: { order: 'fifo' },
    resources,
  });
}
