/**
 * Writes the package's type declarations. It keeps only the declarations that the exports reach, and replaces TypeBox's
 * types with plain ones. Otherwise a user's compiler would load and check all of TypeBox, which takes several times the
 * memory of a whole cdk8s project.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { API } from 'typescript/unstable/sync';
import { printNeeded } from './declaration-file.ts';
import { root } from './locations.ts';
import { needEntry, type Walk } from './public-types.ts';

/** `entries` are source files relative to the checkout. Throws on compiler errors, and if a type of a package other than `peers` is public. */
export function writeDeclarations(out: string, entries: readonly string[], peers: readonly string[]): void {
  // The folder is inside the checkout, so that the compiler finds the packages that the declarations import.
  mkdirSync(path.join(root, 'dist'), { recursive: true });
  const folder = mkdtempSync(path.join(root, 'dist/declarations-'));
  try {
    emit(folder, entries);
    const emitted = entries.map((entry) => path.join(folder, entry.replace(/\.ts$/, '.d.ts')));
    for (const [name, text] of publicPart(folder, emitted, peers)) {
      const file = path.join(out, path.relative(folder, name));
      mkdirSync(path.dirname(file), { recursive: true });
      writeFileSync(file, text);
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function writeConfig(folder: string, files: readonly string[], compilerOptions: object): string {
  const config = path.join(folder, 'tsconfig.json');
  writeFileSync(
    config,
    JSON.stringify({ extends: path.join(root, 'tsconfig.json'), compilerOptions, include: [], files }),
  );
  return config;
}

function emit(folder: string, entries: readonly string[]): void {
  const options = {
    noEmit: false,
    declaration: true,
    emitDeclarationOnly: true,
    checkers: 1,
    rootDir: root,
    outDir: folder,
  };
  const sources = entries.map((entry) => path.join(root, entry));
  const args = [path.join(root, 'node_modules/typescript/bin/tsc'), '-p', writeConfig(folder, sources, options)];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  if (status !== 0) throw new Error(`the package does not compile:\n${stdout}${stderr}`);
}

/** Returns the text of each declaration file that the exports need, by its path. */
function publicPart(folder: string, entries: readonly string[], peers: readonly string[]): ReadonlyMap<string, string> {
  // With this option, the compiler distinguishes `name?: string` from `name?: string | undefined`.
  const config = writeConfig(folder, entries, { exactOptionalPropertyTypes: true });
  const api = new API({ cwd: root });
  try {
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`${config} makes no program`);
    const walk: Walk = { checker: project.checker, program: project.program, folder, peers, files: new Map() };
    for (const entry of entries) needEntry(walk, entry);
    return new Map([...walk.files].map(([name, file]) => [name, printNeeded(file)]));
  } finally {
    api.close();
  }
}
