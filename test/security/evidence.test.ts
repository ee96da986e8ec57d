/** Every promise of docs/reference/security-promises.md has tests in evidence.yaml, and those tests exist. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';

/** Name of a claim → test file → titles. */
type Evidence = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

const root = path.resolve(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');
const { promises, limits } = parse(read('test/security/evidence.yaml')) as Record<'promises' | 'limits', Evidence>;

test('the security page and the evidence name the same promises', () => {
  const sections = read('docs/reference/security-promises.md').split(/^## /m);
  const items = sections.find((section) => section.startsWith('Promises\n'))?.match(/^- .*/gm) ?? [];
  const names = items.map((item) => /^- \*\*(.+?)\.\*\*/.exec(item)?.[1] ?? item);
  assert.deepEqual(names, Object.keys(promises));
});

test('every claim of the evidence names tests that exist', () => {
  const missing = Object.entries({ ...promises, ...limits }).flatMap(([claim, files]) => {
    assert.notDeepEqual(Object.values(files).flat(), [], `${claim} has no test`);
    return Object.entries(files).flatMap(([file, titles]) => {
      const source = existsSync(path.join(root, 'test', file)) ? read(`test/${file}`) : '';
      return titles.filter((title) => !source.includes(title)).map((title) => `${claim}: ${file}: ${title}`);
    });
  });
  assert.deepEqual(missing, []);
});
