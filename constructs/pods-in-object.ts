/**
 * Finds the pods and pod templates in a synthesized object by their shape, regardless of its kind. It also has helpers
 * that read untyped JSON safely.
 */

import { isObject } from '../runtime/encoding/json.ts';

/** Plain JSON of any shape. */
export type PlainObject = Readonly<Record<string, unknown>>;

/** A pod, or the template of one. */
export interface PodAt {
  /** Path of its spec in the object: `spec.template.spec`. */
  readonly path: string;
  readonly annotations: PlainObject;
  readonly spec: PlainObject;
}

/**
 * The paths at which pod templates occur. The first is used by workloads and by similar custom resources (Rollout,
 * Knative Service), the second by CronJobs, and the third by PodTemplates.
 */
const templates: readonly (readonly string[])[] = [
  ['spec', 'template'],
  ['spec', 'jobTemplate', 'spec', 'template'],
  ['template'],
];

/** Every pod of an object: its own spec where it is a Pod, its templates, and those of a List's items. */
export function podsOf(object: PlainObject): readonly PodAt[] {
  if (object['kind'] === 'Pod') return podAt([], object);
  const items = listOf(object['items']);
  return [
    ...templates.flatMap((place) => podAt(place, recordAt(object, place))),
    ...items.flatMap((item, index) =>
      podsOf(recordOf(item)).map((pod) => ({ ...pod, path: `items[${index}].${pod.path}` })),
    ),
  ];
}

/** Returns nothing for a template without containers, because that is not a pod template. */
function podAt(place: readonly string[], template: unknown): readonly PodAt[] {
  const spec = recordAt(template, ['spec']);
  if (!Array.isArray(spec['containers'])) return [];
  return [{ path: [...place, 'spec'].join('.'), annotations: recordAt(template, ['metadata', 'annotations']), spec }];
}

/** Every container that runs in a pod. */
export function containersOf({ path, spec }: PodAt): readonly ValueAt[] {
  const lists = ['initContainers', 'containers', 'ephemeralContainers'];
  return lists.flatMap((list) => valuesAt({ path, value: spec }, `${list}.*`));
}

/** A value with the path it was found at. */
export interface ValueAt {
  readonly path: string;
  readonly value: unknown;
}

/** The values at a dotted path, where `*` stands for each item of a list. Absent and null values are skipped. */
export function valuesAt(root: ValueAt, path: string): readonly ValueAt[] {
  return path
    .split('.')
    .reduce<readonly ValueAt[]>(
      (found, key) =>
        found
          .flatMap((at) =>
            key === '*'
              ? listOf(at.value).map((value, index) => ({ path: `${at.path}[${index}]`, value }))
              : [{ path: `${at.path}.${key}`, value: recordOf(at.value)[key] }],
          )
          .filter(({ value }) => value !== undefined && value !== null),
      [root],
    );
}

/** The value if it is an object, else an empty object. */
export function recordOf(value: unknown): PlainObject {
  return isObject(value) ? value : {};
}

/** The object at a path, else an empty object. */
export function recordAt(value: unknown, path: readonly string[]): PlainObject {
  return path.reduce((at, key) => recordOf(at[key]), recordOf(value));
}

/** The value if it is a list, else an empty list. */
export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as readonly unknown[]) : [];
}

export function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}
