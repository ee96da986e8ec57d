/** Documentation that can drift is held against the sources: every condition, label and npm script is documented, and no link is broken. */

import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { agentCardReasons, agentRuntimeReasons } from '../runtime/api/conditions.ts';
import { annotations, labels } from '../runtime/api/names.ts';
import { compiledDefaults } from '../runtime/config/schema/platform.ts';

const root = path.resolve(import.meta.dirname, '..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');
const missing = (words: readonly string[], text: string) => words.filter((word) => !text.includes(word));

const guides = globSync('docs/*.md', { cwd: root });

test('the README links to each guide', () => {
  assert.deepEqual(missing(guides, read('README.md')), []);
});

test('the table of examples links to each', () => {
  const folders = globSync('*/', { cwd: path.join(root, 'examples') }).filter((folder) => folder !== 'demo');
  const links = folders.map((folder) => `](${folder}/README.md)`);
  assert.deepEqual(missing(links, read('examples/README.md')), []);
});

test('the prose of a guide is wrapped', () => {
  for (const guide of guides) {
    const prose = read(guide).replaceAll(/```[\s\S]*?```|^\|.*/gm, '');
    assert.deepEqual(prose.match(/^.{151,}/gm), null, `wrap ${guide} at about 140 columns`);
  }
});

test('every metric that a guide names exists', () => {
  const named = guides.flatMap((guide) => read(guide).match(/`rossoctl_\w+/g) ?? []).map((name) => `${name}\``);
  assert.notDeepEqual(named, []);
  assert.deepEqual(missing(named, read('docs/reference/metrics.md')), []);
});

test('every condition of an AgentCard is in the page on cards', () => {
  const types = Object.keys(agentCardReasons).map((type) => `\`${type}\``);
  assert.deepEqual(missing(types, read('docs/reference/agent-cards.md')), []);
});

test('every section of the configuration is in the configuration page', () => {
  const sections = Object.keys(compiledDefaults).map((name) => `\`${name}`);
  assert.deepEqual(missing(sections, read('docs/configuration.md')), []);
});

test('every condition of an AgentRuntime is in the troubleshooting page', () => {
  assert.deepEqual(missing(Object.keys(agentRuntimeReasons), read('docs/troubleshooting.md')), []);
});

test('every label and annotation that users see is documented', () => {
  const words = [...Object.values(labels), ...Object.values(annotations)];
  assert.deepEqual(missing(words, read('docs/reference/labels.md')), []);
});

test('the README names only npm scripts that exist', () => {
  const { scripts } = JSON.parse(read('package.json')) as { readonly scripts: Readonly<Record<string, string>> };
  const text = ['README.md', 'CONTRIBUTING.md', 'ARCHITECTURE.md'].map(read).join('\n');
  const used = [...text.matchAll(/npm run ([a-z:]+)/g)].flatMap((match) => match[1] ?? []);
  assert.deepEqual(
    used.filter((name) => scripts[name] === undefined),
    [],
  );
});

test('every link between pages leads to a file, and to a heading of it', () => {
  const broken = globSync(['*.md', '{docs,examples}/**/*.md'], { cwd: root }).flatMap((page) =>
    [...read(page).matchAll(/\]\(([^)\s]+)\)/g)]
      .flatMap((match) => match[1] ?? [])
      .filter((link) => !link.includes('://') && !isThere(page, link))
      .map((link) => `${page} links to ${link}`),
  );
  assert.deepEqual(broken, []);
});

test('every page and heading that a source file names exists', () => {
  const broken = globSync('{runtime,constructs,stacks,scripts,examples}/**/*.ts', { cwd: root }).flatMap((file) =>
    (read(file).match(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? [])
      .filter((link) => !isThere('README.md', link))
      .map((link) => `${file} names ${link}`),
  );
  assert.deepEqual(broken, []);
});

function isThere(page: string, link: string): boolean {
  const [file = '', heading] = link.split('#');
  const target = file === '' ? page : path.join(path.dirname(page), file);
  if (!existsSync(path.join(root, target))) return false;
  return heading === undefined || headings(read(target)).includes(heading);
}

/** The names by which a page's headings are linked to. */
function headings(text: string): readonly string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map((match) =>
    (match[1] ?? '')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}
