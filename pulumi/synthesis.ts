/**
 * Synthesizes an app from arguments that hold secret or unknown values. It does so again with other values in their place:
 * each field that then differs is secret or unknown too (decision 0035).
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

/** The fields of an object, or of the outputs, that follow from guarded values. */
export interface Marks {
  readonly unknown: readonly Path[];
  readonly secret: readonly Path[];
}

export interface Synthesis {
  /** With stand-ins for unknown values. */
  readonly objects: ReadonlyMap<Placed, Marks>;
  readonly outputs: object;
  readonly outputMarks: Marks;
  readonly warnings: readonly string[];
  /** The secret values that are text. */
  readonly secrets: readonly string[];
}

interface Variant {
  readonly placed: readonly Placed[];
  readonly outputs: object;
  readonly warnings: readonly string[];
}

/** `args` may hold `Guarded` objects. No error or warning shows a secret. */
export function synthesize(args: unknown, build: Builder): Synthesis {
  const guarded: Guarded[] = [];
  mapLeaves(args, (leaf) => leaf instanceof Guarded && guarded.push(leaf));
  const standIns = new StandIns(guarded);
  const secrets = guarded.filter((each) => each.isKnown);
  /** `revealed` get their real values, and all others a stand-in. */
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

/** A stand-in is refused where only certain values are allowed, such as a number. It must not name an object either. */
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

/** The construct's message would quote the value. */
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

/** A copy in which the marked fields are unknown or secret Outputs. */
export function marked<T>(value: T, marks: Marks): T {
  const withUnknowns = marks.unknown.reduce<unknown>((all, path) => changed(all, path, () => output(unknown)), value);
  return marks.secret.reduce((all, path) => changed(all, path, secret), withUnknowns) as T;
}

/** A copy with one field changed. Missing objects on the way are made; an Output on the way is changed as a whole. */
export function changed(value: unknown, [key, ...rest]: Path, change: (old: unknown) => unknown): unknown {
  if (key === undefined) return change(value);
  if (Array.isArray(value)) return value.map((item, at) => (at === key ? changed(item, rest, change) : item));
  if (value !== undefined && !isPlain(value)) return change(value);
  return { ...value, [key]: changed(value?.[key], rest, change) };
}
