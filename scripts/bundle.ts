/** Bundles the operator, or the sidecar, into one file that runs without `node_modules` (`npm run bundle`). */

import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { build, type Plugin } from 'esbuild';
import { gzipSync } from 'fflate';
import {
  type BundledPackage,
  type OwnProgram,
  type OwnProgramName,
  ownProgramNames,
  programPaths,
} from '../images/own-programs.ts';
import { type NpmManifest, npmPackageOf } from '../images/sbom.ts';
import { writeAtomically } from '../images/store.ts';
import { pageFiles } from '../runtime/operator/page-files.ts';
import { parseCommandLine } from './command-line.ts';

const root = path.resolve(import.meta.dirname, '..');

export interface Bundle {
  /** Absolute path of the bundled program. */
  readonly file: string;
  readonly bytes: number;
  /** The names of the npm packages in the bundle, sorted. */
  readonly packages: readonly string[];
  /** The folders of those packages, relative to the repository. Two releases of a package have a folder each. */
  readonly packageFolders: readonly string[];
}

/**
 * Replaces the module that builds the fleet page with the built files, so that the operator needs no bundler at run
 * time.
 */
const builtPage: Plugin = {
  name: 'built-page',
  setup(bundler) {
    bundler.onLoad({ filter: /runtime[\\/]operator[\\/]page-files\.ts$/ }, async () => {
      const members = Object.entries(await pageFiles()).map(([name, { gzip, ...rest }]) => {
        // Compress again with fflate. The output of Node's zlib differs between machines, which would change the
        // image's digest.
        const portable = gzipSync(gunzipSync(gzip), { level: 9, mtime: 0 });
        const bytes = `Buffer.from('${Buffer.from(portable).toString('base64')}', 'base64')`;
        return `'${name}': { ...${JSON.stringify(rest)}, gzip: ${bytes} }`;
      });
      return { contents: `export const pageFiles = async () => ({ ${members.join(', ')} });` };
    });
  },
};

/**
 * Makes esbuild bundle grpc-js. OpenTelemetry's gRPC exporter would otherwise load it from `node_modules` at run time.
 */
const bundledGrpc: Plugin = {
  name: 'bundled-grpc',
  setup(bundler) {
    bundler.onLoad({ filter: /otlp-grpc-exporter-base[\\/]dist[\\/]grpc-exporter-transport\.mjs$/ }, (file) => ({
      contents: readFileSync(file.path, 'utf8').replaceAll('__require(', 'require('),
    }));
  },
};

/**
 * Bundles `entry`, which is relative to the repository, into `outFile`. The same sources always give the same bytes.
 */
export async function bundle(entry: string, outFile: string): Promise<Bundle> {
  mkdirSync(path.dirname(outFile), { recursive: true });
  // Write to a temporary file and rename it, because another build may be reading `outFile`.
  const partial = `${outFile}.${randomUUID()}`;
  const result = await build({
    entryPoints: [path.join(root, entry)],
    absWorkingDir: root,
    outfile: partial,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    minifySyntax: true,
    minifyWhitespace: true,
    legalComments: 'none',
    metafile: true,
    plugins: [builtPage, bundledGrpc],
    logLevel: 'warning',
    banner: { js: "import{createRequire as __cr}from'node:module';const require=__cr(import.meta.url);" },
  });
  renameSync(partial, outFile);
  const packages = Object.keys(result.metafile.inputs).flatMap((input) => {
    const match = /^node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(input);
    return match?.[1] === undefined ? [] : [match[1]];
  });
  const folders = Object.keys(result.metafile.inputs).flatMap(
    (input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input) ?? [],
  );
  return {
    file: outFile,
    bytes: statSync(outFile).size,
    packages: [...new Set(packages)].sort(),
    packageFolders: [...new Set(folders)].sort(),
  };
}

/**
 * The packages of the fleet page. The page is built separately, so esbuild does not list them among the operator's
 * inputs.
 */
const pagePackages: Readonly<Record<OwnProgramName, readonly string[]>> = {
  operator: ['node_modules/preact'],
  sidecar: [],
};

/** Writes a program's bundle into `folder`, and beside it the list of its packages with their licences. */
export async function bundleProgram(name: OwnProgramName, folder: string): Promise<OwnProgram> {
  const { file, list } = programPaths(folder, name);
  const { packageFolders } = await bundle(`runtime/${name}/main.ts`, file);
  const packages = [...packageFolders, ...pagePackages[name]].map((each) => describePackage(path.resolve(root, each)));
  writeAtomically(list, `${JSON.stringify(packages, undefined, 2)}\n`);
  return { file, packages };
}

/** Writes the bundles of the operator and the sidecar for the image builder. The npm package includes this folder. */
export async function writePrograms(folder: string): Promise<void> {
  await Promise.all(ownProgramNames.map((name) => bundleProgram(name, folder)));
}

function describePackage(folder: string): BundledPackage {
  const described = npmPackageOf(JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')) as NpmManifest);
  const texts = readdirSync(folder)
    .filter((file) => /^(licen[cs]e|copying|notice|copyrightnotice)\b/i.test(file))
    .sort()
    .map((file) => readFileSync(path.join(folder, file), 'utf8'));
  if (described === undefined || (described.licence === undefined && texts.length === 0)) {
    throw new Error(`${folder} states no licence, so its code cannot be passed on in an image`);
  }
  const licenceText =
    texts.join('\n') || `The package has no licence file. Its package.json states ${described.licence}.`;
  return { ...described, licenceText };
}

const usage = `usage: npm run bundle -- [--program operator|sidecar] [--out FILE]
       npm run bundle -- --into FOLDER

  --program   which program (default operator)
  --out       the bundle (default dist/operator.mjs, or dist/sidecar.mjs)
  --into      write both programs into this folder, each with the list of its packages and their licences
`;

if (import.meta.main) {
  const { program, out, into } = parseCommandLine(usage, {
    program: { type: 'string', default: 'operator' },
    out: { type: 'string' },
    into: { type: 'string' },
  });
  if (into !== undefined) {
    await writePrograms(path.resolve(root, into));
    process.exit(0);
  }
  if (program !== 'operator' && program !== 'sidecar') {
    process.stderr.write(`--program: ${JSON.stringify(program)} is neither operator nor sidecar\n\n${usage}`);
    process.exit(2);
  }
  const made = await bundle(`runtime/${program}/main.ts`, path.resolve(root, out ?? `dist/${program}.mjs`));
  process.stdout.write(
    `${path.relative(process.cwd(), made.file)}: ${(made.bytes / 1024).toFixed(0)} KiB, from ${made.packages.length} packages: ${made.packages.join(' ')}\n`,
  );
}
