/** Delivers images to a registry, sending only the blobs that it does not have. */

import type { BuiltImage } from './builder.ts';
import { contentTag } from './destination.ts';
import { type Descriptor, type Digest, digestOf, mediaTypes } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import type { PlannedImage } from './plan.ts';
import { Repository } from './registry/repository.ts';
import { TransientError } from './registry/transport.ts';
import type { Store } from './store.ts';

/** Sends built images to their destination, which is a registry or a local cluster. */
export interface Delivery {
  /** Whether the destination has the image already, so that it need not be built. Changes nothing. */
  has(image: PlannedImage, digest: Digest): Promise<boolean>;
  /** Throws `ImageError` if `deliver` would be refused. Changes nothing. */
  check(image: PlannedImage): Promise<void>;
  deliver(image: PlannedImage, built: BuiltImage): Promise<void>;
}

export class RegistryDelivery implements Delivery {
  readonly #store: Store;
  readonly #report: (line: string) => void;
  readonly #repositories = new Map<string, Repository>();
  /** For each blob, a repository that has it, from which the registry can mount it into the others. */
  readonly #mountSources = new Map<Digest, string>();

  constructor(store: Store, report: (line: string) => void) {
    this.#store = store;
    this.#report = report;
  }

  async has(image: PlannedImage, digest: Digest): Promise<boolean> {
    const repository = this.#repositoryOf(image);
    for (const tag of [contentTag(digest), ...releaseTags(image)]) {
      if ((await digestAt(repository, tag)) !== digest) return false;
    }
    return true;
  }

  check(image: PlannedImage): Promise<void> {
    return this.#repositoryOf(image).checkPush();
  }

  async deliver(image: PlannedImage, { index, manifests }: BuiltImage): Promise<void> {
    const repository = this.#repositoryOf(image);
    const document = this.#store.get(index);
    // The tag protects the image from a registry's garbage collection of untagged images. It is written last, so its
    // presence proves that an earlier push was complete.
    const tag = contentTag(index.digest);
    const isThere = (await digestAt(repository, tag)) === index.digest;
    for (const { config, layers, descriptor } of manifests) {
      for (const blob of [...layers, config]) {
        if (!isThere) await this.#putBlob(repository, blob);
        this.#mountSources.set(blob.digest, repository.place.name);
      }
      if (!isThere) await repository.putManifest(descriptor.digest, descriptor.mediaType, this.#store.get(descriptor));
    }
    if (!isThere) await repository.putManifest(tag, mediaTypes.index, document);
    for (const release of releaseTags(image)) await this.#moveTag(repository, release, document);
  }

  #putBlob(repository: Repository, blob: Descriptor): Promise<void> {
    const content = (): Buffer => {
      const { host, name } = repository.place;
      if (blob.size > 2 ** 22)
        this.#report(`Uploading a layer of ${Math.round(blob.size / 2 ** 20)} MiB to ${host}/${name}`);
      return this.#store.get(blob);
    };
    return repository.putBlob(blob, content, this.#mountSources.get(blob.digest));
  }

  /**
   * Points the tag at the index. If a registry with immutable tags refuses, this only warns, because stacks deploy by
   * digest.
   */
  async #moveTag(repository: Repository, tag: string, index: Buffer): Promise<void> {
    const before = await digestAt(repository, tag);
    if (before === digestOf(index)) return;
    try {
      await repository.putManifest(tag, mediaTypes.index, index);
    } catch (error) {
      if (before === undefined || !(error instanceof ImageError) || error instanceof TransientError) throw error;
      const { host, name } = repository.place;
      this.#report(`Warning: ${host}/${name}:${tag} still names an earlier build, so use the digest. ${error.message}`);
    }
  }

  #repositoryOf({ place }: PlannedImage): Repository {
    const repository = this.#repositories.get(place.name) ?? new Repository(place, 'push', this.#report);
    this.#repositories.set(place.name, repository);
    return repository;
  }
}

/**
 * Returns the version tag, which the constructs use with `images: { registry }`. A tag cannot contain the `+` of build
 * metadata.
 */
function releaseTags({ contents: { version } }: PlannedImage): readonly string[] {
  return version === undefined ? [] : [version.replace('+', '_')];
}

async function digestAt(repository: Repository, tag: string): Promise<Digest | undefined> {
  const document = await repository.manifest(tag);
  return document && digestOf(document);
}
