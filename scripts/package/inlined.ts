/**
 * Reads from esbuild's metafile which packages a bundle contains and which it imports, and collects the licences of
 * those that it contains.
 */

import { globSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import type { Metafile } from 'esbuild';
import { root } from './locations.ts';

/** Returns the package of an import specifier, such as `@pulumi/pulumi` for `@pulumi/pulumi/runtime`. */
export function packageOf(specifier: string): string {
  return specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');
}

/** The packages that must be installed beside the bundle, sorted. */
export function importedBy({ outputs }: Metafile): readonly string[] {
  const external = Object.values(outputs).flatMap(({ imports }) => imports.filter((each) => each.external));
  const names = external.filter((each) => !isBuiltin(each.path)).map((each) => packageOf(each.path));
  return [...new Set(names)].sort();
}

/** The packages whose code is in the bundle, sorted. */
export function inlinedIn({ inputs }: Metafile): readonly string[] {
  const names = Object.keys(inputs).flatMap((file) => file.split('node_modules/').slice(1).slice(-1).map(packageOf));
  return [...new Set(names)].sort();
}

/**
 * Builds a Markdown page with the licence of each package. Throws if a package has none, because we could not
 * redistribute its code.
 */
export function licencesOf(packages: readonly string[]): string {
  const sections = packages.map((name) => {
    const folder = path.join(root, 'node_modules', name);
    const [file] = globSync('{LICENSE,LICENCE,license}{,.md,.txt}', { cwd: folder });
    if (file === undefined) throw new Error(`${name} has no licence that could be passed on`);
    return `# ${name}\n\n${readFileSync(path.join(folder, file), 'utf8')}`;
  });
  return sections.join('\n');
}
