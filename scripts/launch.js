/**
 * Starts an npm script on a fresh clone: `node scripts/launch.js [NODE-FLAGS] FILE [ARGUMENTS]`. Without a file it only installs.
 * It is plain JavaScript without dependencies, because the machine's own Node 20 runs it before anything is installed.
 */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { LaunchError, runToEnd } from './launch/child.js';
import { ensureInstalled, lockedNode } from './launch/install.js';
import { checkMachine } from './launch/machine.js';

const root = fileURLToPath(new URL('..', import.meta.url));

/** The Node that the lock file pins for this platform, or else this one if it can run the sources. */
function chooseNode() {
  const locked = lockedNode(root);
  if (locked !== undefined) return locked;
  if (process.features.typescript && import.meta.main !== undefined) return process.execPath;
  throw new LaunchError(
    `This is Node ${process.versions.node}, which cannot run the sources, and the checkout brings its own Node only on Linux. ` +
      'Install Node 26: https://nodejs.org/en/download',
  );
}

/** @param {readonly string[]} words */
async function launch(words) {
  if (Number.parseInt(process.versions.node, 10) < 20) {
    throw new LaunchError(
      `This is Node ${process.versions.node}. Install Node 20 or newer: https://nodejs.org/en/download`,
    );
  }
  const [file, ...args] = words.slice(words.findIndex((word) => !word.startsWith('-')));
  // Before the install, so that nobody waits a minute to learn what else is missing.
  if (file !== undefined) await checkMachine(file, args);
  const node = chooseNode();
  await ensureInstalled(root);
  if (file === undefined) return 0;
  if (!existsSync(node)) {
    throw new LaunchError(
      `npm did not install ${path.relative(root, node)}. Run: npm ci --ignore-scripts --include=optional`,
    );
  }
  // Taking the place of this process leaves signals and the exit code to the script. Node 20 cannot do that.
  if (node === process.execPath && process.execve !== undefined) process.execve(node, [node, ...words], process.env);
  return runToEnd(node, words, { stdio: 'inherit' });
}

try {
  process.exitCode = await launch(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = error instanceof LaunchError ? error.exitCode : 1;
}
