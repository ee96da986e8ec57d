/** Validates the props `env`, `volumes` and `podTemplate` of `Agent` and `Tool`. */

import { Type } from 'typebox';
import { oneOf, stringMap } from '../runtime/api/schema.ts';
import { Quantity } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { isObject } from '../runtime/encoding/json.ts';
import type { AgentProps } from './agent-props.ts';
import { containerName } from './agent-workload.ts';
import { containersOf, listOf, recordOf, valuesAt } from './pods-in-object.ts';
import { keyViolations, labelKeys } from './props/map-keys.ts';
import { LabelMap, NamespaceName, ObjectName } from './props/prop-schemas.ts';
import { missingViolations } from './props/refusal.ts';

const optional = Type.Optional;

const KeyReference = Type.Object({
  secret: optional(ObjectName),
  configMap: optional(ObjectName),
  key: Type.String({
    minLength: 1,
    maxLength: 253,
    pattern: '^[-._A-Za-z0-9]+$',
    description: 'Key of a Secret or ConfigMap, of letters, digits, dashes, dots and underscores, for example api-key.',
  }),
  optional: optional(Type.Boolean()),
});

export const Env = Type.Unsafe<NonNullable<AgentProps['env']>>({
  type: 'object',
  maxProperties: 1024,
  additionalProperties: { anyOf: [Type.String({ maxLength: 65536 }), KeyReference] },
});

const Path = (pattern: string, description: string) =>
  Type.String({ minLength: 1, maxLength: 1024, pattern, description });

export const Volumes = Type.Array(
  Type.Object({
    name: Type.String({
      ...NamespaceName,
      description: 'Name of a volume, of lower-case letters, digits and dashes, for example prompts.',
    }),
    mountPath: Path('^/', 'An absolute path, for example /etc/prompts.'),
    subPath: optional(
      Path('^(?!/)(?!(.*/)?\\.\\.(/|$))[ -~]+$', 'A relative path that stays in the volume, for example system.txt.'),
    ),
    readOnly: optional(Type.Boolean()),
    secret: optional(ObjectName),
    configMap: optional(ObjectName),
    persistentVolumeClaim: optional(ObjectName),
    emptyDir: optional(
      Type.Object({
        medium: optional(oneOf(['Memory'])),
        sizeLimit: optional(Quantity),
      }),
    ),
  }),
  { maxItems: 64 },
);

export const PodTemplate = Type.Object({
  metadata: optional(
    Type.Object({
      labels: optional(LabelMap),
      annotations: optional(stringMap({ maxProperties: 256, maxLength: 262144 })),
    }),
  ),
  /** Any field is accepted, because each Kubernetes release adds some. The API server rejects unknown fields. */
  spec: optional(Type.Unsafe<unknown>({ type: 'object' })),
});

/** Checks the rules that the schemas cannot express. The props must already match the schemas. */
export function podViolations(props: AgentProps): readonly Violation[] {
  const { env = {}, volumes = [], podTemplate = {}, drainSeconds } = props;
  const { metadata = {}, spec = {} } = podTemplate;
  return [
    ...Object.entries(env).flatMap(([name, value]: [string, unknown]) =>
      isObject(value)
        ? [...missingViolations(KeyReference, value, `env.${name}`), ...oneSource(`env.${name}`, value, keySources)]
        : [],
    ),
    ...missingViolations(Volumes, volumes, 'volumes'),
    ...volumes.flatMap((volume, index) => oneSource(`volumes[${index}]`, volume, volumeSources)),
    ...volumes.flatMap(({ name, mountPath }, index) =>
      name === 'tmp' && mountPath !== '/tmp'
        ? [{ path: `volumes[${index}].name`, message: 'tmp is the volume at /tmp; choose another name' }]
        : [],
    ),
    ...repeated('volumes', volumes, 'name'),
    ...repeated('volumes', volumes, 'mountPath'),
    ...keyViolations('podTemplate.metadata.labels', metadata['labels'], labelKeys),
    ...keyViolations('podTemplate.metadata.annotations', metadata['annotations'], labelKeys),
    ...specViolations('podTemplate.spec', recordOf(spec)),
    ...(drainSeconds === undefined ? [] : drainViolations(drainSeconds, recordOf(spec))),
  ];
}

/**
 * Rejects a `podTemplate` that would cut open calls off before `drainSeconds` have passed. It could do so because it is
 * merged last.
 */
function drainViolations(seconds: number, spec: Readonly<Record<string, unknown>>): readonly Violation[] {
  const grace = spec['terminationGracePeriodSeconds'];
  const own = listOf(spec['containers']).find((each) => recordOf(each)['name'] === containerName);
  const { lifecycle } = recordOf(own);
  const changesHook = lifecycle === null || ['preStop', '$patch'].some((key) => recordOf(lifecycle)[key] !== undefined);
  const tooShort = {
    path: 'podTemplate.spec.terminationGracePeriodSeconds',
    message: `must be more than drainSeconds, which is ${seconds}; raise it, or leave it out`,
  };
  const replaced = {
    path: 'drainSeconds',
    message: `sets the preStop hook of the container ${containerName}, which podTemplate changes; keep only one of the two`,
  };
  return [...(grace === undefined || Number(grace) > seconds ? [] : [tooShort]), ...(changesHook ? [replaced] : [])];
}

const keySources = ['secret', 'configMap'];
const volumeSources = [...keySources, 'persistentVolumeClaim', 'emptyDir'];

function oneSource(path: string, value: object, sources: readonly string[]): readonly Violation[] {
  const given = sources.filter((source) => recordOf(value)[source] !== undefined);
  if (given.length === 1) return [];
  return [{ path, message: `has ${given.join(' and ') || 'no source'}; set exactly one of ${sources.join(', ')}` }];
}

/** Reports entries that have the same value of `key`. The merge would silently keep only the last of them. */
function repeated(path: string, entries: readonly unknown[], key: string): readonly Violation[] {
  const keys = entries.map((entry) => recordOf(entry)[key]);
  return keys.flatMap((value, index) => {
    const first = keys.indexOf(value);
    if (value === undefined || first === index) return [];
    return [{ path: `${path}[${index}].${key}`, message: `is the same as in ${path}[${first}]; change or remove one` }];
  });
}

/**
 * The lists of a pod spec that are merged by key, each with the field that is its key. Every entry must have that
 * field.
 */
const keyedLists = [
  ...['containers', 'initContainers'].flatMap((list) => [
    [list, 'name'] as const,
    [`${list}.*.env`, 'name'] as const,
    [`${list}.*.volumeMounts`, 'mountPath'] as const,
    [`${list}.*.ports`, 'containerPort'] as const,
  ]),
  ['volumes', 'name'] as const,
];

function specViolations(path: string, spec: Readonly<Record<string, unknown>>): readonly Violation[] {
  const malformed = keyedLists.flatMap(([list, key]) =>
    valuesAt({ path, value: spec }, list).flatMap(({ path: at, value }): readonly Violation[] => {
      if (!Array.isArray(value) || listOf(value).some((entry) => recordOf(entry)[key] === undefined))
        return [{ path: at, message: `must be a list of sections, each with ${key}` }];
      return key === 'containerPort' ? [] : repeated(at, value, key);
    }),
  );
  if (malformed.length > 0) return malformed;
  const own = `to change the agent's container, name it ${containerName} and list it in containers`;
  return [
    ...containersOf({ path, spec, annotations: {} })
      .filter(({ value }) => recordOf(value)['image'] === undefined)
      .filter((each) => recordOf(each.value)['name'] !== containerName || !each.path.startsWith(`${path}.containers`))
      .map((each) => ({ path: each.path, message: `adds a container, which needs an image; ${own}` })),
    ...['serviceAccountName', 'serviceAccount']
      .filter((key) => spec[key] !== undefined)
      .map((key) => ({ path: `${path}.${key}`, message: 'cannot be set here; use the prop serviceAccountName' })),
    ...directiveViolations(path, spec),
  ];
}

function directiveViolations(path: string, value: unknown): readonly Violation[] {
  if (Array.isArray(value)) return value.flatMap((each, index) => directiveViolations(`${path}[${index}]`, each));
  return Object.entries(recordOf(value)).flatMap(([key, inner]) =>
    key.startsWith('$') && !(key === '$patch' && inner === 'delete')
      ? [{ path: `${path}.${key}`, message: 'is not supported; the only directive is $patch: delete' }]
      : directiveViolations(`${path}.${key}`, inner),
  );
}
