/** Finds the bundled operator and sidecar: an installed package has them prebuilt, and a checkout builds them from its sources. */

import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { ownPackage } from '../runtime/process/package-root.ts';
import { ImageError } from './image-error.ts';
import type { NpmPackage } from './sbom.ts';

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
  // The script runs as a process of its own, so that the package need not contain it.
  if (isCheckout)
    await promisify(execFile)(process.execPath, [path.join(root, 'scripts', 'bundle.ts'), '--into', folder]);
  const read = (name: OwnProgramName): OwnProgram => {
    const { file, list } = programPaths(folder, name);
    const missing = [file, list].find((each) => !existsSync(each));
    if (missing !== undefined) throw new ImageError(`${missing} is missing. Install the package rossoctl again.`);
    return { file, packages: JSON.parse(readFileSync(list, 'utf8')) as readonly BundledPackage[] };
  };
  return { operator: read('operator'), sidecar: read('sidecar') };
}
