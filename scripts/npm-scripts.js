/** npm lifecycle scripts that make `npm pack` and installs from a git URL yield the compiled package with its own manifest. */

import { cpSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = new URL('..', import.meta.url);
/** A backup of the checkout's files while the package's versions replace them. */
const kept = new URL('dist/checkout/', root);
const replaced = ['package.json', 'README.md', 'bin/rossoctl.js'];

/** @type {Readonly<Record<string, () => void | Promise<void>>>} */
const scripts = {
  /**
   * Runs after `npm install`, and does nothing in a checkout. For an install from a git URL, it compiles npm's
   * temporary clone.
   */
  prepare: () => (process.env['_PACOTE_NO_PREPARE_'] === undefined ? undefined : becomePackage()),
  /** Before `npm pack`. */
  prepack() {
    for (const file of replaced) cpSync(new URL(file, root), new URL(file, kept));
    return becomePackage();
  },
  /** After `npm pack`. */
  postpack() {
    for (const file of replaced) cpSync(new URL(file, kept), new URL(file, root));
    rmSync(kept, { recursive: true });
  },
};

async function becomePackage() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  if (major < 22 || (major === 22 && minor < 18))
    throw new Error(`rossoctl: compiling the package needs Node 22.18 or newer (this is ${process.versions.node})`);
  const { writePackage } = await import('./package.ts');
  await writePackage(fileURLToPath(root));
}

await scripts[process.env['npm_lifecycle_event'] ?? '']?.();
