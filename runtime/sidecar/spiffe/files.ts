/**
 * Writes the pod's SVID, key and trust bundle as files for the application. All files are replaced together by swapping
 * one symbolic link, as the kubelet does for a ConfigMap.
 */

import { chmod, mkdtemp, readdir, readFile, readlink, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { errorCode } from '../../process/errors.ts';
import { pemCertificates } from '../../signature/x509/pem.ts';

/** The file names that users of SPIFFE's own spiffe-helper expect. */
export const svidFileNames = Object.freeze({
  chain: 'svid.pem',
  key: 'svid_key.pem',
  /**
   * Contains only the roots of the pod's own trust domain. Federated roots in the same file would be trusted for every
   * SPIFFE ID.
   */
  bundle: 'svid_bundle.pem',
  token: 'jwt_svid.token',
});

export type SvidFileName = keyof typeof svidFileNames;

/** The contents of each file. A file that is left out is removed. */
export type SvidFiles = Readonly<Partial<Record<SvidFileName, string>>>;

const fileKeys = Object.keys(svidFileNames) as SvidFileName[];
const current = '..data';
const versionPrefix = '..svid-';
const setGroupId = 0o2000;

/**
 * Replaces the files atomically. Each name links into `..data`, which links to a version folder, so a reader that resolves
 * `..data` once gets a consistent set. The previous version stays until the next write.
 *
 * Certificates and bundle are 0644. Key and token are 0640 if the folder is setgid, as with `fsGroup`, and otherwise 0644,
 * because the application shares no user or group with us. The folder is in memory and private to the pod; mounting it grants
 * access.
 */
export async function writeSvidFiles(directory: string, files: SvidFiles): Promise<void> {
  const secretMode = ((await stat(directory)).mode & setGroupId) === 0 ? 0o644 : 0o640;
  await removeVersions(directory, await linkTarget(join(directory, current)));
  const folder = await mkdtemp(join(directory, versionPrefix));
  for (const name of fileKeys) {
    const text = files[name];
    if (text === undefined) continue;
    const path = join(folder, svidFileNames[name]);
    await writeFile(path, text, { flag: 'wx', mode: 0o600 });
    await chmod(path, name === 'key' || name === 'token' ? secretMode : 0o644);
  }
  await chmod(folder, 0o755);
  const version = basename(folder);
  await link(directory, current, version);
  for (const name of fileKeys) {
    const file = svidFileNames[name];
    if (files[name] === undefined) await rm(join(directory, file), { force: true });
    else await link(directory, file, join(current, file));
  }
}

/** Removes all files and versions, so that an expired SVID is not used. */
export async function clearSvidFiles(directory: string): Promise<void> {
  for (const file of [...Object.values(svidFileNames), current]) await rm(join(directory, file), { force: true });
  await removeVersions(directory, undefined);
}

/**
 * Returns the expiry of the SVID on disk in epoch milliseconds. Returns undefined if there are no files, and 0 if they
 * cannot be read.
 */
export async function endOfSvidFiles(directory: string): Promise<number | undefined> {
  if ((await linkTarget(join(directory, current))) === undefined) return undefined;
  const chain = await readFile(join(directory, current, svidFileNames.chain), 'utf8').catch(() => '');
  const { certificates } = pemCertificates(chain);
  return certificates.length === 0 ? 0 : Math.min(...certificates.map(({ notAfter }) => notAfter));
}

/** Creates or replaces a link atomically. */
async function link(directory: string, name: string, target: string): Promise<void> {
  const path = join(directory, name);
  if ((await linkTarget(path)) === target) return;
  const made = join(directory, `${versionPrefix}link`);
  await rm(made, { force: true });
  await symlink(target, made);
  await rename(made, path);
}

async function linkTarget(path: string): Promise<string | undefined> {
  try {
    return await readlink(path);
  } catch (error) {
    // EINVAL means that the path exists but is not a link. The rename in `link` replaces such a file.
    if (['ENOENT', 'EINVAL'].includes(errorCode(error) ?? '')) return undefined;
    throw error;
  }
}

/**
 * Removes every version folder except `kept`. That includes half-written ones, which would otherwise fill the volume.
 */
async function removeVersions(directory: string, kept: string | undefined): Promise<void> {
  const names = await readdir(directory);
  const old = names.filter((name) => name.startsWith(versionPrefix) && name !== kept);
  for (const name of old) await rm(join(directory, name), { recursive: true, force: true });
}
