/** Where the parts of the npm package are, relative to its root. */

import path from 'node:path';

/** The checkout that the package is built from. */
export const root = path.resolve(import.meta.dirname, '../..');

/** The library and its declarations. */
export const codeFolder = 'dist/js';
/** The command line. It reads its version from the `package.json` two folders above. */
export const commandFolder = 'dist/command';
/** The operator and the sidecar, which the image builder puts into images. */
export const programsFolder = 'dist/programs';

/** The files and folders that are copied from the checkout unchanged, to the same path. */
export const copied: readonly string[] = ['LICENSE', 'monitoring', 'stacks/template'];
