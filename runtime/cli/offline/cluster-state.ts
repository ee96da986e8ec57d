/**
 * Validates the input documents and sorts them by kind. For `rossoctl inject` and `rossoctl explain`, the result stands
 * in for the objects in an API server.
 */

import type { TSchema } from 'typebox';
import { type AgentCard, AgentCardSpec } from '../../api/agent-card.ts';
import { type AgentRuntime, AgentRuntimeSpec } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap } from '../../api/kubernetes.ts';
import { apiGroup, apiVersion as ownVersion } from '../../api/names.ts';
import { syncPeriodProblem } from '../../api/sync-period.ts';
import { groupOf } from '../../api/target-ref.ts';
import { violationsOf } from '../../config/check.ts';
import { suggestion } from '../../config/suggest.ts';
import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import { type Json, setMember } from '../../encoding/strict-json.ts';
import type { Kind, KubeObject, ObjectMeta } from '../../engine/types.ts';
import { metadataMalformation, textsMalformation, workloadMalformation } from '../../features/injection/shape.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { CliError } from '../cli-error.ts';
import type { InputDocument } from '../input/documents.ts';
import { textAt, withoutBigints } from '../input/parsed-value.ts';
import { type OtherObject, otherObjectOf } from './other-objects.ts';
import { subjectName } from './result.ts';

/** An input object and its namespace, which is the default namespace if the object names none. */
export interface NamespacedObject {
  readonly document: InputDocument;
  readonly object: KubeObject;
  readonly namespace: string;
}

export interface ClusterState {
  readonly agentRuntimes: readonly AgentRuntime[];
  readonly agentCards: readonly AgentCard[];
  /**
   * One sentence for each AgentCard that a cluster would reject. These are only warnings, because injection does not
   * depend on cards.
   */
  readonly invalidCards: readonly string[];
  readonly configMaps: readonly ConfigMap[];
  readonly namespaces: ReadonlyMap<string, ObjectMeta>;
  readonly pods: readonly NamespacedObject[];
  /** ReplicaSets and every kind that an AgentRuntime can target. */
  readonly workloads: readonly NamespacedObject[];
  readonly reviews: readonly InputDocument[];
  /** The objects inside the AdmissionReviews. They are not validated. */
  readonly reviewedPods: readonly NamespacedObject[];
  /** The ReplicaSets and Jobs that can stand between a workload and its pods, keyed by `kind/namespace/name`. */
  readonly between: ReadonlyMap<string, KubeObject>;
  /** All documents of other kinds. */
  readonly others: readonly OtherObject[];
}

type Role = 'agentRuntime' | 'agentCard' | 'configMap' | 'namespace' | 'pod' | 'workload' | 'review';

const roles: ReadonlyMap<string, Role> = new Map<string, Role>([
  ['admission.k8s.io/v1 AdmissionReview', 'review'],
  [roleKey(kinds.agentRuntime), 'agentRuntime'],
  [roleKey(kinds.agentCard), 'agentCard'],
  [roleKey(kinds.configMap), 'configMap'],
  [roleKey(kinds.namespace), 'namespace'],
  [roleKey(kinds.pod), 'pod'],
  [roleKey(kinds.replicaSet), 'workload'],
  ...workloadRows.map(({ watch }): [string, Role] => [roleKey(watch.kind), 'workload']),
]);

function roleKey({ apiVersion, kind }: Pick<Kind, 'apiVersion' | 'kind'>): string {
  return `${apiVersion} ${kind}`;
}

const roleOf = (document: InputDocument): Role | undefined => roles.get(roleKey(document));

/**
 * Throws `CliError` for an object that appears twice, and for a document that an API server would reject. An invalid
 * AgentCard only gets a warning.
 */
export function clusterState(documents: readonly InputDocument[], defaultNamespace: string): ClusterState {
  refuseDuplicates(documents, defaultNamespace);
  for (const document of documents) refuseUnknownKind(document);
  const of = (role: Role) =>
    documents
      .filter((document) => roleOf(document) === role)
      .map((document) => ({ ...document, object: withoutNulls(document.object) as JsonRecord }));
  const placed = (role: Role) => of(role).map((document) => withNamespace(document, defaultNamespace));
  const workloads = placed('workload');
  const between = workloads.filter(({ object }) => object.kind === 'ReplicaSet' || object.kind === 'Job');
  const cards = of('agentCard').map((document) => agentCardOf(document, defaultNamespace));
  const reviews = of('review');
  return {
    agentRuntimes: placed('agentRuntime').map(agentRuntimeOf),
    agentCards: cards.filter((card) => typeof card !== 'string'),
    invalidCards: cards.filter((card) => typeof card === 'string'),
    configMaps: placed('configMap').map(configMapOf),
    namespaces: new Map(placed('namespace').map(({ object }) => [object.metadata.name ?? '', object.metadata])),
    pods: placed('pod'),
    workloads,
    reviews,
    reviewedPods: reviews.map((document) => reviewedPodOf(document, defaultNamespace)),
    between: new Map(
      between.map(({ object, namespace }) => [`${object.kind}/${namespace}/${object.metadata.name}`, object]),
    ),
    others: documents
      .filter((document) => roleOf(document) === undefined)
      .map((document) => otherObjectOf(document, defaultNamespace)),
  };
}

/**
 * Rejects an unknown kind or version in our API group, and a misspelling of a kind that we read. Both can only be
 * mistakes.
 */
function refuseUnknownKind({ origin, apiVersion, kind }: InputDocument): void {
  const written = roleKey({ apiVersion, kind });
  const letters = (text: string) =>
    text
      .normalize('NFKC')
      .toLowerCase()
      .replaceAll(/[^a-z0-9]/g, '');
  const spelt = roles.has(written) ? undefined : [...roles.keys()].find((key) => letters(key) === letters(written));
  if (spelt !== undefined) throw new CliError(`${origin}: there is no ${written}; did you mean ${spelt}?`);
  const group = groupOf(apiVersion);
  if (group !== apiGroup && suggestion(group, [apiGroup]) === undefined) return;
  const known = [kinds.agentRuntime, kinds.agentCard];
  if (known.some((each) => each.apiVersion === apiVersion && each.kind === kind)) return;
  const names = known.map((each) => each.kind);
  const meant = suggestion(kind, names);
  const remedy =
    meant === undefined ? `there are ${names.join(' and ')} of ${ownVersion}` : `did you mean ${ownVersion} ${meant}?`;
  throw new CliError(`${origin}: there is no ${apiVersion} ${kind}; ${remedy}`);
}

/** Validates the AgentRuntime and fills in its namespace, which messages need. */
function agentRuntimeOf({ document, object, namespace }: NamespacedObject): AgentRuntime {
  const spec = withoutBigints(document.object['spec']);
  const where = `${document.origin}: AgentRuntime ${namespace}/${object.metadata.name ?? ''}`;
  const violations = specViolations(AgentRuntimeSpec, spec);
  if (violations.length > 0) throw new CliError(`${where}: ${violations.join('; ')}`);
  const name = object.metadata.name || `${object.metadata.generateName}*`;
  return { ...(object as AgentRuntime), metadata: { ...object.metadata, namespace, name } };
}

/** Returns the card with its namespace filled in, or a warning if it is invalid. */
function agentCardOf(document: InputDocument, defaultNamespace: string): AgentCard | string {
  const { metadata, spec } = document.object;
  const period = syncPeriodProblem(textAt(spec, 'syncPeriod'));
  const problems = [
    isObject(metadata) ? metadataMalformation(metadata) : 'metadata is missing',
    ...specViolations(AgentCardSpec, withoutBigints(spec)),
    period && `spec.syncPeriod: ${period}`,
  ].filter((problem) => problem !== undefined);
  if (problems.length > 0) return `${title(document, defaultNamespace)}: warning: ${problems.join('; ')}`;
  const card = document.object as unknown as AgentCard;
  return { ...card, metadata: { ...card.metadata, namespace: card.metadata.namespace || defaultNamespace } };
}

function specViolations(schema: TSchema, spec: unknown): readonly string[] {
  const wrong = isObject(spec) ? violationsOf(schema, spec) : [];
  return [
    ...missingFields(schema as Node, spec, 'spec'),
    ...wrong.map(({ path, message }) => `spec.${path}: ${message}`),
  ];
}

function reviewedPodOf(document: InputDocument, defaultNamespace: string): NamespacedObject {
  const { request } = document.object;
  const object = (member(request, 'object') ?? member(request, 'oldObject')) as KubeObject;
  const namespace = textAt(request, 'namespace') || textAt(object, 'metadata', 'namespace') || defaultNamespace;
  return { document, object, namespace };
}

function configMapOf({ document, object, namespace }: NamespacedObject): ConfigMap {
  const problem = textsMalformation(document.object['data'], 'data');
  if (problem !== undefined)
    throw new CliError(`${document.origin}: ConfigMap ${namespace}/${object.metadata.name ?? ''}: ${problem}`);
  const { data = {} } = object as ConfigMap;
  return { ...object, data, metadata: { ...object.metadata, namespace } };
}

/** Maps of strings, in which null means the empty string. */
const textMaps: ReadonlySet<string> = new Set(['labels', 'annotations', 'matchLabels', 'nodeSelector', 'data']);
/** Maps of quantities, where null means 0. They are left unchanged. */
const quantityMaps: ReadonlySet<string> = new Set(['limits', 'requests', 'overhead']);

/**
 * Treats nulls as the API server does. A null member is removed, but in a map of strings it becomes an empty string.
 * Null list elements stay, so that they are reported as invalid.
 */
function withoutNulls(value: unknown, name = ''): unknown {
  if (Array.isArray(value)) return value.map((each) => withoutNulls(each, name));
  if (!isObject(value) || quantityMaps.has(name)) return value;
  const isTexts = textMaps.has(name);
  const kept: Record<string, Json> = {};
  for (const key of Object.keys(value)) {
    const each = isTexts ? (value[key] ?? '') : withoutNulls(value[key], key);
    if (each !== null && each !== undefined) setMember(kept, key, each as Json);
  }
  return kept;
}

/** The part of a JSON schema that `missingFields` reads. */
interface Node {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Node>>;
  readonly required?: readonly string[];
}

/** Returns a message with the dotted path of each required field that is missing. */
function missingFields({ properties = {}, required = [] }: Node, value: unknown, path: string): readonly string[] {
  if (value === undefined || value === null) return [`${path} is missing`];
  if (!isObject(value)) return [`${path} must be an object`];
  const here = required.filter((name) => value[name] === undefined || value[name] === null);
  const below = Object.entries(properties).filter(([name, node]) => node.type === 'object' && isObject(value[name]));
  return [
    ...here.map((name) => `${path}.${name} is missing`),
    ...below.flatMap(([name, node]) => missingFields(node, value[name], `${path}.${name}`)),
  ];
}

/** How many locations of a duplicate object the error lists. */
const maxListedOrigins = 5;

/** Throws `CliError` with the locations of the first duplicate object. Objects without a name are never duplicates. */
function refuseDuplicates(documents: readonly InputDocument[], defaultNamespace: string): void {
  const named = documents.filter(({ object }) => textAt(object, 'metadata', 'name') !== '');
  // The API version is not part of an object's identity.
  const objects = Map.groupBy(named, (each) => `${groupOf(each.apiVersion)} ${title(each, defaultNamespace)}`);
  for (const copies of objects.values()) {
    const [, duplicate] = copies;
    if (duplicate === undefined) continue;
    const origins = copies.map(({ origin }) => origin);
    const more = origins.length - maxListedOrigins;
    const all = [...origins.slice(0, maxListedOrigins), ...(more > 0 ? [`${more} more`] : [])].join('; ');
    throw new CliError(
      `${title(duplicate, defaultNamespace)} is in the input ${origins.length} times: ${all}. A cluster holds it once; remove all but one`,
    );
  }
}

/** Validates the metadata and a workload's own fields. Pods and templates are validated during injection. */
function withNamespace(document: InputDocument, defaultNamespace: string): NamespacedObject {
  const { origin, object, kind } = document;
  const { metadata } = object;
  if (!isObject(metadata)) {
    throw new CliError(`${origin}: ${kind}: metadata ${metadata === undefined ? 'is missing' : 'must be a map'}`);
  }
  const isNamed = Boolean(metadata['name']) || Boolean(metadata['generateName']);
  const problem =
    metadataMalformation(metadata) ??
    (isNamed || kind === kinds.pod.kind ? undefined : 'metadata.name is missing') ??
    (roleOf(document) === 'workload' ? workloadMalformation(object) : undefined);
  if (problem !== undefined) throw new CliError(`${origin}: ${title(document, defaultNamespace)}: ${problem}`);
  const typed = object as unknown as KubeObject;
  return { document, object: typed, namespace: typed.metadata.namespace || defaultNamespace };
}

/** Names an object for a message. Its metadata may be malformed. */
function title(document: InputDocument, defaultNamespace: string): string {
  const { metadata } = document.object;
  if (roleOf(document) === 'namespace') return `Namespace ${textAt(metadata, 'name') || '(no name)'}`;
  return subjectName(document.kind, textAt(metadata, 'namespace') || defaultNamespace, metadata);
}
