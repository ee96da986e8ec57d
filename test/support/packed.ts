/** The npm package for tests: packed once for each state of the sources, and installed into a project without a download. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import path from 'node:path';
import type { Package } from '../../scripts/package.ts';

const root = path.resolve(import.meta.dirname, '../..');
const kept = path.join(root, 'dist/packed');
const hourMs = 60 * 60 * 1000;

/**
 * Everything that the package is built from. This includes the manual, because the operator embeds some of its pages.
 */
const sources = [
  '{bin,constructs,docs,images,imports,monitoring,pulumi,runtime,scripts,stacks}/**',
  '*.json',
  'LICENSE',
];

function sourceHash(): string {
  const hash = createHash('sha256');
  for (const name of globSync(sources, { cwd: root }).sort()) {
    const file = path.join(root, name);
    if (statSync(file).isFile()) hash.update(`${name}\0`).update(readFileSync(file));
  }
  return hash.digest('hex').slice(0, 16);
}

/** The packed file of the sources as they are now. It is shared between tests and runs, so do not change it or its folder. */
export function packed(): Package {
  const out = path.join(kept, sourceHash());
  if (!existsSync(out)) build(out);
  const folder = path.join(out, 'package');
  const [tarball = ''] = globSync(path.join(out, '*.tgz'));
  return { folder, tarball, manifest: JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')) };
}

function build(out: string): void {
  for (const old of globSync(path.join(kept, '*')))
    if (Date.now() - (statSync(old, { throwIfNoEntry: false })?.mtimeMs ?? 0) > hourMs)
      rmSync(old, { recursive: true, force: true });
  mkdirSync(kept, { recursive: true });
  const draft = mkdtempSync(`${out}-`);
  try {
    execFileSync(process.execPath, [path.join(root, 'scripts/package.ts'), '--out', draft]);
    renameSync(draft, out);
  } catch (error) {
    rmSync(draft, { recursive: true, force: true });
    // Another test file may have finished the same build first.
    if (!existsSync(out)) throw error;
  }
}

/** The dependencies and peers of the package, as far as the checkout has them. */
export function askedFor({ manifest }: Package = packed()): readonly string[] {
  const names = ['dependencies', 'peerDependencies'].flatMap((section) => Object.keys(manifest[section] as object));
  return names.filter((name) => existsSync(path.join(root, 'node_modules', name)));
}

/**
 * Unpacks the packed file into the project's `node_modules`, with its command in `.bin`, and links `packages` from the checkout beside it.
 * It writes no `package.json`. Do not run `npm install` there afterwards: give npm `packed().tarball` in a project of its own.
 */
export function installPacked(project: string, packages?: readonly string[]): void {
  const made = packed();
  const modules = path.join(project, 'node_modules');
  const folder = path.join(modules, 'rossoctl');
  mkdirSync(folder, { recursive: true });
  execFileSync('tar', ['-xzf', made.tarball, '-C', folder, '--strip-components=1']);
  mkdirSync(path.join(modules, '.bin'), { recursive: true });
  symlinkSync('../rossoctl/bin/rossoctl.js', path.join(modules, '.bin/rossoctl'));
  for (const name of packages ?? askedFor(made)) {
    mkdirSync(path.dirname(path.join(modules, name)), { recursive: true });
    symlinkSync(path.join(root, 'node_modules', name), path.join(modules, name));
  }
}
