/** `npm run image -- --program`: what is packed runs elsewhere as it does here, and what cannot be packed is refused with its cause. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { ProgramError, programFiles } from '../../images/program-files.ts';

const work = mkdtempSync(path.join(tmpdir(), 'program-files-'));
after(() => rmSync(work, { recursive: true }));

let count = 0;

/** A user's project with these files. */
function folderOf(files: Readonly<Record<string, string>>): string {
  const folder = path.join(work, `project-${++count}`);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), content);
  }
  return folder;
}

interface Packed {
  /** Paths in the image, sorted. */
  readonly names: readonly string[];
  /** What it prints where nothing but the packed files is. */
  readonly printed: string;
}

async function packed(program: string): Promise<Packed> {
  const { entries, program: main } = await programFiles(program);
  const image = path.join(work, `image-${++count}`);
  for (const { path: name, source, link } of entries) {
    const at = path.join(image, name);
    mkdirSync(path.dirname(at), { recursive: true });
    if (link !== undefined) symlinkSync(link, at);
    else if (source !== undefined) cpSync(source, at);
  }
  const cwd = path.dirname(path.join(image, main));
  const printed = execFileSync(process.execPath, [path.join(image, main)], { cwd, encoding: 'utf8' });
  return { names: entries.map((entry) => entry.path).sort(), printed };
}

const leaf = { 'package.json': '{"name":"leaf","main":"leaf.js"}', 'leaf.js': 'module.exports = "leaf";' };
const inside = (folder: string, files: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${folder}/${name}`, content]));

test('a program comes with the files it imports and the packages these need, and with no others', async () => {
  const folder = folderOf({
    'package.json': '{"type":"module"}',
    'src/agent.ts': `import type { Words } from '../lib/words.ts';
      import words from '../lib/words.ts';
      import tree from 'tree';
      import { readFile } from 'node:fs/promises';
      const all: Words = [...words, tree, typeof readFile];
      console.log(all.join(' '));`,
    'lib/words.ts': `import more from './more.json' with { type: 'json' };
      export type Words = readonly string[];
      export default more as Words;`,
    'lib/more.json': '["some"]',
    'lib/other.ts': '',
    'secret.pem': 'x',
    ...inside('node_modules/tree', {
      'package.json': '{"name":"tree","main":"tree.js","dependencies":{"leaf":"1"},"peerDependencies":{"absent":"1"}}',
      'tree.js': 'module.exports = "tree of " + require("leaf");',
      'README.md': '',
    }),
    ...inside('node_modules/leaf', leaf),
    ...inside('node_modules/unused', leaf),
  });
  const { names, printed } = await packed(path.join(folder, 'src/agent.ts'));
  assert.equal(printed, 'some tree of leaf function\n');
  assert.deepEqual(names, [
    '/app/lib/more.json',
    '/app/lib/words.ts',
    '/app/node_modules/leaf/leaf.js',
    '/app/node_modules/leaf/package.json',
    '/app/node_modules/tree/README.md',
    '/app/node_modules/tree/package.json',
    '/app/node_modules/tree/tree.js',
    '/app/package.json',
    '/app/src/agent.ts',
  ]);
});

test('a folder comes whole, with what its package.json depends on; what begins with a dot stays here', async () => {
  const folder = folderOf({
    'package.json': '{"main":"agent.mjs","dependencies":{"leaf":"1"}}',
    'agent.mjs': `import { readFileSync } from 'node:fs';
      const name = 'leaf';
      console.log(readFileSync('prompts/first.txt', 'utf8'), (await import(name)).default);`,
    'prompts/first.txt': 'Hello',
    '.env': 'KEY=x',
    '.git/config': '',
    ...inside('node_modules/leaf', leaf),
  });
  const { names, printed } = await packed(folder);
  assert.equal(printed, 'Hello leaf\n');
  assert.deepEqual(
    names.filter((name) => name.includes('/.')),
    [],
  );
});

test('packages that are links find their own as they do here, and so do those of a workspace', async () => {
  const folder = folderOf({
    'apps/agent/agent.mjs': `import tree from 'tree'; import shared from 'shared'; console.log(tree, shared);`,
    'libs/shared/package.json': '{"name":"shared","main":"index.js"}',
    'libs/shared/index.js': 'module.exports = "shared";',
    ...inside('node_modules/.store/tree@1/node_modules/tree', {
      'package.json': '{"name":"tree","main":"tree.js","dependencies":{"leaf":"1"}}',
      'tree.js': 'module.exports = "tree of " + require("leaf");',
    }),
    ...inside('node_modules/.store/leaf@1/node_modules/leaf', leaf),
  });
  symlinkSync('.store/tree@1/node_modules/tree', path.join(folder, 'node_modules/tree'));
  symlinkSync('../../leaf@1/node_modules/leaf', path.join(folder, 'node_modules/.store/tree@1/node_modules/leaf'));
  symlinkSync('../libs/shared', path.join(folder, 'node_modules/shared'));
  assert.equal((await packed(path.join(folder, 'apps/agent/agent.mjs'))).printed, 'tree of leaf shared\n');
});

/** What is asked for among these files, and what the message says. */
const refused: readonly (readonly [program: string, files: Readonly<Record<string, string>>, says: RegExp])[] = [
  ['agent.mjs', { 'other.mjs': '' }, /there is no file .*agent\.mjs$/],
  ['agent.py', { 'agent.py': '' }, /agent\.py is not a Node program: .* Containerfile/],
  ['.', { 'agent.mjs': '' }, /does not say which file to run: name the file, or write it as "main"/],
  ['agent.ts', { 'agent.ts': 'enum A { B }' }, /agent\.ts as it is \(TypeScript enum is not supported.*compile it/],
  ['agent.mjs', { 'agent.mjs': '\nlet a = ;' }, /agent\.mjs, line 2: Unexpected ";"/],
  ['agent.mjs', { 'agent.mjs': 'import "./gone.mjs";' }, /agent\.mjs, line 1: there is no file \.\/gone\.mjs$/],
  ['agent.ts', { 'agent.ts': 'import "./a";', 'a.ts': '' }, /no file \.\/a; Node needs the full name: \.\/a\.ts$/],
  ['agent.ts', { 'agent.ts': 'import "./a.js";', 'a.ts': '' }, /no file \.\/a\.js; .* \.\/a\.ts$/],
  [
    'agent.mjs',
    { 'agent.mjs': 'import "@some/sdk/x";' },
    /imports @some\/sdk, .* not installed.*npm install @some\/sdk/,
  ],
];
for (const [program, files, says] of refused) {
  test(`refused with its cause: ${JSON.stringify(files)}`, async () => {
    await assert.rejects(programFiles(path.join(folderOf(files), program)), (error) => {
      assert.ok(error instanceof ProgramError, String(error));
      assert.match(error.message, says);
      return true;
    });
  });
}

test('a program of an installed package finds its neighbours and its own files', async () => {
  const folder = folderOf({
    ...inside('node_modules/leaf', leaf),
    ...inside('node_modules/@some/tool', {
      'package.json': '{"name":"@some/tool","type":"module"}',
      'data.txt': 'data',
      'bin/run.js': `import leaf from 'leaf'; import fs from 'node:fs';
        console.log(leaf, fs.readFileSync(new URL('../data.txt', import.meta.url), 'utf8'));`,
    }),
  });
  assert.equal((await packed(path.join(folder, 'node_modules/@some/tool/bin/run.js'))).printed, 'leaf data\n');
});

test('the command says how the image gets into the lab and into a registry', () => {
  const folder = folderOf({ 'agent.mjs': 'console.log(1)' });
  const out = path.join(folder, 'agent.tar');
  const asked = ['scripts/image.ts', '--program', 'agent.mjs', '--tag', 'lab.local/weather:1', '--out', out];
  const cwd = path.resolve(import.meta.dirname, '../..');
  const said = execFileSync(process.execPath, asked, {
    cwd,
    env: { ...process.env, INIT_CWD: folder },
    encoding: 'utf8',
  });
  assert.match(said, /lab\.local\/weather:1.*\n.*npm run lab -- load .*agent\.tar\n.* --push/);
  const manifest = execFileSync('tar', ['-xOf', out, 'manifest.json'], { encoding: 'utf8' });
  const [{ Config = '' } = {}] = JSON.parse(manifest) as readonly { readonly Config?: string }[];
  const { config } = JSON.parse(execFileSync('tar', ['-xOf', out, Config], { encoding: 'utf8' })) as {
    readonly config: Readonly<Record<string, unknown>>;
  };
  assert.deepEqual(config['Entrypoint'], ['/usr/bin/node', '/app/agent.mjs']);
  assert.equal(config['User'], '1000:1000');
  assert.ok(readFileSync(out).includes('usr/bin/node'));
});
