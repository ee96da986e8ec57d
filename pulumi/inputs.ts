/** Waits for the Outputs in a component's arguments, and notes which values are secret or not known yet. */

import { type Input, Output } from '@pulumi/pulumi';
import { type Settled, settled } from '../stacks/settled.ts';

/** `T`, in which any value at any depth may also be a promise or an Output. */
export type WithInputs<T> =
  | Input<T>
  | (T extends readonly (infer Item)[] ? readonly WithInputs<Item>[] : T extends object ? InputsOf<T> : never);

/** The members of `T` as inputs. */
export type InputsOf<T> = { readonly [Key in keyof T]: WithInputs<T[Key]> };

/** Wraps an argument that needs special handling because it is secret, or because it is unknown during a preview. */
export class Guarded {
  /** The value's path in the arguments, for error messages. */
  readonly path: string;
  readonly isKnown: boolean;
  readonly isSecret: boolean;
  readonly value: unknown;

  constructor(path: string, { isKnown, isSecret, value }: Settled) {
    this.path = path;
    this.isKnown = isKnown;
    this.isSecret = isSecret;
    this.value = value;
  }
}

const isPending = (value: unknown) => Output.isInstance(value) || value instanceof Promise;

/** Returns all Outputs and promises in a value, at any depth. */
export function pendingIn(value: unknown): readonly unknown[] {
  const found: unknown[] = [];
  mapLeaves(value, (leaf) => isPending(leaf) && found.push(leaf));
  return found;
}

/**
 * Returns a copy in which each Output and promise is replaced by its value. Secret and unknown values are wrapped in
 * `Guarded`.
 */
export async function resolved(value: unknown): Promise<unknown> {
  const values = new Map(await Promise.all(pendingIn(value).map(async (each) => [each, await settled(each)] as const)));
  return mapLeaves(value, (leaf, path) => {
    const found = values.get(leaf);
    if (found === undefined) return leaf;
    if (!found.isKnown) return new Guarded(path, found);
    if (!found.isSecret) return found.value;
    const guard = (inner: unknown, at: string) =>
      inner === undefined ? undefined : new Guarded(at, { ...found, value: inner });
    return mapLeaves(found.value, guard, path);
  });
}

/** Copies lists and plain objects, and passes everything else through `change`. A circular reference is left as it is. */
export function mapLeaves(value: unknown, change: (leaf: unknown, path: string) => unknown, root = ''): unknown {
  const visit = (inner: unknown, path: string, above: readonly unknown[]): unknown => {
    if (above.includes(inner)) return inner;
    if (Array.isArray(inner)) return inner.map((item, at) => visit(item, `${path}[${at}]`, [...above, inner]));
    if (!isPlain(inner)) return change(inner, path);
    const below = (key: string) => (path === '' ? key : `${path}.${key}`);
    return Object.fromEntries(
      Object.entries(inner).map(([key, member]) => [key, visit(member, below(key), [...above, inner])]),
    );
  };
  return visit(value, root, []);
}

/**
 * Returns true for a plain object. It does not compare with `Object.prototype`, because Jest gives each test its own
 * copy of that.
 */
export function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
