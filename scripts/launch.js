/**
 * Starts an npm script, even on a fresh clone: `node scripts/launch.js [NODE-FLAGS] FILE [ARGUMENTS]`. It checks that
 * the machine has the tools that the script needs, installs the dependencies, and runs the script with the pinned Node.
 * Without a file it only installs.
 *
 * It is plain JavaScript without dependencies, because the machine's own Node 20 runs it before anything is installed.
 */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { LaunchError, runToEnd } from './launch/child.js';
import { ensureInstalled, lockedNode } from './launch/install.js';
import { checkMachine } from './launch/machine.js';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Returns the Node that the lock file pins for this platform, or else the running Node if it can run TypeScript. */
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
  // Check the machine first, so that the user does not wait for the install only to learn that a tool is missing.
  if (file !== undefined) await checkMachine(file, args);
  const node = chooseNode();
  await ensureInstalled(root);
  if (file === undefined) return 0;
  if (!existsSync(node)) {
    throw new LaunchError(
      `npm did not install ${path.relative(root, node)}. Run: npm ci --ignore-scripts --include=optional`,
    );
  }
  // Replace this process, so that the script receives signals directly and sets the exit code. Node 20 has no execve.
  if (node === process.execPath && process.execve !== undefined) process.execve(node, [node, ...words], process.env);
  return runToEnd(node, words, { stdio: 'inherit' });
}

try {
  process.exitCode = await launch(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = error instanceof LaunchError ? error.exitCode : 1;
}
