/**
 * Reads and writes `rossoctl-images.lock.json` in a user's project. The file pins the base images, and records the
 * images that were last pushed so that `rossoctl synth` can refer to them without a network.
 */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { savedText } from '../runtime/encoding/saved-text.ts';
import { sentenceOf } from '../runtime/process/errors.ts';
import { type Digest, digestPattern } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import { writeAtomically } from './store.ts';

export const lockFileName = 'rossoctl-images.lock.json';

export interface LockedImage {
  /** A digest of everything that the image was built from. */
  readonly sources: Digest;
  /** The digest of the image's index. */
  readonly digest: Digest;
}

export interface Lock {
  /** The digest of each base image, by its official name. */
  readonly bases: Readonly<Record<string, Digest>>;
  /**
   * The pushed images. The key has the repository, the architectures and the program's path, so that stacks can share
   * the file.
   */
  readonly images: Readonly<Record<string, LockedImage>>;
}

/** A project without the file has an empty lock. */
export function readLock(projectDir: string): Lock {
  const file = path.join(projectDir, lockFileName);
  if (!existsSync(file)) return { bases: {}, images: {} };
  const damaged = (problem: string): ImageError =>
    new ImageError(`${file} ${problem}. Restore it from version control, or delete it and run rossoctl image --push.`);
  let given: Partial<Lock> & { readonly version?: unknown };
  try {
    given = { ...(JSON.parse(savedText(readFileSync(file)) ?? '') as object) };
  } catch (error) {
    throw damaged(`cannot be read as JSON (${sentenceOf(error)})`);
  }
  if (typeof given.version === 'number' && given.version > 1) {
    throw new ImageError(`${file} was written by a newer release of rossoctl. Upgrade the package.`);
  }
  const { bases = {}, images = {} } = given;
  if (given.version !== 1 || !isRecordOf(bases, isDigest) || !isRecordOf(images, isLockedImage)) {
    throw damaged('is not a valid lock file');
  }
  return { bases, images };
}

const isDigest = (value: unknown): boolean => typeof value === 'string' && digestPattern.test(value);

const isLockedImage = (value: unknown): boolean =>
  isRecordOf(value, isDigest) && 'sources' in value && 'digest' in value;

function isRecordOf(value: unknown, isValid: (member: unknown) => boolean): value is object {
  return typeof value === 'object' && value !== null && Object.values(value).every(isValid);
}

/** Reads the file again before adding entries, because a run for another stack may have changed it in the meantime. */
export function updateLock(projectDir: string, added: Partial<Lock>): void {
  const before = readLock(projectDir);
  const text = textOf({ bases: { ...before.bases, ...added.bases }, images: { ...before.images, ...added.images } });
  if (text === textOf(before)) return;
  const file = path.join(projectDir, lockFileName);
  try {
    writeAtomically(file, text);
  } catch (cause) {
    throw new ImageError(`${file} cannot be written: ${sentenceOf(cause)}. Make the project's folder writable.`, {
      cause,
    });
  }
}

function textOf({ bases, images }: Lock): string {
  const sorted = (record: object): object =>
    Object.fromEntries(Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1)));
  return `${JSON.stringify({ version: 1, bases: sorted(bases), images: sorted(images) }, undefined, 2)}\n`;
}
