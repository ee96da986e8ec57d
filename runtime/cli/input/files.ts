/** Reads and writes the files that a command line names, and explains file system errors in plain words. */

import { createReadStream } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BodyExceeds, readBounded } from '../../encoding/bounded-body.ts';
import { encodingOf, savedText } from '../../encoding/saved-text.ts';
import type { Arguments } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { documentsOf, type InputDocument, type SourceText } from './documents.ts';

/** The limit for one file. A dump of a cluster's pods is far smaller. */
const maxMebibytes = 64;

/**
 * Reads the documents of all files on the command line. Throws `CliError` if a file cannot be read or there are no
 * documents.
 */
export async function inputDocuments(
  { values, positionals }: Arguments,
  terminal: Terminal,
): Promise<readonly InputDocument[]> {
  const named = values.get('filename');
  if (named === undefined) throw new CliError('name the input with -f FILE, or -f - for standard input');
  const files = (await Promise.all([...named, ...positionals].map(filesOf))).flat();
  refuseRepeatedStdin(files);
  const texts: SourceText[] = [];
  for (const file of files) texts.push(await readInput(file, terminal.stdin));
  const documents = documentsOf(texts, (line) => terminal.err(line));
  if (documents.length === 0) throw new CliError('the input holds no documents');
  return documents;
}

export function refuseRepeatedStdin(files: readonly string[]): void {
  if (files.filter((file) => file === '-').length > 1) throw new CliError('standard input can be read only once');
}

/** Expands a folder recursively to its manifests, sorted by path. Any other name is returned as it is. */
async function filesOf(name: string): Promise<readonly string[]> {
  const found = name === '-' ? undefined : await manifestsIn(name);
  if (found?.length === 0) throw new CliError(`the folder ${name} holds no .yaml, .yml or .json file`);
  return found?.toSorted() ?? [name];
}

/**
 * Lists the manifests below a folder, skipping hidden entries, node_modules and kustomization files. Returns undefined
 * if the path is not a readable folder.
 */
async function manifestsIn(folder: string): Promise<readonly string[] | undefined> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => undefined);
  if (entries === undefined) return undefined;
  const found = entries
    .filter(({ name }) => !/^(\.|node_modules$|kustomization\.ya?ml$)/.test(name))
    .map(async (entry) => {
      const file = path.join(folder, entry.name);
      if (entry.isDirectory()) return (await manifestsIn(file)) ?? [file];
      return /\.(ya?ml|json)$/i.test(file) ? [file] : [];
    });
  return (await Promise.all(found)).flat();
}

/** Reads a text file, or standard input for `-`. Throws `CliError` if it cannot be read. */
export async function readInput(file: string, stdin: AsyncIterable<Uint8Array>): Promise<SourceText> {
  const bytes = await readBytes(file, stdin);
  const text = savedText(bytes);
  if (text !== undefined) return { file: nameOf(file), text };
  throw new CliError(`${nameOf(file)} is not ${encodingOf(bytes).toUpperCase()} text; save it as UTF-8`);
}

const nameOf = (file: string): string => (file === '-' ? 'standard input' : file);

/** Returns a card's bytes unchanged, except that UTF-16 is converted to UTF-8. Throws like `readInput`. */
export async function readCardFile(file: string, terminal: Terminal): Promise<Uint8Array> {
  const bytes = await readBytes(file, terminal.stdin);
  const text = encodingOf(bytes) === 'utf-8' ? undefined : savedText(bytes);
  if (text === undefined) return bytes;
  terminal.err(`warning: ${nameOf(file)} is UTF-16; an agent must serve its card as UTF-8`);
  return Buffer.from(text);
}

async function readBytes(file: string, stdin: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const bounds = { maxBytes: maxMebibytes * 2 ** 20, maxPieces: Infinity };
  try {
    return await readBounded(file === '-' ? stdin : createReadStream(file), bounds);
  } catch (error) {
    if (error instanceof BodyExceeds) throw new CliError(`${nameOf(file)} is larger than ${maxMebibytes} MiB`);
    throw new CliError(`${nameOf(file)} cannot be read: ${errorText(error, reading)}`);
  }
}

/** Writes a file, or standard output for `-`. Throws `CliError` when it cannot. */
export async function writeOutput(file: string, text: string, terminal: Terminal): Promise<void> {
  if (file === '-') return terminal.out(text);
  await writeFile(file, text, { mode: 0o644 }).catch((error: unknown) => {
    throw new CliError(`${file} cannot be written: ${errorText(error, writing)}`);
  });
}

/** Creates a file that only its owner can read. Throws `CliError` when it cannot, or the file exists. */
export async function createPrivateFile(file: string, text: string): Promise<void> {
  await writeFile(file, text, { mode: 0o600, flag: 'wx' }).catch((error: unknown) => {
    throw new CliError(`${file} cannot be written: ${errorText(error, writing)}`);
  });
}

const common: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'the system does not permit it',
  ENOTDIR: 'a part of its path is a file, not a directory',
  ENAMETOOLONG: 'its name is too long',
  ELOOP: 'its symbolic links form a loop',
  ENXIO: 'nothing is behind this device or socket; name a file, or - for standard input or output',
  EIO: 'the device fails',
};

const reading: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a directory; name its files',
};

const writing: Readonly<Record<string, string>> = {
  ENOENT: 'its directory does not exist; make it first',
  EISDIR: 'it is a directory; name a file in it',
  EEXIST: 'it exists already',
  EROFS: 'its file system is read-only',
  ENOSPC: 'no space is left on its device',
  EDQUOT: 'the quota of its user is used up',
  ETXTBSY: 'it is a running program',
};

/** Describes a file system error. An unknown error is described by its code. */
function errorText(error: unknown, own: Readonly<Record<string, string>>): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown reason';
  return own[code] ?? common[code] ?? code;
}
