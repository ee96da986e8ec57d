/**
 * Caches a bundle of the CLI in dist/cli and reuses it until a source file changes. Node takes ten times as long to
 * load the modules one by one.
 */

import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';

const root = new URL('../', import.meta.url);
const folder = new URL('dist/cli/', root);
const record = new URL('made-from.json', folder);

/** npm rewrites this file on every install, so it stands in for all files of the dependencies. */
const installed = 'node_modules/.package-lock.json';

/** Returns the URL of the cached bundle, or undefined if there is none or one of its sources has changed. */
export function keptBundle() {
  let made;
  try {
    made = JSON.parse(readFileSync(record, 'utf8'));
  } catch {
    return undefined;
  }
  for (const [file, stamp] of Object.entries(made.from)) if (stampOf(file)?.text !== stamp) return undefined;
  return new URL(made.entry, folder).href;
}

/**
 * Builds the bundle and returns its URL. Throws if esbuild is missing, the folder is not writable, or a source has an
 * error.
 */
export async function newBundle() {
  const begun = Date.now();
  const { bundleCli } = await import('../scripts/bundle-cli.ts');
  const { entry, files, inputs } = bundleCli('entry-[hash]');
  mkdirSync(folder, { recursive: true });
  removeOld(files, begun);
  for (const [name, content] of files) write(new URL(name, folder), content);
  const from = ['scripts/bundle-cli.ts', installed, ...inputs.filter((file) => !file.startsWith('node_modules/'))];
  const stamps = from.map((file) => [file, stampOf(file)]);
  // A file that was saved during the build may or may not be in the bundle, so such a bundle is not reused. The 20 ms
  // allow for file timestamps, which are coarser than `Date.now()`.
  const isSure = stamps.every(([, stamp]) => stamp !== undefined && stamp.changedAt < begun - 20);
  if (isSure)
    write(record, JSON.stringify({ entry, from: Object.fromEntries(stamps.map(([file, { text }]) => [file, text])) }));
  return new URL(entry, folder).href;
}

/**
 * Returns a fingerprint of the file. It uses ctime, which every change updates and which no tool can set.
 * @param {string} file
 */
function stampOf(file) {
  const stat = statSync(new URL(file, root), { throwIfNoEntry: false });
  return stat && { text: `${stat.ino} ${stat.size} ${stat.ctimeMs}`, changedAt: stat.ctimeMs };
}

/**
 * Writes the file atomically, because another process may be reading it.
 * @param {URL} file
 * @param {string | Uint8Array} content
 */
function write(file, content) {
  const draft = new URL(`${file.href}.${process.pid}`);
  writeFileSync(draft, content);
  renameSync(draft, file);
}

const dayMs = 24 * 60 * 60 * 1000;

/**
 * Removes the files of other bundles after a day. A running process may still load a newer one.
 * @param {ReadonlyMap<string, unknown>} files
 * @param {number} now
 */
function removeOld(files, now) {
  for (const name of readdirSync(folder)) {
    const file = new URL(name, folder);
    if (!files.has(name) && now - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? now) > dayMs)
      rmSync(file, { force: true });
  }
}
