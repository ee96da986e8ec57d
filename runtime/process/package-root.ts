/** Finds the root folder of rossoctl itself, whether this code runs from a checkout, from the compiled package or from the CLI bundle. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

export interface OwnPackage {
  /** Absolute path of the folder that holds rossoctl's `package.json`. */
  readonly root: string;
  readonly version: string;
  /** Whether the TypeScript sources are there. An installed package has only what was built from them. */
  readonly isCheckout: boolean;
}

interface Manifest {
  readonly version: string;
  readonly bin?: Readonly<Record<string, string>>;
}

/** Searches `start` and the folders above it. The package is recognised by its command, because its owner chooses the published name. */
export function ownPackage(start: string = import.meta.dirname): OwnPackage {
  for (let root = start; ; root = path.dirname(root)) {
    const file = path.join(root, 'package.json');
    const manifest = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Manifest) : undefined;
    if (manifest?.bin?.['rossoctl'] !== undefined)
      return { root, version: manifest.version, isCheckout: existsSync(path.join(root, 'runtime/cli/run.ts')) };
    if (root === path.dirname(root))
      throw new Error(`rossoctl's package.json was not found in ${start} or above it; install the package again`);
  }
}
