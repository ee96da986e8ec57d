/** Suggests the known name that a mistyped name was probably meant to be, for "did you mean" messages. */

/** Longer names get no suggestion. They are unlikely to be typos, and the comparison takes quadratic time. */
const maxNameLength = 64;

/**
 * Returns the closest name in `known`, ignoring case. Names of up to five characters may differ by one edit, and longer
 * names by two.
 */
export function suggestion(name: string, known: readonly string[]): string | undefined {
  if (name.length > maxNameLength) return undefined;
  const limit = Math.min(2, Math.max(1, Math.floor(name.length / 3)));
  const ranked = known
    .filter((candidate) => !isOpposite(name.toLowerCase(), candidate.toLowerCase()))
    .map((candidate) => ({ candidate, distance: distance(name.toLowerCase(), candidate.toLowerCase()) }))
    .filter((entry) => entry.distance <= limit)
    .sort((a, b) => a.distance - b.distance || (a.candidate < b.candidate ? -1 : 1));
  return ranked[0]?.candidate;
}

/** Prefixes that form opposites. A word's opposite is never suggested. */
const oppositePrefixes = [
  ['', 'un'],
  ['', 'no-'],
  ['en', 'dis'],
  ['in', 'ex'],
  ['in', 'e'],
] as const;

function isOpposite(a: string, b: string): boolean {
  const turns = (from: string, to: string, one: string, other: string) =>
    one.startsWith(from) && other === `${to}${one.slice(from.length)}`;
  return oppositePrefixes.some(([yes, no]) => turns(yes, no, a, b) || turns(yes, no, b, a));
}

/**
 * Returns the edit distance, counting insertions, deletions, replacements and swaps of adjacent characters (optimal
 * string alignment).
 */
function distance(a: string, b: string): number {
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const row: number[] = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (last[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1] ? (beforeLast[j - 2] ?? Infinity) + 1 : Infinity;
      row.push(Math.min((last[j] ?? 0) + 1, (row[j - 1] ?? 0) + 1, replaced, swapped));
    }
    beforeLast = last;
    last = row;
  }
  return last[b.length] ?? 0;
}
