/**
 * Checks the types of the fields that injection reads. The object may not have been validated yet, because mutating
 * webhooks run before validation and the CLI reads manifests from files.
 */

import { Compile } from 'typebox/schema';
import { isObject, member } from '../../encoding/json.ts';

const typeNames = {
  string: 'a string',
  integer: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a map',
};

type Type = keyof typeof typeNames;

/**
 * A subset of JSON Schema. Unknown fields are allowed, and `null` means that a field is absent, as in Kubernetes. Error
 * messages name only the first entry of `type`.
 */
interface Shape {
  readonly type: [Type, ...(Type | 'null')[]];
  readonly properties?: Record<string, Shape>;
  readonly required?: string[];
  readonly additionalProperties?: Shape;
  readonly items?: Shape;
  readonly minItems?: 1;
  readonly minLength?: 1;
}

const isRequired = ({ type }: Shape): boolean => !type.includes('null');
const required = (shape: Shape): Shape => ({ ...shape, type: [shape.type[0]] });
const list = (item: Shape): Shape => ({ type: ['array', 'null'], items: required(item) });
const fields = (properties: Record<string, Shape>): Shape => ({
  type: ['object', 'null'],
  properties,
  required: Object.entries(properties).flatMap(([name, shape]) => (isRequired(shape) ? [name] : [])),
});

const text: Shape = { type: ['string', 'null'] };
const filledText: Shape = { type: ['string'], minLength: 1 };
const texts: Shape = { type: ['object', 'null'], additionalProperties: text };
const integer: Shape = { type: ['integer', 'null'] };
const boolean: Shape = { type: ['boolean', 'null'] };
const named = (properties: Record<string, Shape>): Shape => fields({ name: required(text), ...properties });

const probe = fields({ httpGet: fields({ path: text, scheme: text }), tcpSocket: fields({}), grpc: fields({}) });

const container = named({
  image: text,
  args: list(text),
  command: list(text),
  env: list(named({ value: text })),
  ports: list(fields({ containerPort: integer, hostPort: integer })),
  volumeMounts: list(named({ mountPath: text })),
  securityContext: fields({
    runAsUser: integer,
    privileged: boolean,
    capabilities: fields({ add: list(text), drop: list(text) }),
  }),
  startupProbe: probe,
  livenessProbe: probe,
  readinessProbe: probe,
  lifecycle: fields({ postStart: probe, preStop: probe }),
});

const nodeTerm = fields({ matchExpressions: list(fields({ key: text, operator: text, values: list(text) })) });
const nodeAffinity = fields({
  requiredDuringSchedulingIgnoredDuringExecution: fields({ nodeSelectorTerms: list(nodeTerm) }),
});

const podSpec = required(
  fields({
    containers: { ...required(list(container)), minItems: 1 },
    initContainers: list(container),
    volumes: list(named({})),
    securityContext: fields({ runAsUser: integer }),
    hostNetwork: boolean,
    shareProcessNamespace: boolean,
    serviceAccountName: text,
    os: fields({ name: filledText }),
    nodeSelector: texts,
    affinity: fields({ nodeAffinity }),
    imagePullSecrets: list(fields({ name: text })),
    hostUsers: boolean,
  }),
);

const reference = fields({
  apiVersion: filledText,
  kind: filledText,
  name: filledText,
  uid: filledText,
  controller: boolean,
});
const metadata = { labels: texts, annotations: texts };
const objectMetadata = {
  name: text,
  generateName: text,
  namespace: text,
  uid: text,
  resourceVersion: text,
  generation: integer,
  creationTimestamp: text,
  deletionTimestamp: text,
  ...metadata,
  ownerReferences: list(reference),
};

const workload = fields({
  spec: fields({ replicas: integer, paused: boolean, suspend: boolean, updateStrategy: fields({ type: text }) }),
  status: fields({
    observedGeneration: integer,
    replicas: integer,
    updatedReplicas: integer,
    readyReplicas: integer,
    availableReplicas: integer,
    succeeded: integer,
    failed: integer,
    // A number in a Job, a list in a CronJob.
    active: { type: ['integer', 'array', 'null'] },
    startTime: text,
    conditions: list(fields({ type: text, status: text, message: text })),
  }),
});

/** Each of these returns a sentence about the first malformed field, or undefined. */
export const malformation = checker(fields({ metadata: required(fields(objectMetadata)), spec: podSpec }));
export const templateMalformation = checker(required(fields({ metadata: fields(metadata), spec: podSpec })));
export const metadataMalformation = checker(required(fields(objectMetadata)), 'metadata');
export const workloadMalformation = checker(workload);
export const textsMalformation = checker(texts);

/**
 * Returns a function that checks a value against the shape. The schema is compiled on first use, because the check runs
 * for every admission request.
 */
function checker(shape: Shape, root = ''): (value: unknown, path?: string) => string | undefined {
  let validator: { Check(value: unknown): boolean } | undefined;
  return (value, path = root) => {
    validator ??= Compile(shape);
    return validator.Check(value) ? undefined : firstProblem(shape, value, path);
  };
}

function firstProblem(shape: Shape, value: unknown, path: string): string | undefined {
  if (value === undefined || value === null) return isRequired(shape) ? `${path} is missing` : undefined;
  const { type, minItems = 0, minLength = 0 } = shape;
  if (!type.some((each) => each === typeOf(value))) return `${path || 'the object'} ${wrongType(shape, value)}`;
  if (Array.isArray(value) ? value.length < minItems : value === '' && minLength > 0) return `${path} is empty`;
  for (const child of childrenOf(shape, value, path)) {
    const problem = firstProblem(...child);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function typeOf(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return Number.isInteger(value) ? 'integer' : typeof value;
}

function childrenOf(shape: Shape, value: unknown, path: string): readonly Parameters<typeof firstProblem>[] {
  const { items, additionalProperties: entry, properties = {} } = shape;
  if (items && Array.isArray(value)) return value.map((item, index) => [items, item, `${path}[${index}]`]);
  if (entry && isObject(value))
    return Object.keys(value).map((key) => [entry, value[key], `${path}[${JSON.stringify(key)}]`]);
  return Object.entries(properties).map(([key, field]) => [field, member(value, key), path ? `${path}.${key}` : key]);
}

function wrongType({ type: [type], additionalProperties }: Shape, value: unknown): string {
  const expected = `must be ${additionalProperties ? 'a map of strings' : typeNames[type]}`;
  if (typeof value === 'object') return `${expected}, not ${Array.isArray(value) ? 'a list' : 'a map'}`;
  const actual = typeof value === 'bigint' ? `number ${value}` : `${typeof value} ${JSON.stringify(value)}`;
  return `${expected}, not the ${actual}${type === 'string' ? '; put it in quotes' : ''}`;
}
