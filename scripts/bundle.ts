/** Bundles the operator, or the sidecar, into one file that runs without `node_modules` (`npm run bundle`). */

import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import path from 'node:path';
import { build, type Plugin } from 'esbuild';
import { pageFiles } from '../runtime/operator/page-files.ts';
import { parseCommandLine } from './command-line.ts';

const root = path.resolve(import.meta.dirname, '..');

export interface Bundle {
  /** Absolute path of the bundled program. */
  readonly file: string;
  readonly bytes: number;
  /** Names of the npm packages whose code is in it, sorted. */
  readonly packages: readonly string[];
}

/** Puts the finished files of the fleet page in place of the module that builds them. */
const builtPage: Plugin = {
  name: 'built-page',
  setup(bundler) {
    bundler.onLoad({ filter: /runtime[\\/]operator[\\/]page-files\.ts$/ }, async () => {
      const members = Object.entries(await pageFiles()).map(([name, { gzip, ...rest }]) => {
        const bytes = `Buffer.from('${Buffer.from(gzip).toString('base64')}', 'base64')`;
        return `'${name}': { ...${JSON.stringify(rest)}, gzip: ${bytes} }`;
      });
      return { contents: `export const pageFiles = async () => ({ ${members.join(', ')} });` };
    });
  },
};

/** OpenTelemetry's exporter for gRPC would look for grpc-js in `node_modules` at run time, by a `require` of its own. */
const bundledGrpc: Plugin = {
  name: 'bundled-grpc',
  setup(bundler) {
    bundler.onLoad({ filter: /otlp-grpc-exporter-base[\\/]dist[\\/]grpc-exporter-transport\.mjs$/ }, (file) => ({
      contents: readFileSync(file.path, 'utf8').replaceAll('__require(', 'require('),
    }));
  },
};

/** Bundles `entry` (relative to the repository) into `outFile`; deterministic for the same sources. */
export async function bundle(entry: string, outFile: string): Promise<Bundle> {
  mkdirSync(path.dirname(outFile), { recursive: true });
  // Renamed when complete, since another build may be reading `outFile`.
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
  return { file: outFile, bytes: statSync(outFile).size, packages: [...new Set(packages)].sort() };
}

const usage = `usage: npm run bundle -- [--program operator|sidecar] [--out FILE]

  --program   which program (default operator)
  --out       the bundle (default dist/operator.mjs, or dist/sidecar.mjs)
`;

if (import.meta.main) {
  const { program, out } = parseCommandLine(usage, {
    program: { type: 'string', default: 'operator' },
    out: { type: 'string' },
  });
  if (program !== 'operator' && program !== 'sidecar') {
    process.stderr.write(`--program: ${JSON.stringify(program)} is neither operator nor sidecar\n\n${usage}`);
    process.exit(2);
  }
  const made = await bundle(`runtime/${program}/main.ts`, path.resolve(root, out ?? `dist/${program}.mjs`));
  process.stdout.write(
    `${path.relative(process.cwd(), made.file)}: ${(made.bytes / 1024).toFixed(0)} KiB, from ${made.packages.length} packages: ${made.packages.join(' ')}\n`,
  );
}
