// Bundles the libraries that most tests load. Unbundled, they are a thousand modules and take half of a test process's
// start-up time.
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';

const root = path.resolve(import.meta.dirname, '../..');
const esModules = ['typebox', 'typebox/schema'];
const commonJs = ['prom-client', 'undici', 'yaml'];

/** Writes `<specifier>.mjs` into `dir`. The bundles share their chunks, so that no module exists twice. */
export async function bundleLibraries(dir: string): Promise<void> {
  const entryPoints = Object.fromEntries(esModules.map((name) => [name, name]));
  for (const name of commonJs) {
    // esbuild does not see what such a package exports.
    const exported = Object.keys((await import(name)) as object).filter((key) => /^\w+$/.test(key));
    entryPoints[name] = path.join(dir, `${name}.entry.js`);
    writeFileSync(entryPoints[name], `export { ${exported.join(', ')} } from '${name}';`);
  }
  await build({
    entryPoints,
    absWorkingDir: root,
    nodePaths: [path.join(root, 'node_modules')],
    outdir: dir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    banner: { js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);" },
  });
}
