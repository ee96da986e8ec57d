/** Pulls a base image from its registry or from a mirror, through the cache, checking every byte against its digest. */

import { promisify } from 'node:util';
import zlib from 'node:zlib';
import { type Descriptor, type Digest, digestPattern, type Index, type Manifest, mediaTypes } from '../format/oci.ts';
import { ImageError } from '../image-error.ts';
import { lockFileName } from '../lock-file.ts';
import { Repository } from '../registry/repository.ts';
import { parseRepository } from '../registry/repository-name.ts';
import type { Architecture } from '../settings.ts';
import type { Store } from '../store.ts';
import { FileSystem } from './file-system.ts';
import { type Base, officialName } from './official.ts';

export interface PullOptions {
  readonly mirror: string | undefined;
  readonly store: Store;
  readonly report: (line: string) => void;
}

/** A base image for one architecture. */
export interface PulledImage {
  /** Its name for messages, with the registry that served it. */
  readonly name: string;
  readonly architecture: Architecture;
  readonly files: FileSystem;
  /** The variables of its configuration, each as `NAME=value`. */
  readonly env: readonly string[];
}

interface Configuration {
  readonly config?: { readonly Env?: readonly string[] };
}

export class BaseSource {
  readonly #base: Base;
  readonly #options: PullOptions;
  readonly #repository: Repository;
  readonly #name: string;

  constructor(base: Base, options: PullOptions) {
    const repository = `${options.mirror ?? base.host}/${base.name}`;
    const place = parseRepository(repository);
    if (place === undefined) throw new ImageError(`${repository} is not a valid name of an image.`);
    this.#base = base;
    this.#options = options;
    this.#repository = new Repository(place, 'pull', options.report);
    this.#name = `${repository}:${base.tag}`;
  }

  /** Returns the digest that the base's tag currently points to. */
  resolve(): Promise<Digest> {
    return this.#explained(async () => {
      this.#options.report(`Looking up ${this.#name}`);
      const document = await this.#repository.manifest(this.#base.tag);
      if (document === undefined) throw new ImageError('The registry does not have it.');
      this.#parsed(document);
      return this.#options.store.put(mediaTypes.index, document).digest;
    });
  }

  pull(digest: Digest, architecture: Architecture): Promise<PulledImage> {
    return this.#explained(async () => {
      const { config, layers } = await this.#manifest(digest, architecture);
      const mebibytes = Math.ceil(layers.reduce((sum, { size }) => sum + size, 0) / 2 ** 20);
      this.#options.report(`Pulling ${this.#name} for ${architecture} (${mebibytes} MiB)`);
      const env = (this.#parsed(await this.#blob(config)) as Configuration).config?.Env ?? [];
      const plain = await Promise.all(layers.map(async (layer) => uncompressed(await this.#blob(layer))));
      return { name: this.#name, architecture, files: new FileSystem(plain), env };
    });
  }

  /**
   * A mirror may have a single manifest in place of the index. A wrong architecture is then detected later, from the
   * ELF headers.
   */
  async #manifest(digest: Digest, architecture: Architecture): Promise<Manifest> {
    const content = await this.#cached(digest, () => this.#repository.manifest(digest));
    const { manifests, config, layers } = this.#parsed(content) as Partial<Index & Manifest>;
    if (config !== undefined && layers !== undefined) return { config, layers };
    const chosen = manifests?.find(
      ({ platform }) => platform?.os === 'linux' && platform.architecture === architecture,
    );
    if (chosen !== undefined) return this.#manifest(chosen.digest, architecture);
    throw new ImageError(
      `It has no image for linux/${architecture}. If no node needs that, leave it out of images.architectures. If the registry has added it since, remove the base's line from ${lockFileName}.`,
    );
  }

  #blob({ digest }: Descriptor): Promise<Buffer> {
    return this.#cached(digest, () => this.#repository.blob(digest));
  }

  async #cached(digest: Digest, download: () => Promise<Buffer | undefined>): Promise<Buffer> {
    // Validate the digest, because it comes from the registry and is used in a file name and a URL.
    if (!digestPattern.test(digest))
      throw new ImageError(`It refers to ${JSON.stringify(digest)}, which is not a SHA-256 digest.`);
    const known = this.#options.store.find(digest);
    if (known !== undefined) return known;
    const content = await download();
    if (content === undefined) {
      throw new ImageError(
        `The registry does not have ${digest}. To accept what the tag names now, remove its line from "bases" in ${lockFileName}.`,
      );
    }
    this.#options.store.put('', content);
    return content;
  }

  #parsed(document: Buffer): object {
    try {
      return { ...(JSON.parse(document.toString()) as object) };
    } catch (cause) {
      throw new ImageError('The answer is not JSON, so this may not be an image registry.', { cause });
    }
  }

  async #explained<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      if (!(cause instanceof ImageError)) throw cause;
      const advice =
        this.#options.mirror === undefined
          ? 'If this machine cannot use that registry, set images.mirror or ROSSOCTL_IMAGE_MIRROR to one that has a copy.'
          : `The mirror needs a copy of ${officialName(this.#base)} with all its architectures.`;
      throw new ImageError(`The base image ${this.#name} could not be pulled. ${cause.message}\n${advice}`, { cause });
    }
  }
}

/** Detects the compression from the first bytes, because registries use several media types for layers. */
function uncompressed(layer: Buffer): Promise<Buffer> {
  const start = layer.toString('hex', 0, 4);
  const options = { chunkSize: 2 ** 22 };
  if (start.startsWith('1f8b')) return promisify(zlib.gunzip)(layer, options);
  if (start === '28b52ffd') return promisify(zlib.zstdDecompress)(layer, options);
  return Promise.resolve(layer);
}
