/**
 * The entry point of the image builder. It builds the images of a project without a container engine, and pushes them
 * to a registry or loads them into a local cluster.
 */

import { Builder } from './builder.ts';
import { type Destination, destinationOf, referenceOf } from './destination.ts';
import type { Digest } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import { LocalDelivery } from './load.ts';
import { type Lock, lockFileName, readLock, updateLock } from './lock-file.ts';
import { type PlannedImage, type Project, planImages, sourcesOf } from './plan.ts';
import { type Delivery, RegistryDelivery } from './push.ts';
import type { ImageSettings } from './settings.ts';
import { Store } from './store.ts';

export { ImageError } from './image-error.ts';
export { lockFileName } from './lock-file.ts';
export type { ImageSettings } from './settings.ts';

export interface WantedImages extends Project {
  readonly settings: ImageSettings;
}

export interface PublishOptions extends WantedImages {
  /** If false, nothing is pushed or loaded, and the destination is not contacted. The references are the same. */
  readonly push: boolean;
  /** Receives a line of progress for each slow step, and warnings. */
  readonly report: (line: string) => void;
}

/** The images' references, by digest. With `load`, they have a tag derived from the content instead. */
export interface PublishedImages {
  readonly operator?: string;
  readonly sidecar?: string;
  readonly programs: Readonly<Record<string, string>>;
}

/**
 * Builds and delivers the images that are not up to date. Throws `ImageError` for a failure that the user can correct.
 */
export async function publishImages(options: PublishOptions): Promise<PublishedImages> {
  const { projectDir, report } = options;
  const destination = destinationOf(options.settings);
  const lock = readLock(projectDir);
  const images = await planImages(options, destination);
  const store = new Store();
  const delivery = options.push ? deliveryTo(destination, store, report) : undefined;

  const digests = new Map<PlannedImage, Digest>();
  for (const image of images) {
    const digest = recordedDigest(image, destination, lock);
    if (digest !== undefined && (delivery === undefined || (await delivery.has(image, digest))))
      digests.set(image, digest);
    else await delivery?.check(image);
  }

  // Build all images before delivering any, so that a failed build leaves the destination unchanged.
  const builder = new Builder(lock.bases, { mirror: destination.mirror, store, report });
  const made = [];
  for (const image of images.filter((each) => !digests.has(each))) {
    report(`Building ${destination.prefix}/${image.contents.name} for ${destination.architectures.join(' and ')}`);
    for (const warning of image.warnings) report(warning);
    const built = await builder.build(image, destination.architectures);
    const bases = await builder.baseDigests(image);
    updateLock(projectDir, { bases });
    digests.set(image, built.index.digest);
    made.push({ image, built, sources: sourcesOf(image, destination, bases) });
  }

  if (delivery !== undefined) {
    for (const { image, built, sources } of made) {
      const { digest } = built.index;
      const reference = referenceOf(destination, image.contents.name, digest);
      report(destination.local ? `Loading ${reference} into ${destination.local.tool}` : `Pushing ${reference}`);
      await delivery.deliver(image, built);
      updateLock(projectDir, { images: { [image.key]: { sources, digest } } });
    }
  }
  return referencesOf(digests, destination);
}

/**
 * Returns the references of the last push from the lock file, without a network. Throws `ImageError` if one is missing
 * or outdated.
 */
export async function recordedImages(wanted: WantedImages): Promise<PublishedImages> {
  const destination = destinationOf(wanted.settings);
  const lock = readLock(wanted.projectDir);
  const digests = new Map<PlannedImage, Digest>();
  for (const image of await planImages(wanted, destination)) {
    const digest = recordedDigest(image, destination, lock);
    if (digest === undefined) {
      const problem =
        image.key in lock.images ? 'was built from other sources than those here' : `is not in ${lockFileName}`;
      throw new ImageError(
        `The image ${destination.prefix}/${image.contents.name} ${problem}. Run rossoctl image --push first.`,
      );
    }
    digests.set(image, digest);
  }
  return referencesOf(digests, destination);
}

function deliveryTo(destination: Destination, store: Store, report: PublishOptions['report']): Delivery {
  const { local } = destination;
  return local === undefined ? new RegistryDelivery(store, report) : new LocalDelivery(destination, local, store);
}

function recordedDigest(image: PlannedImage, destination: Destination, lock: Lock): Digest | undefined {
  const recorded = lock.images[image.key];
  return recorded?.sources === sourcesOf(image, destination, lock.bases) ? recorded.digest : undefined;
}

function referencesOf(digests: ReadonlyMap<PlannedImage, Digest>, destination: Destination): PublishedImages {
  const own: { operator?: string; sidecar?: string } = {};
  const programs: Record<string, string> = {};
  for (const [{ role, contents }, digest] of digests) {
    const reference = referenceOf(destination, contents.name, digest);
    if (role === 'program') programs[contents.name] = reference;
    else own[role] = reference;
  }
  return { ...own, programs };
}
