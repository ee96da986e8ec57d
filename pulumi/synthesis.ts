/**
 * Synthesizes a cdk8s app from arguments that may contain secret or unknown values, which cdk8s cannot track. To find
 * the fields that depend on those values, it synthesizes the app again with stand-ins and compares the results. Each
 * field that differs is marked secret or unknown (decision 0035).
 */

import { isDeepStrictEqual } from 'node:util';
import { output, secret, unknown } from '@pulumi/pulumi';
import type { App } from 'cdk8s';
import { takeWarnings, warningText } from '../constructs/warnings.ts';
import { nameOf, typeOf } from '../stacks/kubernetes-objects.ts';
import { type Placed, placementOf } from '../stacks/placement.ts';
import { Guarded, isPlain, mapLeaves } from './inputs.ts';
import { StandIns } from './stand-ins.ts';

/** Builds the app from plain arguments, and derives the component's outputs. Throws if an argument is invalid. */
export type Builder = (args: never) => { readonly app: App; readonly outputs: object };

type Path = readonly (string | number)[];

/** The paths of the fields that depend on an unknown or a secret value, in an object or in the outputs. */
export interface Marks {
  readonly unknown: readonly Path[];
  readonly secret: readonly Path[];
}

export interface Synthesis {
  /** The synthesized objects and their marks. Unknown values appear as stand-ins. */
  readonly objects: ReadonlyMap<Placed, Marks>;
  readonly outputs: object;
  readonly outputMarks: Marks;
  readonly warnings: readonly string[];
  /** The secret strings that are longer than three characters. */
  readonly secrets: readonly string[];
}

interface Variant {
  readonly placed: readonly Placed[];
  readonly outputs: object;
  readonly warnings: readonly string[];
}

/** `args` may contain `Guarded` values. Errors and warnings never include a secret. */
export function synthesize(args: unknown, build: Builder): Synthesis {
  const guarded: Guarded[] = [];
  mapLeaves(args, (leaf) => leaf instanceof Guarded && guarded.push(leaf));
  const standIns = new StandIns(guarded);
  const secrets = guarded.filter((each) => each.isKnown);
  /** Synthesizes the app with the real values of `revealed` and with stand-ins for all other guarded values. */
  const variant = (revealed: readonly Guarded[], letter: 'a' | 'b'): Variant => {
    const fill = (leaf: Guarded) => (revealed.includes(leaf) ? leaf.value : standIns.textOf(leaf, letter));
    const { app, outputs } = build(mapLeaves(args, (leaf) => (leaf instanceof Guarded ? fill(leaf) : leaf)) as never);
    const warnings = takeWarnings(app).map(warningText);
    return { placed: placementOf(app), outputs, warnings };
  };
  const masked = withStandIns(() => variant([], 'a'), standIns);
  const real = secrets.length === 0 ? masked : withSecrets((revealed) => variant(revealed, 'a'), secrets);
  const varied = secrets.length === guarded.length ? real : variant(secrets, 'b');
  if (!isDeepStrictEqual(namesOf(real), namesOf(masked))) throw shapeError(secrets);
  const marks = (part: (of: Variant) => unknown): Marks => ({
    unknown: differences(part(real), part(varied)),
    secret: differences(part(real), part(masked)),
  });
  return {
    objects: new Map(real.placed.map((each, at) => [each, marks(({ placed }) => placed[at]?.manifest)])),
    outputs: real.outputs,
    outputMarks: marks(({ outputs }) => outputs),
    warnings: masked.warnings.filter((line) => standIns.mentionedIn(line).length === 0),
    secrets: secrets.flatMap(({ value }) => (typeof value === 'string' && value.length > 3 ? [value] : [])),
  };
}

const namesOf = ({ placed }: Variant) => placed.map(({ manifest }) => `${typeOf(manifest)} ${nameOf(manifest)}`);

/**
 * Calls `make`, and explains the error if an argument cannot be replaced by a stand-in. That is the case if only
 * certain values are valid, such as numbers, or if the argument becomes part of an object's name.
 */
function withStandIns(make: () => Variant, standIns: StandIns): Variant {
  let made: Variant;
  try {
    made = make();
  } catch (error) {
    const refused = standIns.mentionedIn(error instanceof Error ? error.message : '');
    throw refused.length > 0 ? shapeError(refused) : error;
  }
  const naming = standIns.mentionedIn(namesOf(made).join('\n'));
  if (naming.length > 0) throw shapeError(naming);
  return made;
}

function shapeError(values: readonly Guarded[]): Error {
  const decides = 'but it decides which objects there are or what form they have';
  const lines = values.map(({ path, isKnown }) =>
    isKnown
      ? `${path}: is a secret Output, ${decides}, and so cannot be hidden; pass a plain value, or pulumi.unsecret(…)`
      : `${path}: is an Output whose value a preview does not know, ${decides}; pass a plain value, or an Output that is known before the update`,
  );
  return new Error(lines.join('\n'));
}

/**
 * Calls `make` with the real secrets. If that fails, it reports only the paths of the invalid secrets, because the
 * construct's own error would quote their values.
 */
function withSecrets(make: (revealed: readonly Guarded[]) => Variant, secrets: readonly Guarded[]): Variant {
  const attempt = (revealed: readonly Guarded[]) => {
    try {
      return make(revealed);
    } catch {
      return undefined;
    }
  };
  const made = attempt(secrets);
  if (made !== undefined) return made;
  const invalid = secrets.filter((each) => attempt([each]) === undefined);
  const paths = (invalid.length > 0 ? invalid : secrets).map(({ path }) => path).join(', ');
  throw new Error(
    `${paths}: the value of this secret Output is not valid here. To see why, pass a value of the same form that is not secret`,
  );
}

function differences(one: unknown, other: unknown, path: Path = []): readonly Path[] {
  if (one === other) return [];
  if (Array.isArray(one) && Array.isArray(other) && one.length === other.length)
    return one.flatMap((item, at) => differences(item, other[at], [...path, at]));
  if (isPlain(one) && isPlain(other) && isDeepStrictEqual(Object.keys(one), Object.keys(other)))
    return Object.keys(one).flatMap((key) => differences(one[key], other[key], [...path, key]));
  return isDeepStrictEqual(one, other) ? [] : [path];
}

/** Returns a copy in which the marked fields are unknown or secret Outputs. */
export function marked<T>(value: T, marks: Marks): T {
  const withUnknowns = marks.unknown.reduce<unknown>((all, path) => changed(all, path, () => output(unknown)), value);
  return marks.secret.reduce((all, path) => changed(all, path, secret), withUnknowns) as T;
}

/**
 * Returns a copy with `change` applied to the field at the path. Missing parent objects are created. If a parent is an
 * Output, `change` is applied to that whole Output.
 */
export function changed(value: unknown, [key, ...rest]: Path, change: (old: unknown) => unknown): unknown {
  if (key === undefined) return change(value);
  if (Array.isArray(value)) return value.map((item, at) => (at === key ? changed(item, rest, change) : item));
  if (value !== undefined && !isPlain(value)) return change(value);
  return { ...value, [key]: changed(value?.[key], rest, change) };
}
