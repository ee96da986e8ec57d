/**
 * Builds the JavaScript for the package's exports. All code goes into one CommonJS file. Each export gets two small
 * files that refer to it, one for `require` and one for `import`, so a program gets one copy of every class however it
 * mixes the two.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type BuildOptions, buildSync } from 'esbuild';
import { importedBy, inlinedIn, licencesOf } from './inlined.ts';
import { root } from './locations.ts';

const shared = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node20',
  metafile: true,
  logLevel: 'silent',
} as const satisfies BuildOptions;

/**
 * Writes the library for `entries`, which are source files relative to the checkout, and returns the packages that it
 * imports. Every package that is not in `external` is bundled.
 */
export function writeLibrary(
  folder: string,
  entries: readonly string[],
  external: readonly string[],
): readonly string[] {
  // A module runs only when an export that needs it is loaded, so an optional peer may be missing.
  const loaders = entries.map((entry) => `exports['${entry}'] = () => require('./${entry}');`);
  const { metafile } = buildSync({
    ...shared,
    stdin: { contents: loaders.join('\n'), resolveDir: root },
    outfile: path.join(folder, 'library.js'),
    external: [...external],
    format: 'cjs',
    keepNames: true,
    // Jest refuses `import()` unless Node runs with an experimental flag.
    supported: { 'dynamic-import': false },
    banner: { js: "'use strict';\nconst importMetaUrl = require('node:url').pathToFileURL(__filename).href;" },
    define: { 'import.meta.url': 'importMetaUrl', 'import.meta.dirname': '__dirname', 'import.meta.main': 'false' },
  });
  writeFileSync(path.join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  writeFileSync(path.join(folder, 'LICENSES.md'), licencesOf(inlinedIn(metafile)));
  for (const [entry, names] of exportedNames(entries)) writeEntry(folder, entry, names);
  return importedBy(metafile);
}

function exportedNames(entries: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const { metafile } = buildSync({
    ...shared,
    entryPoints: [...entries],
    outdir: 'unused',
    packages: 'external',
    format: 'esm',
    write: false,
  });
  return new Map(Object.values(metafile.outputs).map(({ entryPoint = '', exports }) => [entryPoint, exports]));
}

/** Each name is assigned on a line of its own, because that is how Node finds the exports of a CommonJS file. */
function writeEntry(folder: string, entry: string, names: readonly string[]): void {
  const file = path.join(folder, entry.replace(/\.ts$/, ''));
  const library = `./${path.posix.relative(path.posix.dirname(entry), 'library.js')}`;
  const commonJs = [
    "'use strict';",
    "Object.defineProperty(exports, '__esModule', { value: true });",
    `const loaded = require('${library}')['${entry}']();`,
    ...names.map((name) => `exports.${name} = loaded.${name};`),
  ];
  const sibling = `./${path.basename(file)}.js`;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.js`, `${commonJs.join('\n')}\n`);
  const named = names.filter((name) => name !== 'default');
  const [code, types] = [[`export { ${named.join(', ')} } from '${sibling}';`], [`export * from '${sibling}';`]];
  if (names.includes('default')) {
    // Node imports a CommonJS file's whole `exports` as its default, whereas bundlers import `exports.default`.
    code.push(`import whole from '${sibling}';`, 'export default whole.default ?? whole;');
    types.push(`import whole = require('${sibling}');`, 'export default whole.default;');
  }
  writeFileSync(`${file}.mjs`, `${code.join('\n')}\n`);
  writeFileSync(`${file}.d.mts`, `${types.join('\n')}\n`);
}
