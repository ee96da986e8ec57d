/** The lock file in a user's project: the digests of the base images, and of the images that were last pushed. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { savedText } from '../runtime/encoding/saved-text.ts';
import { sentenceOf } from '../runtime/process/errors.ts';
import { type Digest, digestPattern } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import { writeWhole } from './store.ts';

export const lockFileName = 'rossoctl-images.lock.json';

export interface LockedImage {
  /** A digest of everything that the image was built from. */
  readonly sources: Digest;
  /** The digest of the image's index. */
  readonly digest: Digest;
}

export interface Lock {
  /** By the official name of the base. */
  readonly bases: Readonly<Record<string, Digest>>;
  /** By the repository, the architectures and the program's path, so that the stacks of a project can share the file. */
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

/** Adds to what the file holds now, since a run for another stack may have written it meanwhile. */
export function updateLock(projectDir: string, added: Partial<Lock>): void {
  const before = readLock(projectDir);
  const text = textOf({ bases: { ...before.bases, ...added.bases }, images: { ...before.images, ...added.images } });
  if (text === textOf(before)) return;
  const file = path.join(projectDir, lockFileName);
  try {
    writeWhole(file, text);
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
