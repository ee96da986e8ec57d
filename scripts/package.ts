/** Makes the npm package: the public API as compiled JavaScript with its declarations, the command line, and a tarball (`npm run package`). */

import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { bundleCli } from './bundle-cli.ts';
import { parseCommandLine } from './command-line.ts';
import {
  type CheckoutManifest,
  codeFolder,
  commandFolder,
  importedPackages,
  packageManifest,
} from './package-manifest.ts';

const root = path.resolve(import.meta.dirname, '..');

export interface Package {
  /** The folder: what a consumer finds in `node_modules/rossoctl`. */
  readonly folder: string;
  /** The same, as `npm install` takes it. */
  readonly tarball: string;
  /** Its `package.json`. */
  readonly manifest: Readonly<Record<string, unknown>>;
}

/** Makes `<out>/package`, which is emptied first, and `<out>/rossoctl-<version>.tgz`. Throws on compiler errors. */
export function makePackage(out: string): Package {
  const folder = path.join(out, 'package');
  rmSync(folder, { recursive: true, force: true });
  const manifest = writePackage(folder);
  for (const name of ['LICENSE', 'monitoring'])
    cpSync(path.join(root, name), path.join(folder, name), { recursive: true });
  const [packed = ''] = npm('pack', folder, '--pack-destination', out, '--ignore-scripts', '--silent').split('\n');
  return { folder, tarball: path.join(out, packed), manifest };
}

/** Writes the files that differ from a checkout (code, CLI, README and manifest) and returns the manifest. */
export function writePackage(folder: string): Package['manifest'] {
  const code = path.join(folder, codeFolder);
  rmSync(code, { recursive: true, force: true });
  compile(code);
  const checkout = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as CheckoutManifest;
  const texts = globSync('**/*.{js,d.ts}', { cwd: code }).map((file) => readFileSync(path.join(code, file), 'utf8'));
  const imported = new Set([...importedPackages(texts), ...addCommandLine(folder)]);
  const manifest = packageManifest(checkout, [...imported].sort());
  writeFileSync(path.join(folder, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  cpSync(path.join(root, 'scripts/package-readme.md'), path.join(folder, 'README.md'));
  return manifest;
}

/** Adds the bundled CLI and the licences of its inlined packages. Returns the packages that it imports. */
function addCommandLine(folder: string): readonly string[] {
  const { files, entry, inlined, imported } = bundleCli('run');
  const cli = path.join(folder, commandFolder);
  rmSync(cli, { recursive: true, force: true });
  mkdirSync(cli, { recursive: true });
  for (const [name, content] of files) writeFileSync(path.join(cli, name), content);
  const licences = inlined.map((name) => {
    const [file] = globSync('{LICENSE,license}', { cwd: path.join(root, 'node_modules', name) });
    if (file === undefined) throw new Error(`${name} has no licence that could be passed on`);
    return `# ${name}\n\n${readFileSync(path.join(root, 'node_modules', name, file), 'utf8')}`;
  });
  writeFileSync(path.join(cli, 'LICENSES.md'), licences.join('\n'));
  mkdirSync(path.join(folder, 'bin'), { recursive: true });
  writeFileSync(path.join(folder, 'bin/rossoctl.js'), `#!/usr/bin/env node\nimport '../${commandFolder}/${entry}';\n`);
  return imported;
}

function compile(outDir: string): void {
  const tsc = path.join(root, 'node_modules/typescript/bin/tsc');
  const args = [tsc, '-p', path.join(root, 'tsconfig.package.json'), '--outDir', outDir];
  try {
    execFileSync(process.execPath, args, { encoding: 'utf8' });
  } catch (error) {
    throw new Error(`the package does not compile:\n${(error as { readonly stdout?: string }).stdout ?? ''}`, {
      cause: error,
    });
  }
}

function npm(...args: readonly string[]): string {
  return execFileSync('npm', args, { cwd: root, encoding: 'utf8' });
}

const usage = `usage: npm run package -- [--out DIR]

  --out DIR   where to write the folder package/ and the tarball (default dist)
`;

if (import.meta.main) {
  const { out } = parseCommandLine(usage, { out: { type: 'string', default: path.join(root, 'dist') } });
  const { tarball, manifest } = makePackage(path.resolve(out));
  const dependencies = Object.keys(manifest['dependencies'] as object).join(' ');
  process.stdout.write(`${path.relative(process.cwd(), tarball)}: depends on ${dependencies}\n`);
}
