/** Reads fixtures and compares with them. A recorded line is a name and what holds of it, `kind name | fact | fact`. */

import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';

export const root = path.resolve(import.meta.dirname, '../..');
export const fixture = (...names: readonly string[]): string => path.join(import.meta.dirname, 'fixtures', ...names);
export const read = (file: string): string => readFileSync(path.resolve(root, file), 'utf8');

/** The releases whose folder has this fixture. A release lacks those of features that came after it. */
export function releasesWith(name: string): readonly string[] {
  const releases = globSync(`*/${name}`, { cwd: fixture() }).map((file) => path.dirname(file));
  if (releases.length === 0) throw new Error(`no release in ${fixture()} has ${name}`);
  return releases.sort();
}

/** Writes the released programs into a folder in which they import this checkout. Returns path → text. */
export function unpackInputs(release: string, dir: string): Record<string, string> {
  const inputs = parse(read(fixture(release, 'inputs.yaml'))) as Record<string, string>;
  for (const [file, text] of Object.entries({ ...inputs, 'package.json': read('package.json') })) {
    mkdirSync(path.dirname(path.join(dir, file)), { recursive: true });
    writeFileSync(path.join(dir, file), text);
  }
  for (const folder of ['constructs', 'stacks', 'node_modules'])
    symlinkSync(path.join(root, folder), path.join(dir, folder));
  return inputs;
}

export type Entry = readonly [name: string, ...facts: string[]];

/** Who relies on a name, by its first word. */
const users: Readonly<Record<string, string>> = {
  export: 'programs that import it',
  member: 'programs that set or read it',
  setting: 'stack files that set it or rely on its default',
  config: 'stored ConfigMaps that set it or rely on its default',
  field: 'stored custom resources, and clients that read or write them',
  resource: 'kubectl commands and scripts that read their output',
  command: 'scripts that run it or test its exit code',
  flag: 'scripts and manifests that pass it or rely on its default',
  reason: 'alerts and scripts that match it',
  metric: 'dashboards and alerts that query it',
  name: 'objects in a cluster that carry it or refer to it',
  refusal: 'callers that handle this answer of the sidecar',
  object: 'the next apply of an unchanged program: the object is deleted, replaced or configured differently',
  run: 'scripts that run this command',
  stored: 'clusters that hold this object from an earlier release',
};

export const format = (entries: readonly Entry[]): string => entries.map((entry) => `${entry.join(' | ')}\n`).join('');

export function recorded(...names: readonly string[]): Entry[] {
  const lines = read(fixture(...names)).split('\n');
  return lines.filter((line) => /^\w/.test(line)).map((line) => line.split(' | ') as [string, ...string[]]);
}

/** Every leaf of a value as `path=value`. */
export function leaves(value: unknown, at = ''): string[] {
  if (value === undefined) return [];
  if (value === null || typeof value !== 'object') return [`${at}=${JSON.stringify(value)}`];
  return Object.entries(value).flatMap(([key, inner]) => leaves(inner, at === '' ? key : `${at}.${key}`));
}

function byName(entries: readonly Entry[]): Map<string, string[]> {
  const groups = Map.groupBy(entries, ([name]) => name);
  return new Map([...groups].map(([name, same]) => [name, [...new Set(same.flatMap(([, ...facts]) => facts))]]));
}

/** A limit may be relaxed or dropped; any other fact must be there as it was. */
function holds(fact: string, facts: readonly string[]): boolean {
  const [, limit, was] = /^((?:min|max)\w+) (\S+)$/.exec(fact) ?? [];
  if (limit === undefined) return facts.includes(fact);
  const now = Number(facts.find((each) => each.startsWith(`${limit} `))?.slice(limit.length) ?? was);
  return limit.startsWith('min') ? now <= Number(was) : now >= Number(was);
}

/** One sentence for each released name that is gone or has lost a fact. */
export function breaks(released: readonly Entry[], present: readonly Entry[]): string[] {
  const now = byName(present);
  return [...byName(released)].flatMap(([name, facts]) => {
    const found = now.get(name);
    const harm = `This breaks ${users[name.split(' ')[0] ?? '']}.`;
    if (found === undefined) return `${name} is gone. ${harm}`;
    const lost = facts.filter((fact) => !holds(fact, found));
    const added = found.filter((fact) => !facts.includes(fact)).join(', ');
    return lost.length === 0 ? [] : `${name} has lost: ${lost.join(', ')}${added && ` (new: ${added})`}. ${harm}`;
  });
}

/** The names and facts that are not recorded yet. */
export function additions(released: readonly Entry[], present: readonly Entry[]): Entry[] {
  const known = byName(released);
  return [...byName(present)].flatMap(([name, facts]): Entry[] => {
    const added = facts.filter((fact) => !known.get(name)?.includes(fact));
    return known.has(name) && added.length === 0 ? [] : [[name, ...added]];
  });
}
