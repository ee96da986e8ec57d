/** Reads a table of `docs/reference/enrolment.md`, so that the page and the tests cannot drift apart. */

import { readFileSync } from 'node:fs';
import path from 'node:path';

export interface Entry {
  readonly what: string;
  readonly change: string;
  readonly where: string;
}

/** One entry for each name in a row's first cell, and for each place in its third. */
export function listed(heading: string): Entry[] {
  const page = readFileSync(path.resolve(import.meta.dirname, '../../../docs/reference/enrolment.md'), 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const rows = section.split('\n').filter((line) => line.startsWith('|'));
  return rows.slice(2).flatMap((row) => {
    const [, names = '', change = '', places = ''] = row.split('|').map((cell) => cell.trim().replaceAll('`', ''));
    return names.split(', ').flatMap((what) => places.split(', ').map((where) => ({ what, change, where })));
  });
}

/** A final `*` stands for any text. The case of letters does not count. */
function covers(entry: Entry, found: Entry): boolean {
  const [pattern, name] = [entry.what.toLowerCase(), found.what.toLowerCase()];
  const isNamed = pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
  return isNamed && entry.change === found.change && entry.where === found.where;
}

export const notIn = <T extends Entry>(list: readonly Entry[], found: readonly T[]): T[] =>
  found.filter((each) => !list.some((entry) => covers(entry, each)));

export const neverFound = (list: readonly Entry[], found: readonly Entry[]): Entry[] =>
  list.filter((entry) => !found.some((each) => covers(entry, each)));
