/** The command line of a checkout starts from a bundle that it keeps, and never from one of other sources. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after, before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

const root = path.resolve(import.meta.dirname, '../..');
const checkout = mkdtempSync(path.join(tmpdir(), 'rossoctl-checkout-'));
after(() => rmSync(checkout, { recursive: true, force: true }));
before(async () => {
  const folders = ['bin', 'constructs', 'images', 'imports', 'monitoring', 'runtime', 'scripts', 'stacks'];
  for (const each of [...folders, 'package.json', 'tsconfig.json'])
    cpSync(path.join(root, each), path.join(checkout, each), { recursive: true });
  symlinkSync(path.join(root, 'node_modules'), path.join(checkout, 'node_modules'));
  // A bundle is kept only if its sources are older than 20 ms.
  await sleep(50);
});

const run = (...args: readonly string[]) =>
  spawnSync(process.execPath, [path.join(checkout, 'bin/rossoctl.js'), ...args], { encoding: 'utf8' });
const kept = () => globSync('dist/cli/entry-*.js', { cwd: checkout });

/** As an editor or git may leave it: of the same size, and with the time of before. */
function change(file: string, from: string, to: string): void {
  const full = path.join(checkout, file);
  const { atime, mtime } = statSync(full);
  const text = readFileSync(full, 'utf8');
  assert.ok(text.includes(from) && from.length === to.length);
  writeFileSync(full, text.replace(from, to));
  utimesSync(full, atime, mtime);
}

test('a source that changes counts at once; one bundle serves until then', () => {
  assert.match(run('--help').stdout, /sign an agent card/);
  const [first, ...others] = kept();
  assert.ok(first !== undefined && others.length === 0);
  writeFileSync(path.join(checkout, first), "console.log('from the bundle');");
  assert.equal(run('--help').stdout, 'from the bundle\n');

  change('runtime/cli/sign/help.ts', 'sign an agent card', 'sign an agent CARD');
  assert.match(run('--help').stdout, /sign an agent CARD/);
});

test('a syntax error in a source is reported by Node', () => {
  change('runtime/cli/main.ts', 'export async function main(', 'export async function main{');
  const { status, stdout, stderr } = run('--help');
  assert.deepEqual([status, stdout], [1, '']);
  assert.match(stderr, /main\.ts/);
  change('runtime/cli/main.ts', 'export async function main{', 'export async function main(');
});

test('where no bundle can be kept the sources run', () => {
  rmSync(path.join(checkout, 'dist'), { recursive: true });
  writeFileSync(path.join(checkout, 'dist'), 'no folder');
  const { status, stdout, stderr } = run('--help');
  assert.equal(status, 0, stderr);
  assert.match(stdout, /sign an agent CARD/);
});
