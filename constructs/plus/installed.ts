/** Finds the installed release of cdk8s-plus, both at run time and for the type checker. */

import { createRequire } from 'node:module';
import type { PlusRelease } from './types.ts';

/**
 * The supported releases in order of preference. Release 28 comes first, so that programs written when it was the only
 * supported release keep using it. Release 33 comes last, because cdk8s-cli installs it in addition to the project's
 * own choice.
 */
export const plusPackages: readonly string[] = [28, 37, 36, 35, 34, 32, 31, 30, 29, 33].map((n) => `cdk8s-plus-${n}`);

/** Loads the first installed release in `plusPackages`. Returns undefined if none is installed. */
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

/**
 * Selects the first installed module. TypeScript types a missing module as `any`, which `string extends keyof` detects.
 */
type FirstInstalled<Modules> = Modules extends [infer First, ...infer Rest]
  ? string extends keyof First
    ? FirstInstalled<Rest>
    : First
  : PlusRelease;

/** The type of `installedRelease()`, in the order of `plusPackages`. */
export type InstalledRelease = FirstInstalled<
  [Plus28, Plus37, Plus36, Plus35, Plus34, Plus32, Plus31, Plus30, Plus29, Plus33]
>;
