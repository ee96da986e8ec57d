/**
 * Bundles the `rossoctl` command line for fast startup. Node loads the bundle in a tenth of the time that it needs for
 * the thousand source modules.
 */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { buildSync } from 'esbuild';
import { importedBy, inlinedIn } from './package/inlined.ts';

const root = path.resolve(import.meta.dirname, '..');
const program = 'runtime/cli/run.ts';

/**
 * The packages that are included in the bundle. All others are imported from `node_modules`. Every offline command
 * needs the many small modules of typebox and yaml, and port forwarding needs only one module of the Kubernetes client.
 */
const inlined: readonly string[] = ['typebox', 'yaml', '@kubernetes/client-node'];

export interface CliBundle {
  /**
   * The output files by name. They must be written two folders below package.json, where the program reads its version.
   */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The file to start. */
  readonly entry: string;
  /** The source files, relative to the repository. */
  readonly inputs: readonly string[];
  /** The packages whose code is in the bundle. */
  readonly inlined: readonly string[];
  /** The packages that the bundle imports at run time, sorted. */
  readonly imported: readonly string[];
}

/**
 * The output is deterministic. Chunk names have a content hash, and `entryNames` says whether the entry's name has one
 * too.
 */
export function bundleCli(entryNames: 'run' | 'entry-[hash]'): CliBundle {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>;
    readonly devDependencies: Readonly<Record<string, string>>;
  };
  const { outputFiles, metafile } = buildSync({
    entryPoints: [path.join(root, program)],
    absWorkingDir: root,
    outdir: 'dist/cli',
    entryNames,
    external: Object.keys({ ...dependencies, ...devDependencies }).filter((name) => !inlined.includes(name)),
    bundle: true,
    splitting: true,
    write: false,
    platform: 'node',
    // Help must work on the oldest supported Node.
    target: 'node20',
    format: 'esm',
    minifySyntax: true,
    minifyWhitespace: true,
    legalComments: 'none',
    metafile: true,
    // Keeps the WebSocket client `ws` from looking for its optional native add-ons.
    define: { 'process.env.WS_NO_BUFFER_UTIL': 'true', 'process.env.WS_NO_UTF_8_VALIDATE': 'true' },
    // CommonJS packages need `require` for Node's built-in modules.
    banner: { js: "import{createRequire as __cr}from'node:module';const require=__cr(import.meta.url);" },
    logLevel: 'silent',
  });
  const outputs = Object.entries(metafile.outputs);
  const [entry] = outputs.find(([, { entryPoint }]) => entryPoint === program) ?? [];
  if (entry === undefined) throw new Error(`esbuild names no output for ${program}`);
  return {
    files: new Map(outputFiles.map(({ path: file, contents }) => [path.basename(file), contents])),
    entry: path.basename(entry),
    inputs: Object.keys(metafile.inputs),
    inlined: inlinedIn(metafile),
    imported: importedBy(metafile),
  };
}
