/** Finds the bundled operator and sidecar: an installed package has them prebuilt, and a checkout builds them from its sources. */

import { execFile } from 'node:child_process';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { ownPackage } from '../runtime/process/package-root.ts';
import { digestOf } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import type { NpmPackage } from './sbom.ts';
import { writeWhole } from './store.ts';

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

/** The two files of a program in a folder that `scripts/bundle.ts` has written. */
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

/** Everything in a checkout that can reach the bundles. The operator's holds pages of the manual. */
const sources = [
  '{runtime,imports,docs,images,scripts}/**/*.*',
  '{package,tsconfig}.json',
  'node_modules/.package-lock.json',
];

/** Bundling takes seconds, and both `image` and `synth` ask for it. So the bundles are kept until a source changes. */
async function bundleUnlessCurrent(root: string, folder: string): Promise<void> {
  const stampOf = (file: string): readonly unknown[] => {
    const stat = statSync(path.resolve(root, file), { throwIfNoEntry: false });
    return [file, stat?.size, stat?.ctimeMs];
  };
  // Taken before the build, so that a file which is saved meanwhile leads to another build.
  const before = globSync(sources, { cwd: root }).sort().map(stampOf);
  const bundles = ownProgramNames.flatMap((name) => Object.values(programPaths(folder, name)));
  const stamp = (): string => digestOf(JSON.stringify([before, bundles.map(stampOf)]));
  const record = path.join(folder, 'made-from');
  if (existsSync(record) && readFileSync(record, 'utf8') === stamp()) return;
  // The script runs as a process of its own, so that the package need not contain it.
  await promisify(execFile)(process.execPath, [path.join(root, 'scripts', 'bundle.ts'), '--into', folder]);
  writeWhole(record, stamp());
}
