/** Finds the release of cdk8s-plus that the project has installed, for the program and for the compiler. */

import { createRequire } from 'node:module';
import type { PlusRelease } from './types.ts';

/**
 * The first of these that is installed counts. Release 28 leads, because programs that were written when no other worked must keep it.
 * Release 33 is last, because cdk8s-cli installs it beside the one that the project chose.
 */
export const plusPackages: readonly string[] = [28, 37, 36, 35, 34, 32, 31, 30, 29, 33].map((n) => `cdk8s-plus-${n}`);

/** Undefined if there is none. */
export function installedRelease(): PlusRelease | undefined {
  const load = createRequire(import.meta.url);
  const name = plusPackages.find((each) => {
    try {
      load.resolve(each);
      return true;
    } catch {
      return false;
    }
  });
  return name === undefined ? undefined : (load(name) as PlusRelease);
}

// oxlint-disable typescript/consistent-type-imports -- the package's build keeps the comments of declarations, but not those of imports

/** @ts-ignore It may not be installed. */
type Plus28 = typeof import('cdk8s-plus-28');
/** @ts-ignore It may not be installed. */
type Plus29 = typeof import('cdk8s-plus-29');
/** @ts-ignore It may not be installed. */
type Plus30 = typeof import('cdk8s-plus-30');
/** @ts-ignore It may not be installed. */
type Plus31 = typeof import('cdk8s-plus-31');
/** @ts-ignore It may not be installed. */
type Plus32 = typeof import('cdk8s-plus-32');
/** @ts-ignore It may not be installed. */
type Plus33 = typeof import('cdk8s-plus-33');
/** @ts-ignore It may not be installed. */
type Plus34 = typeof import('cdk8s-plus-34');
/** @ts-ignore It may not be installed. */
type Plus35 = typeof import('cdk8s-plus-35');
/** @ts-ignore It may not be installed. */
type Plus36 = typeof import('cdk8s-plus-36');
/** @ts-ignore It may not be installed. */
type Plus37 = typeof import('cdk8s-plus-37');

/** The compiler takes a module that is not installed as `any`, of which every string is a key. */
type FirstInstalled<Modules> = Modules extends [infer First, ...infer Rest]
  ? string extends keyof First
    ? FirstInstalled<Rest>
    : First
  : PlusRelease;

/** The type of `installedRelease()`, in the order of `plusPackages`. */
export type InstalledRelease = FirstInstalled<
  [Plus28, Plus37, Plus36, Plus35, Plus34, Plus32, Plus31, Plus30, Plus29, Plus33]
>;
