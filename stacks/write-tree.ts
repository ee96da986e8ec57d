/** Writes a tree of files into a dedicated folder and removes stale files of earlier runs. Touches no other folder. */

import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { TreeFile } from './tree.ts';

/**
 * The marker file names the environment that owns the folder and lists the files written there. During a run it lists
 * both the old and the new files. A folder without a marker was not written by `synth`.
 */
export const markerName = '.rossoctl-synth';
/** The prefix of the marker's line that names the owner. No file name starts with it. Older markers lack the line. */
const ownerLine = '# tree of ';

/** How many files the tree has, and how many of them a run changed or removed. */
export interface Written {
  readonly files: number;
  readonly changed: number;
  readonly removed: number;
}

/**
 * Writes `files` below `dir` and skips unchanged ones. Throws if `dir` is a file, has content (other than `.git`) but
 * no marker, holds another `owner`'s tree, or has a symbolic link on one of the paths. After an interrupted run, the
 * next one still recognises the folder and all its files.
 */
export function writeTree(dir: string, files: readonly TreeFile[], owner?: string): Written {
  const { owner: ownerBefore, names: before } = treeBefore(dir);
  if (owner !== undefined && ownerBefore !== undefined && owner !== ownerBefore) {
    throw new Error(`${dir} holds the tree of ${ownerBefore}: choose another --out, or remove the folder`);
  }
  const wanted = new Set(files.map((file) => file.path));
  refuseLinks(dir, [markerName, ...before, ...wanted]);
  const writeMarker = (names: ReadonlySet<string>) => {
    const lines = [...(owner === undefined ? [] : [`${ownerLine}${owner}`]), ...[...names].sort()];
    writeIfChanged(path.join(dir, markerName), lines.map((line) => `${line}\n`).join(''));
  };
  writeMarker(new Set([...before, ...wanted]));
  const changed = files.filter(({ path: name, text }) => writeIfChanged(path.join(dir, name), text));
  const stale = before.filter((name) => !wanted.has(name));
  for (const name of stale) remove(dir, name);
  writeMarker(wanted);
  return { files: files.length, changed: changed.length, removed: stale.length };
}

interface TreeBefore {
  readonly owner?: string | undefined;
  readonly names: readonly string[];
}

function treeBefore(dir: string): TreeBefore {
  makeFolder(dir);
  const marker = path.join(dir, markerName);
  if (existsSync(marker)) {
    const lines = readFileSync(marker, 'utf8').split('\n');
    const owner = lines.find((line) => line.startsWith(ownerLine))?.slice(ownerLine.length);
    return { owner, names: lines.filter((line) => line !== '' && !line.startsWith(ownerLine) && isBelow(dir, line)) };
  }
  if (readdirSync(dir).some((name) => name !== '.git')) {
    throw new Error(`${dir} is not empty and was not written by synth (it has no ${markerName}): choose another --out`);
  }
  return { names: [] };
}

/** Creates the folder. Throws a readable error if a file is in the way or a permission is missing. */
function makeFolder(dir: string): void {
  try {
    mkdirSync(dir, { recursive: true });
  } catch (cause) {
    const { code = '' } = cause as { readonly code?: string };
    const reason = fileInTheWay.includes(code) ? 'a file is in its place or above it' : code;
    throw new Error(`${dir} cannot be made a folder (${reason}): choose another --out`, { cause });
  }
}

const fileInTheWay = ['EEXIST', 'ENOTDIR'];

/** Keeps an edited marker file from pointing outside the folder. */
function isBelow(dir: string, name: string): boolean {
  const relative = path.relative(dir, path.resolve(dir, name));
  return relative !== '' && !relative.startsWith('..') && !path.isAbsolute(relative);
}

/** A symbolic link would redirect writes and deletions outside the tree. `dir` itself may be one. */
function refuseLinks(dir: string, names: readonly string[]): void {
  const steps = names.flatMap((name) => name.split('/').map((_, at, all) => all.slice(0, at + 1).join('/')));
  const link = [...new Set(steps)].map((step) => path.join(dir, step)).find(isLink);
  if (link !== undefined) throw new Error(`${link} is a symbolic link, which synth does not follow: remove it`);
}

function isLink(file: string): boolean {
  try {
    return lstatSync(file).isSymbolicLink();
  } catch {
    return false;
  }
}

function writeIfChanged(file: string, text: string): boolean {
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return false;
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
  return true;
}

/** Removes a file and the folders it leaves empty. */
function remove(dir: string, name: string): void {
  rmSync(path.join(dir, name), { force: true });
  for (let folder = path.dirname(name); folder !== '.'; folder = path.dirname(folder)) {
    const whole = path.join(dir, folder);
    if (!existsSync(whole)) continue;
    if (readdirSync(whole).length > 0) return;
    rmdirSync(whole);
  }
}
