/**
 * Finds the "narrowings" between two CRDs, which are the ways in which one accepts fewer objects than the other. Tests
 * use this to keep releases compatible, and the operator uses it to recognise an outdated CRD in the cluster.
 */

import { isDeepStrictEqual } from 'node:util';
import type { PruningSchema } from './schema-pruning.ts';

/** The keywords of a structural OpenAPI v3 schema that the comparison reads. */
interface Schema extends PruningSchema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly 'x-kubernetes-validations'?: readonly { readonly rule: string }[];
  readonly [keyword: string]: unknown;
}

interface Version {
  readonly name: string;
  readonly served: boolean;
  readonly subresources?: { readonly status?: object };
  readonly schema?: { readonly openAPIV3Schema?: Schema };
}

/** The part of a CustomResourceDefinition that is compared. */
export interface ComparedCrd {
  readonly spec: Readonly<Record<string, unknown>>;
}

interface Identity {
  readonly group?: string;
  readonly scope?: string;
  readonly names?: Readonly<Record<string, unknown>>;
  readonly versions?: readonly Version[];
}

/**
 * Lists every way in which `to` accepts less than `from`, for example `v1alpha1 spec.mtlsMode: no value "strict"`. If
 * the list is empty, `to` accepts and preserves every object that `from` does. Undecidable cases, such as two patterns,
 * are listed. Descriptions, printer columns, short names and defaults are ignored.
 */
export function narrowings(from: ComparedCrd, to: ComparedCrd): readonly string[] {
  return narrowingsOf(from, to).map(({ text: phrase }) => phrase);
}

/**
 * Like `narrowings`, but omits changed patterns and CEL rules, because it cannot be decided which side accepts more.
 */
export function certainNarrowings(from: ComparedCrd, to: ComparedCrd): readonly string[] {
  return narrowingsOf(from, to)
    .filter(({ isCertain }) => isCertain)
    .map(({ text: phrase }) => phrase);
}

interface Narrowing {
  readonly text: string;
  readonly isCertain: boolean;
}

const certain = (phrase: string): Narrowing => ({ text: phrase, isCertain: true });

function narrowingsOf(from: ComparedCrd, to: ComparedCrd): readonly Narrowing[] {
  const [before, after] = [from.spec as Identity, to.spec as Identity];
  const identity = (['group', 'scope'] as const).flatMap((key) => replaced(key, before[key], after[key]));
  const names = ['kind', 'plural'].flatMap((key) => replaced(`names.${key}`, before.names?.[key], after.names?.[key]));
  const served = (before.versions ?? []).filter((version) => version.served);
  return [...identity, ...names, ...served.flatMap((version) => versionNarrowings(version, after.versions ?? []))];
}

/** Returns the schema of one version of a CRD, or undefined if the CRD has no such version. */
export function schemaOf({ spec }: ComparedCrd, version: string): PruningSchema | undefined {
  return (spec as Identity).versions?.find(({ name }) => name === version)?.schema?.openAPIV3Schema;
}

function versionNarrowings(from: Version, versions: readonly Version[]): readonly Narrowing[] {
  const to = versions.find(({ name }) => name === from.name);
  if (to?.served !== true) return [certain(`${from.name}: not served`)];
  const lost = from.subresources?.status !== undefined && to.subresources?.status === undefined;
  const schemas = [from.schema?.openAPIV3Schema ?? {}, to.schema?.openAPIV3Schema ?? {}] as const;
  return [
    ...(lost ? [certain(`${from.name}: no status subresource`)] : []),
    ...schemaNarrowings(...schemas, '').map((one) => ({ ...one, text: `${from.name} ${one.text}` })),
  ];
}

type Rule = (from: Schema, to: Schema, at: string) => readonly Narrowing[];

/** Upper and lower bounds. An absent keyword means that there is no limit. */
const ceilings = ['maxLength', 'maxItems', 'maxProperties', 'maximum'];
const floors = ['minLength', 'minItems', 'minProperties', 'minimum'];
/** Keywords that accept everything when absent, and whose different values cannot be compared with each other. */
const restrictions = ['pattern', 'format', 'multipleOf', 'allOf', 'anyOf', 'oneOf', 'not'];
/** Boolean keywords that make a schema stricter when true. */
const closing = ['exclusiveMinimum', 'exclusiveMaximum', 'uniqueItems', 'x-kubernetes-embedded-resource'];
/** Boolean keywords that make a schema more permissive when true. */
const opening = ['nullable', 'x-kubernetes-preserve-unknown-fields', 'x-kubernetes-int-or-string'];
/** These determine field ownership, so changing one takes fields from their managers. */
const merging = ['x-kubernetes-list-type', 'x-kubernetes-list-map-keys', 'x-kubernetes-map-type'];

const compare =
  (keywords: readonly string[], isLess: (from: unknown, to: unknown) => boolean): Rule =>
  (from, to, at) =>
    keywords
      .filter((keyword) => isLess(from[keyword], to[keyword]))
      .map((keyword) => ({
        text: `${at}: ${keyword} ${text(to[keyword])} instead of ${text(from[keyword])}`,
        isCertain: !restrictions.includes(keyword) || from[keyword] === undefined,
      }));

/** The rules for comparing two schemas of the same type. */
const rules: readonly Rule[] = [
  compare(ceilings, (from, to) => number(to, Number.POSITIVE_INFINITY) < number(from, Number.POSITIVE_INFINITY)),
  compare(floors, (from, to) => number(to, Number.NEGATIVE_INFINITY) > number(from, Number.NEGATIVE_INFINITY)),
  compare(restrictions, (from, to) => to !== undefined && !isDeepStrictEqual(from, to)),
  compare(closing, (from, to) => from !== true && to === true),
  compare(opening, (from, to) => from === true && to !== true),
  compare(merging, (from, to) => !isDeepStrictEqual(from, to)),
  ({ enum: from }, { enum: to }, at) => {
    if (to === undefined) return [];
    if (from === undefined) return [certain(`${at}: only ${to.map(text).join(', ')}`)];
    return from.filter((value) => !to.includes(value)).map((value) => certain(`${at}: no value ${text(value)}`));
  },
  ({ required: from = [] }, { required: to = [], properties = {} }, at) =>
    to
      .filter((name) => !from.includes(name) && properties[name]?.['default'] === undefined)
      .map((name) => certain(`${child(at, name)}: required`)),
  (from, to, at) => {
    const known = (from['x-kubernetes-validations'] ?? []).map(({ rule }) => rule);
    const added = (to['x-kubernetes-validations'] ?? []).filter(({ rule }) => !known.includes(rule));
    const isReplaced = known.some(
      (rule) => !(to['x-kubernetes-validations'] ?? []).some((other) => other.rule === rule),
    );
    return added.map(({ rule }) => ({ text: `${at}: rule ${rule}`, isCertain: !isReplaced }));
  },
  ({ items: from = {} }, { items: to }, at) => (to === undefined ? [] : schemaNarrowings(from, to, `${at}[]`)),
  propertyNarrowings,
  openNarrowings,
];

function schemaNarrowings(from: Schema, to: Schema, at: string): readonly Narrowing[] {
  const isWider = from.type === to.type || to.type === undefined || (from.type === 'integer' && to.type === 'number');
  if (!isWider) return replaced(`${at}: type`, from.type, to.type);
  return rules.flatMap((rule) => rule(from, to, at));
}

/**
 * Compares the fields that `from` declares. If `to` does not declare one of them, it is pruned unless `to` allows
 * additional fields.
 */
function propertyNarrowings(from: Schema, to: Schema, at: string): readonly Narrowing[] {
  return Object.entries(from.properties ?? {}).flatMap(([name, schema]) => {
    const where = child(at, name);
    const other = to.properties?.[name] ?? others(to);
    return other === undefined ? [certain(`${where}: no such field`)] : schemaNarrowings(schema, other, where);
  });
}

/** Compares the additional fields that `from` allows. */
function openNarrowings(from: Schema, to: Schema, at: string): readonly Narrowing[] {
  const schema = others(from);
  if (schema === undefined) return [];
  const named = Object.entries(to.properties ?? {}).filter(([name]) => from.properties?.[name] === undefined);
  const other = others(to);
  return [
    ...named.flatMap(([name, one]) => schemaNarrowings(schema, one, child(at, name))),
    ...(other === undefined ? [certain(`${at}: no other fields`)] : schemaNarrowings(schema, other, `${at}.*`)),
  ];
}

/** Returns the schema for undeclared fields, or undefined if the API server prunes such fields. */
function others({ additionalProperties, ...schema }: Schema): Schema | undefined {
  if (typeof additionalProperties === 'object') return additionalProperties;
  return additionalProperties === true || schema['x-kubernetes-preserve-unknown-fields'] === true ? {} : undefined;
}

function replaced(what: string, from: unknown, to: unknown): readonly Narrowing[] {
  return isDeepStrictEqual(from, to) ? [] : [certain(`${what} ${text(to)} instead of ${text(from)}`)];
}

const child = (at: string, name: string): string => (at === '' ? name : `${at}.${name}`);

const number = (value: unknown, absent: number): number => (typeof value === 'number' ? value : absent);

const text = (value: unknown): string => (value === undefined ? 'none' : JSON.stringify(value));
