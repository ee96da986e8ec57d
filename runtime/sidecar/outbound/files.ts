/**
 * Reads, watches and writes the credential files of the agent's OAuth client. They are usually a mounted Secret, which
 * may appear late, change or disappear while the pod runs.
 */

import { open, readFile, realpath, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { credentialFiles } from '../../api/names.ts';
import type { Log } from '../../process/types.ts';
import { type WatchDirectoryOptions, watchDirectory } from '../../process/watch-directory.ts';
import { type Assertion, type Credentials, credentialsOf } from './credentials.ts';

export interface CredentialsWatchOptions extends WatchDirectoryOptions {
  readonly directory: string;
  /** See `credentialsOf`. */
  readonly hint?: string;
  readonly log: Log;
}

export interface LiveCredentials {
  readonly current: Credentials;
  stop(): void;
}

const maxFileBytes = 16_384;
const defaultPollMs = 10_000;

/** Reads and watches the files. Missing files are not an error. */
export async function openCredentials(options: CredentialsWatchOptions): Promise<LiveCredentials> {
  const { directory, hint, log } = options;
  let current = await readCredentials(directory, hint);
  let reloading = Promise.resolve();
  if (current.kind === 'missing') log.info('no OAuth client yet', { why: current.why });

  async function reload(): Promise<void> {
    const next = await readCredentials(directory, hint);
    if (JSON.stringify(next) === JSON.stringify(current)) return;
    current = next;
    log.info('OAuth client changed', next.kind === 'held' ? { client: next.id } : { why: next.why });
  }

  const stop = watchDirectory(directory, () => void (reloading = reloading.then(reload)), {
    pollMs: defaultPollMs,
    ...options,
  });
  return {
    get current() {
      return current;
    },
    stop,
  };
}

/**
 * Reads all files from one version of the directory, so that an id never pairs with another version's secret. Retries if the
 * kubelet swaps `..data` meanwhile.
 */
async function readCredentials(directory: string, hint?: string): Promise<Credentials> {
  const before = await currentVersionOf(directory);
  const texts = {
    id: await read(path.join(before, credentialFiles.id)),
    secret: await read(path.join(before, credentialFiles.secret)),
    nextSecret: await read(path.join(before, credentialFiles.nextSecret)),
  };
  const isSame = before === (await currentVersionOf(directory));
  return isSame ? credentialsOf(texts, directory, hint) : readCredentials(directory, hint);
}

/**
 * Reads the token file at each use, because the kubelet rotates it. The requested audience is ignored, since the pod's
 * volume fixes the audience.
 */
export function serviceAccountToken(file: string | undefined): Assertion {
  return async () => {
    if (file === undefined)
      return {
        unavailable: 'this pod has no OAuth client: IDP_TOKEN_FILE is not set; turn client registration on for it',
      };
    const token = (await read(file))?.trim() ?? '';
    if (token !== '') return { token };
    return { unavailable: `the ServiceAccount token ${file} is empty or cannot be read; see the events of the pod` };
  };
}

async function currentVersionOf(directory: string): Promise<string> {
  return realpath(path.join(directory, '..data')).catch(() => directory);
}

/** Treats an unreadable file as missing. */
async function read(file: string): Promise<string | undefined> {
  try {
    await using handle = await open(file);
    const buffer = Buffer.alloc(maxFileBytes);
    const { bytesRead } = await handle.read(buffer, 0, maxFileBytes, 0);
    return buffer.toString('utf8', 0, bytesRead);
  } catch {
    return undefined;
  }
}

/**
 * Writes each file atomically, readable by the sidecars' user only, and returns whether anything changed. The secret goes
 * first, because readers use the client once its id exists.
 */
export async function writeCredentials(
  directory: string,
  { id, secret }: { readonly id: string; readonly secret: string },
): Promise<boolean> {
  const isNew = await writeAtomically(path.join(directory, credentialFiles.secret), secret);
  return (await writeAtomically(path.join(directory, credentialFiles.id), id)) || isNew;
}

async function writeAtomically(file: string, text: string): Promise<boolean> {
  if ((await readFile(file, 'utf8').catch(() => undefined)) === text) return false;
  await writeFile(`${file}.new`, text, { mode: 0o600 });
  await rename(`${file}.new`, file);
  return true;
}
