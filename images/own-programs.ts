/** Finds the bundled operator and sidecar: an installed package has them prebuilt, and a checkout builds them from its sources. */

import { execFile } from 'node:child_process';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { ownPackage } from '../runtime/process/package-root.ts';
import { digestOf } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import type { NpmPackage } from './sbom.ts';
import { writeAtomically } from './store.ts';

export const ownProgramNames = ['operator', 'sidecar'] as const;
export type OwnProgramName = (typeof ownProgramNames)[number];

/** An npm package whose code is in a bundle, with the text of its licence and notice files. */
export interface BundledPackage extends NpmPackage {
  readonly licenceText: string;
}

export interface OwnProgram {
  readonly file: string;
  readonly packages: readonly BundledPackage[];
}

/**
 * Returns the paths of a program's bundle and of its package list, in a folder that `scripts/bundle.ts` has written.
 */
export function programPaths(folder: string, name: OwnProgramName): { readonly file: string; readonly list: string } {
  return { file: path.join(folder, `${name}.mjs`), list: path.join(folder, `${name}.packages.json`) };
}

export async function ownPrograms(): Promise<Readonly<Record<OwnProgramName, OwnProgram>>> {
  const { root, isCheckout } = ownPackage();
  const folder = path.join(root, 'dist', 'programs');
  if (isCheckout) await bundleUnlessCurrent(root, folder);
  const read = (name: OwnProgramName): OwnProgram => {
    const { file, list } = programPaths(folder, name);
    const missing = [file, list].find((each) => !existsSync(each));
    if (missing !== undefined) throw new ImageError(`${missing} is missing. Install the package rossoctl again.`);
    return { file, packages: JSON.parse(readFileSync(list, 'utf8')) as readonly BundledPackage[] };
  };
  return { operator: read('operator'), sidecar: read('sidecar') };
}

/**
 * The files of a checkout that can affect the bundles. The docs count because the operator embeds pages of the manual.
 */
const sources = [
  '{runtime,imports,docs,images,scripts}/**/*.*',
  '{package,tsconfig}.json',
  'node_modules/.package-lock.json',
];

/**
 * Rebuilds the bundles only if a source has changed, because bundling takes seconds and both `image` and `synth` need
 * them.
 */
async function bundleUnlessCurrent(root: string, folder: string): Promise<void> {
  const stampOf = (file: string): readonly unknown[] => {
    const stat = statSync(path.resolve(root, file), { throwIfNoEntry: false });
    return [file, stat?.size, stat?.ctimeMs];
  };
  // Record the sources before the build, so that a file saved during the build triggers another one.
  const before = globSync(sources, { cwd: root }).sort().map(stampOf);
  const bundles = ownProgramNames.flatMap((name) => Object.values(programPaths(folder, name)));
  const stamp = (): string => digestOf(JSON.stringify([before, bundles.map(stampOf)]));
  const record = path.join(folder, 'made-from');
  if (existsSync(record) && readFileSync(record, 'utf8') === stamp()) return;
  // Run the script as a separate process instead of importing it, because the published package does not contain it.
  await promisify(execFile)(process.execPath, [path.join(root, 'scripts', 'bundle.ts'), '--into', folder]);
  writeAtomically(record, stamp());
}
