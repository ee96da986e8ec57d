/** The version number of this release, and the comparison of two version numbers. */

/**
 * This repeats the version in package.json, because the operator's bundle does not include that file. A test keeps the
 * two equal.
 */
export const release = '0.1.0';

/** A semantic version, such as `1.2.3` or `1.2.3-rc.1`. */
export const releasePattern = /^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$/;

export type Age = 'older' | 'same' | 'newer';

/** Returns whether `one` is older than, the same as or newer than `other`. A pre-release is older than its release. */
export function ageOf(one: string, other: string): Age {
  const [a, b] = [partsOf(one), partsOf(other)];
  const isPre = (text: string): number => Number(text !== '');
  const order = byNumber(a.numbers, b.numbers) || isPre(b.pre) - isPre(a.pre) || byNumber(a.pre, b.pre);
  if (order === 0) return 'same';
  return order < 0 ? 'older' : 'newer';
}

const byNumber = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true });

/** Ignores build metadata. */
function partsOf(text: string): { readonly numbers: string; readonly pre: string } {
  const [, numbers = '', pre = ''] = /^([\d.]+)(?:-([^+]*))?/.exec(text) ?? [];
  return { numbers, pre };
}
