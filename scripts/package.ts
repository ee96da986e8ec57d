/**
 * `npm run package`: builds the npm package as a tarball. It has the library with its type declarations, the command
 * line, and the bundles of the operator and the sidecar.
 */

import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { writePrograms } from './bundle.ts';
import { bundleCli } from './bundle-cli.ts';
import { parseCommandLine } from './command-line.ts';
import { writeDeclarations } from './package/declarations.ts';
import { licencesOf } from './package/inlined.ts';
import { writeLibrary } from './package/library.ts';
import { codeFolder, commandFolder, copied, programsFolder, root } from './package/locations.ts';
import { type CheckoutManifest, packageManifest } from './package-manifest.ts';

export interface Package {
  /** The unpacked package, as a user finds it in `node_modules/rossoctl`. */
  readonly folder: string;
  /** The path of the tarball, for `npm install`. */
  readonly tarball: string;
  /** Its `package.json`. */
  readonly manifest: Readonly<Record<string, unknown>>;
}

/**
 * Makes `<out>/package`, which is emptied first, and `<out>/rossoctl-<version>.tgz`. A release adds its own fields to
 * the manifest, such as the name, with `published`. Throws on compiler errors.
 */
export async function makePackage(out: string, published: object = {}): Promise<Package> {
  const folder = path.join(out, 'package');
  rmSync(folder, { recursive: true, force: true });
  const manifest = await writePackage(folder, published);
  for (const name of copied)
    if (existsSync(path.join(root, name))) cpSync(path.join(root, name), path.join(folder, name), { recursive: true });
  const args = ['pack', folder, '--pack-destination', out, '--ignore-scripts', '--silent'];
  const [packed = ''] = execFileSync('npm', args, { cwd: root, encoding: 'utf8' }).split('\n');
  return { folder, tarball: path.join(out, packed), manifest };
}

/** Writes the files that differ from a checkout (library, CLI, programs, README and manifest) and returns the manifest. */
export async function writePackage(folder: string, published: object = {}): Promise<Package['manifest']> {
  const checkout = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as CheckoutManifest;
  const entries = Object.values(checkout.exports).map((source) => path.posix.normalize(source));
  const peers = Object.keys(checkout.peerDependencies);
  for (const built of [codeFolder, commandFolder, programsFolder])
    rmSync(path.join(folder, built), { recursive: true, force: true });
  const code = path.join(folder, codeFolder);
  writeDeclarations(code, entries, peers);
  const byLibrary = writeLibrary(code, entries, [...Object.keys(checkout.dependencies), ...peers]);
  const imported = new Set([...byLibrary, ...addCommandLine(folder)]);
  await writePrograms(path.join(folder, programsFolder));
  const manifest = { ...packageManifest(checkout, [...imported].sort()), ...published };
  writeFileSync(path.join(folder, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`);
  cpSync(path.join(root, 'scripts/package-readme.md'), path.join(folder, 'README.md'));
  return manifest;
}

/** Adds the bundled CLI and the licences of its inlined packages. Returns the packages that it imports. */
function addCommandLine(folder: string): readonly string[] {
  const { files, entry, inlined, imported } = bundleCli('run');
  const cli = path.join(folder, commandFolder);
  mkdirSync(cli, { recursive: true });
  for (const [name, content] of files) writeFileSync(path.join(cli, name), content);
  writeFileSync(path.join(cli, 'LICENSES.md'), licencesOf(inlined));
  mkdirSync(path.join(folder, 'bin'), { recursive: true });
  const start = `#!/usr/bin/env node\nimport '../${commandFolder}/${entry}';\n`;
  writeFileSync(path.join(folder, 'bin/rossoctl.js'), start, { mode: 0o755 });
  return imported;
}

const usage = `usage: npm run package -- [--out DIR]

  --out DIR   where to write the folder package/ and the tarball (default dist)
`;

if (import.meta.main) {
  const { out } = parseCommandLine(usage, { out: { type: 'string', default: path.join(root, 'dist') } });
  const { tarball, manifest } = await makePackage(path.resolve(out));
  const dependencies = Object.keys(manifest['dependencies'] as object).join(' ');
  process.stdout.write(`${path.relative(process.cwd(), tarball)}: depends on ${dependencies}\n`);
}
