/**
 * Collects the pages of the manual that remedies link to. They are built into the fleet page, so that it needs nothing
 * from other servers.
 */

import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { pageOf } from '../api/manual.ts';

const root = path.join(import.meta.dirname, '../..');

/**
 * Returns the Markdown of each page by its path in the repository. The result is empty in a copy of the sources without
 * `docs/`.
 */
export function manualPages(): Readonly<Record<string, string>> {
  const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
  const linked = globSync('runtime/diagnosis/**/*.ts', { cwd: root }).flatMap((file) =>
    [...read(file).matchAll(/\]\(([\w./-]+\.md)[#)]/g)].map(([, to = '']) => pageOf(to)),
  );
  const pages = globSync('docs/**/*.md', { cwd: root }).filter((page) => linked.includes(page));
  return Object.fromEntries(pages.sort().map((page) => [page, read(page)]));
}
