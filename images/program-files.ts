/**
 * Collects the files that go into the image of a user's Node program: the program, the files that it imports, and the
 * installed packages that they depend on. Nothing is bundled or compiled.
 */

import { existsSync, globSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { createRequire, isBuiltin, stripTypeScriptTypes } from 'node:module';
import path from 'node:path';
import type { Plugin } from 'esbuild';
import { savedText } from '../runtime/encoding/saved-text.ts';
import { sentenceOf } from '../runtime/process/errors.ts';
import type { ImageEntry } from './format/layer.ts';
import { ImageError } from './image-error.ts';
import { lockFileName } from './lock-file.ts';
import { type NpmManifest, type NpmPackage, npmPackageOf } from './sbom.ts';

/** The program cannot be packed into an image. The message says why and what to do. */
export class ProgramError extends ImageError {}

export interface ProgramFiles {
  /** The files below `/app`, in the same layout as on this machine. */
  readonly entries: readonly ImageEntry[];
  /** The absolute path in the image of the file that Node runs. */
  readonly program: string;
  /** The installed packages among the entries. */
  readonly packages: readonly NpmPackage[];
}

/** `program` is a file, or a folder that `node FOLDER` would run. A folder is included whole, except for dotfiles. */
export async function programFiles(program: string): Promise<ProgramFiles> {
  if (!existsSync(program)) throw new ProgramError(`there is no file ${program}`);
  const given = realpathSync(program);
  const isFolder = statSync(given).isDirectory();
  const main = isFolder ? mainOf(given) : given;
  if (!/\.[cm]?[jt]s$/.test(main)) {
    throw new ProgramError(
      `${main} is not a Node program: its name must end in .js, .mjs, .cjs, .ts, .mts or .cts. ` +
        'Build the image of any other program with its own tools, for example from a Containerfile',
    );
  }
  const { files, packages } = await imported(main);
  const folders = [...installedFolders(packages, isFolder ? dependenciesOf(given) : [], enclosingPackage(main))];
  const manifests = files.flatMap((file) => manifestAbove(file) ?? []);
  const all = new Set([...files, ...manifests, ...(isFolder ? filesIn(given) : [])]);
  for (const folder of folders) {
    // A linked package is found through the link, but resolves its own dependencies from its real path.
    if (lstatSync(folder).isSymbolicLink()) all.add(folder);
    for (const file of filesIn(realpathSync(folder))) all.add(file);
  }
  const root = outsideNodeModules(commonFolder([...all]));
  return {
    entries: [...all].map((file) => entryOf(file, root)),
    program: inImage(main, root),
    packages: folders.flatMap((folder) => npmPackageOf(manifestIn(folder)) ?? []),
  };
}

/** A program that is part of an installed package may read any file of that package, and use any of its dependencies. */
function enclosingPackage(main: string): readonly Dependency[] {
  const [, from, name] = /^(.*)[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)[\\/]/.exec(main) ?? [];
  return from === undefined || name === undefined ? [] : [{ name, from }];
}

/** Node finds packages only in folders named node_modules, so those must keep their name in the image. */
function outsideNodeModules(folder: string): string {
  const outermost = ancestors(folder).findLast((each) => path.basename(each) === 'node_modules');
  return outermost === undefined ? folder : path.dirname(outermost);
}

function mainOf(folder: string): string {
  try {
    return createRequire(path.join(folder, 'any.js')).resolve(folder);
  } catch (cause) {
    const advice = 'name the file, or write it as "main" into the package.json there';
    throw new ProgramError(`the folder ${folder} does not say which file to run: ${advice}`, { cause });
  }
}

interface Dependency {
  readonly name: string;
  /** The folder where resolution starts. */
  readonly from: string;
  /** The importer to name if the package is missing. If absent, the package is optional. */
  readonly by?: string;
}

interface Imported {
  readonly files: readonly string[];
  readonly packages: readonly Dependency[];
}

/**
 * Follows the program's imports. esbuild parses the files, but imports are resolved by Node's rules, because Node will
 * run them.
 */
async function imported(main: string): Promise<Imported> {
  const files = new Set([main]);
  const packages: Dependency[] = [];
  const asNode: Plugin = {
    name: 'as-node',
    setup(context) {
      context.onResolve({ filter: /./ }, ({ path: name, importer, resolveDir, kind }) => {
        if (kind === 'entry-point') return undefined;
        if (isBuiltin(name) || name.startsWith('#') || name.includes('://')) return { external: true };
        if (!/^(\.{0,2}\/|\.{1,2}$)/.test(name)) {
          // Dynamic imports and `require` calls may be optional.
          const by = kind === 'import-statement' ? { by: importer } : {};
          packages.push({ name: packageName(name), from: resolveDir, ...by });
          return { external: true };
        }
        const file = kind.startsWith('require') ? required(importer, name) : path.resolve(resolveDir, name);
        if (file === undefined || !existsSync(file) || !statSync(file).isFile())
          return { errors: [{ text: noFile(resolveDir, name) }] };
        files.add(file);
        return { path: file };
      });
    },
  };
  const loader = { '.node': 'empty', '.wasm': 'empty' } as const;
  const how = { bundle: true, write: false, platform: 'node', format: 'esm', logLevel: 'silent', loader } as const;
  const { build } = await import('esbuild');
  try {
    await build({ ...how, entryPoints: [main], outdir: path.dirname(main), plugins: [asNode] });
  } catch (cause) {
    throw new ProgramError(firstError(cause), { cause });
  }
  for (const file of files) if (/\.[cm]?ts$/.test(file)) assertErasable(file);
  return { files: [...files], packages };
}

function required(importer: string, name: string): string | undefined {
  try {
    return createRequire(importer).resolve(name);
  } catch {
    return undefined;
  }
}

function noFile(folder: string, name: string): string {
  const stem = path.resolve(folder, name.replace(/\.[cm]?js$/, ''));
  const [meant] = ['.js', '.mjs', '.ts', '.mts', '/index.js', '/index.ts'].filter((end) => existsSync(`${stem}${end}`));
  const advice = meant === undefined ? '' : `; Node needs the full name: ${name.replace(/\.[cm]?js$/, '')}${meant}`;
  return `there is no file ${name}${advice}`;
}

function firstError(cause: unknown): string {
  const [first] =
    (cause as { readonly errors?: readonly { text: string; location: { file: string; line: number } | null }[] })
      .errors ?? [];
  if (first === undefined) return cause instanceof Error ? cause.message : String(cause);
  return first.location === null ? first.text : `${first.location.file}, line ${first.location.line}: ${first.text}`;
}

/** Node only strips types, and cannot run syntax that needs compiling. */
function assertErasable(file: string): void {
  try {
    stripTypeScriptTypes(readFileSync(file, 'utf8'));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new ProgramError(`Node does not run ${file} as it is (${why}): compile it, and give the JavaScript`, {
      cause,
    });
  }
}

const packageName = (name: string): string =>
  name
    .split('/')
    .slice(0, name.startsWith('@') ? 2 : 1)
    .join('/');

/** Returns the `node_modules` folders of the packages and of their transitive dependencies. Links are not resolved. */
function installedFolders(...wanted: readonly (readonly Dependency[])[]): ReadonlySet<string> {
  const found = new Set<string>();
  const queue = wanted.flat();
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    const { name, from, by } = next;
    const folder = ancestors(from)
      .map((each) => path.join(each, 'node_modules', name))
      .find((each) => existsSync(each));
    if (folder === undefined && by !== undefined) {
      throw new ProgramError(`${by} imports ${name}, which is not installed there: npm install ${name}`);
    }
    if (folder === undefined || found.has(folder)) continue;
    found.add(folder);
    queue.push(...dependenciesOf(realpathSync(folder)));
  }
  return found;
}

function dependenciesOf(folder: string): readonly Dependency[] {
  const { dependencies, optionalDependencies, peerDependencies } = manifestIn(folder);
  return Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }).map((name) => ({
    name,
    from: folder,
  }));
}

type Manifest = NpmManifest & Partial<Record<'dependencies' | 'optionalDependencies' | 'peerDependencies', object>>;

function manifestIn(folder: string): Manifest {
  const file = path.join(folder, 'package.json');
  try {
    return existsSync(file) ? { ...(JSON.parse(savedText(readFileSync(file)) ?? '') as Manifest) } : {};
  } catch (cause) {
    throw new ProgramError(`${file} cannot be read as JSON: ${sentenceOf(cause)}`, { cause });
  }
}

/** The nearest package.json determines whether a `.js` or `.ts` file is a module. */
function manifestAbove(file: string): string | undefined {
  if (!/\.[jt]s$/.test(file)) return undefined;
  return ancestors(path.dirname(file))
    .map((folder) => path.join(folder, 'package.json'))
    .find((each) => existsSync(each));
}

function ancestors(folder: string): readonly string[] {
  const above = path.dirname(folder);
  return above === folder ? [folder] : [folder, ...ancestors(above)];
}

/**
 * Lists files recursively. It skips node_modules, dotfiles (which may hold secrets) and the lock file (which builds
 * change).
 */
function filesIn(folder: string): readonly string[] {
  const exclude = ({ name }: { readonly name: string }): boolean =>
    name === 'node_modules' || name.startsWith('.') || name === lockFileName;
  return globSync('**', { cwd: folder, withFileTypes: true, exclude })
    .map((entry) => path.join(entry.parentPath, entry.name))
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile());
}

function commonFolder(files: readonly string[]): string {
  const [first = '/', ...others] = files.map((file) => path.dirname(file));
  return ancestors(first).find((folder) => others.every((other) => ancestors(other).includes(folder))) ?? '/';
}

const inImage = (file: string, root: string): string => path.posix.join('/app', withSlashes(path.relative(root, file)));

const withSlashes = (file: string): string => file.replaceAll(path.sep, '/');

function entryOf(file: string, root: string): ImageEntry {
  const stat = lstatSync(file);
  const at = inImage(file, root);
  if (stat.isSymbolicLink() && statSync(file).isDirectory()) {
    return { path: at, link: withSlashes(path.relative(path.dirname(file), realpathSync(file))) };
  }
  return { path: at, mode: stat.mode & 0o100 ? 0o755 : 0o644, source: realpathSync(file) };
}
