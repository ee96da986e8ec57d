/** Installs the checkout's dependencies if they are missing or differ from the lock file. */

import { existsSync, lstatSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { LaunchError, runToEnd } from './child.js';
import { withLock } from './lock.js';

/** @typedef {Readonly<Record<string, { version?: string, integrity?: string, optional?: boolean }>>} Packages */

/** npm's list of what it has installed. It writes this file last, so an interrupted install has none. */
const record = 'node_modules/.package-lock.json';
const nodePackage = `node_modules/node-${process.platform}-${process.arch}`;

const say = (/** @type {string} */ line) => void process.stderr.write(`${line}\n`);

/** @param {string} file @returns {Packages} */
const packagesIn = (file) => JSON.parse(readFileSync(file, 'utf8').replace(/^\uFEFF/, '')).packages ?? {};

/** @param {string} root */
function lockedPackages(root) {
  try {
    return packagesIn(path.join(root, 'package-lock.json'));
  } catch (error) {
    throw new LaunchError(
      `package-lock.json cannot be read (${String(error)}). Restore it: git checkout package-lock.json`,
    );
  }
}

/**
 * Returns the path of the pinned Node, which may not be installed yet, or undefined if the lock file has none for this
 * platform.
 * @param {string} root
 */
export function lockedNode(root) {
  return nodePackage in lockedPackages(root) ? path.join(root, nodePackage, 'bin/node') : undefined;
}

/**
 * Returns why an install is needed, or undefined. It compares contents, because git and cp change the times of
 * unchanged files.
 * @param {string} root
 */
function reasonToInstall(root) {
  const wanted = Object.entries(lockedPackages(root)).filter(([folder]) => folder !== '');
  /** @type {Packages} */
  let installed;
  try {
    installed = packagesIn(path.join(root, record));
  } catch {
    return 'they are not installed yet';
  }
  const [differing] =
    wanted.find(([folder, { version, integrity, optional }]) => {
      const found = installed[folder];
      // Most optional packages are for other platforms.
      if (found === undefined) return optional !== true || folder === nodePackage;
      if (found.version !== version || found.integrity !== integrity) return true;
      return !existsSync(path.join(root, folder, 'package.json'));
    }) ?? [];
  return differing && `${differing} is not what package-lock.json names`;
}

/**
 * Whether node_modules is shared with another checkout, by a symbolic link or by hard links. The other checkout updates
 * it.
 * @param {string} root
 */
function isShared(root) {
  const stat = (/** @type {string} */ file) => lstatSync(path.join(root, file), { throwIfNoEntry: false });
  return stat('node_modules')?.isSymbolicLink() === true || (stat(record)?.nlink ?? 1) > 1;
}

/**
 * Installs the dependencies if needed. It prints nothing if they are up to date.
 * @param {string} root
 */
export async function ensureInstalled(root) {
  const reason = reasonToInstall(root);
  if (reason === undefined) return;
  if (isShared(root)) {
    say(`warning: node_modules is shared with another checkout, so it is left as it is, although ${reason}.`);
    return;
  }
  const onWait = (/** @type {number} */ pid) =>
    say(`Waiting for process ${pid}, which is installing the dependencies …`);
  await withLock(path.join(root, '.cache/installing'), onWait, async (shareWith) => {
    const stillReason = reasonToInstall(root);
    if (stillReason !== undefined) await install(root, stillReason, shareWith);
  });
}

/** @param {string} root @param {string} reason @param {(pid: number) => void} onStart */
async function install(root, reason, onStart) {
  say(`Installing the dependencies with npm ci --ignore-scripts, because ${reason}. This takes about a minute.`);
  rmSync(path.join(root, record), { force: true });
  const began = performance.now();
  const seconds = () => Math.round((performance.now() - began) / 1000);
  const reminder = setInterval(() => say(`  still installing … ${seconds()} s`), 10_000);
  // These flags override NODE_ENV, the user's npm settings and "npm run -s", which could omit packages or hide errors.
  const flags = ['--include=dev', '--include=optional', '--loglevel=error', '--no-progress'];
  // npm must not run on the Node that it is about to remove.
  const folders = (process.env['PATH'] ?? '').split(path.delimiter);
  const PATH = folders.filter((folder) => folder !== path.join(root, 'node_modules/.bin')).join(path.delimiter);
  // Send npm's output to standard error, because standard output is reserved for the script's result.
  const options = { cwd: root, env: { ...process.env, PATH }, stdio: [0, 2, 2] };
  // Kill npm on Ctrl-C. It would otherwise keep downloading for a minute and then roll back. The next install cleans up
  // anyway.
  const running = runToEnd('npm', ['ci', '--ignore-scripts', ...flags], options, { onStart, isKilledAtOnce: true });
  const code = await running.finally(() => clearInterval(reminder));
  if (code !== 0) {
    const next = 'Run the same command again to repeat the install.';
    throw new LaunchError(`The dependencies are not installed: npm ci ended with exit code ${code}. ${next}`, code);
  }
  say(`Installed the dependencies in ${seconds()} s.`);
}
