/**
 * Validates the image settings and turns them into a destination, which says where images are sent and how they are
 * named.
 */

import { type Digest, hexOf } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import { parseRepository, type RepositoryName } from './registry/repository-name.ts';
import {
  type Architecture,
  architectures,
  type ImageSettings,
  imageSettingsViolations,
  type LocalCluster,
  prefixProblem,
} from './settings.ts';

export interface Destination {
  /** The prefix of every repository name, such as `registry.example/team`. */
  readonly prefix: string;
  /** The local cluster to load the images into. Absent for a registry. */
  readonly local?: { readonly tool: LocalCluster; readonly cluster: string | undefined };
  readonly architectures: readonly Architecture[];
  readonly mirror: string | undefined;
}

/**
 * No public registry can have this name, so a node that lacks a loaded image cannot pull someone else's image in its
 * place.
 */
const loadedPrefix = 'rossoctl.local';

export function destinationOf(settings: ImageSettings): Destination {
  const problems = imageSettingsViolations(settings).map(({ path, message }) => `images.${path}: ${message}`);
  if (problems.length > 0) throw new ImageError(problems.join('\n'));
  const { registry = loadedPrefix, load, cluster, mirror = mirrorOfEnvironment() } = settings;
  // The nodes of a local cluster have the same architecture as this machine.
  const byDefault = load === undefined ? architectures : [process.arch === 'arm64' ? 'arm64' : 'amd64'];
  const wanted: readonly string[] = settings.architectures ?? byDefault;
  return {
    prefix: registry,
    local: load && { tool: load, cluster },
    // Use a fixed order, so that the order in the settings does not affect the digest.
    architectures: architectures.filter((each) => wanted.includes(each)),
    mirror,
  };
}

function mirrorOfEnvironment(): string | undefined {
  const mirror = process.env['ROSSOCTL_IMAGE_MIRROR'] || undefined;
  const problem = mirror && prefixProblem(mirror);
  if (problem) throw new ImageError(`ROSSOCTL_IMAGE_MIRROR: ${problem}`);
  return mirror;
}

export function repositoryIn({ prefix }: Destination, name: string): RepositoryName {
  const place = parseRepository(`${prefix}/${name}`);
  if (place !== undefined) return place;
  throw new ImageError(
    `${JSON.stringify(name)} cannot be the name of an image. Use lower-case letters, digits and dashes.`,
  );
}

/** Returns a tag derived from the digest, so that different content never gets the same tag. */
export const contentTag = (digest: Digest): string => `build-${hexOf(digest).slice(0, 20)}`;

/**
 * Returns the reference for pod specs. A loaded image is referenced by tag, because nodes know only pulled images by
 * digest.
 */
export function referenceOf({ prefix, local }: Destination, name: string, digest: Digest): string {
  return local === undefined ? `${prefix}/${name}@${digest}` : `${prefix}/${name}:${contentTag(digest)}`;
}
