/**
 * The image builder's cache on disk. It stores blobs by their digest, and the results of slow steps by their inputs.
 * The cache can be deleted at any time.
 */

import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { sentenceOf } from '../runtime/process/errors.ts';
import { compress } from './format/compress.ts';
import type { PlainLayer } from './format/layer.ts';
import { type Descriptor, type Digest, descriptorOf, digestOf, hexOf, mediaTypes } from './format/oci.ts';
import { ImageError } from './image-error.ts';

/** A compressed layer in the store. */
export interface Layer {
  readonly blob: Descriptor;
  readonly diffId: Digest;
}

export class Store {
  readonly folder: string;
  /** The blobs that this process has written or checked. */
  readonly #intact = new Set<Digest>();

  constructor(
    folder = path.join(process.env['XDG_CACHE_HOME'] || path.join(homedir(), '.cache'), 'rossoctl', 'images'),
  ) {
    this.folder = folder;
  }

  put(mediaType: string, content: Uint8Array): Descriptor {
    const descriptor = descriptorOf(mediaType, content);
    this.#write(this.#blobFile(descriptor.digest), content);
    this.#intact.add(descriptor.digest);
    return descriptor;
  }

  /** Returns the blob, or undefined if it is absent. A corrupt blob is removed and counts as absent. */
  find(digest: Digest): Buffer | undefined {
    const file = this.#blobFile(digest);
    if (!existsSync(file)) return undefined;
    const content = readFileSync(file);
    if (digestOf(content) === digest) {
      this.#intact.add(digest);
      return content;
    }
    rmSync(file, { force: true });
    return undefined;
  }

  /** Returns a blob that an earlier step has stored. Throws `ImageError` if it has since been removed or corrupted. */
  get({ digest }: Descriptor): Buffer {
    const content = this.find(digest);
    if (content !== undefined) return content;
    throw new ImageError(
      `A file in the cache ${this.folder} was damaged or removed. Run the command again to rebuild it.`,
    );
  }

  /** Compresses and stores a layer, unless that has been done before. */
  layer({ chunks, diffId }: PlainLayer): Promise<Layer> {
    const make = async (): Promise<Layer> => ({ blob: this.put(mediaTypes.layer, await compress(chunks)), diffId });
    return this.memoize(['layer', diffId], make);
  }

  /** Calls `make`, unless its result for these inputs is stored and the result's blob is still intact. */
  async memoize<T extends { readonly blob: Descriptor }>(
    inputs: readonly unknown[],
    make: () => Promise<T>,
  ): Promise<T> {
    const file = path.join(this.folder, 'results', `${hexOf(digestOf(JSON.stringify(inputs)))}.json`);
    try {
      const known = JSON.parse(readFileSync(file, 'utf8')) as T;
      if (this.#intact.has(known.blob.digest) || this.find(known.blob.digest) !== undefined) return known;
    } catch {
      // The cached result is missing or corrupt, so compute it again.
    }
    const result = await make();
    this.#write(file, JSON.stringify(result));
    return result;
  }

  #blobFile(digest: Digest): string {
    return path.join(this.folder, 'blobs', hexOf(digest));
  }

  #write(file: string, content: Uint8Array | string): void {
    try {
      mkdirSync(path.dirname(file), { recursive: true });
      writeAtomically(file, content);
    } catch (cause) {
      const advice = 'Free some space, or set XDG_CACHE_HOME to a folder that can be written.';
      throw new ImageError(`The cache ${this.folder} cannot be written: ${sentenceOf(cause)}. ${advice}`, { cause });
    }
  }
}

/** Writes a file atomically, so that no other process and no later run can see a partly written file. */
export function writeAtomically(file: string, content: Uint8Array | string): void {
  const partial = path.join(path.dirname(file), `.${randomUUID()}.partial`);
  try {
    writeFileSync(partial, content);
    renameSync(partial, file);
  } finally {
    rmSync(partial, { force: true });
  }
}
