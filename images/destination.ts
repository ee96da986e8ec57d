/** Checks the image settings, and derives from them where images go and how they are named there. */

import { type Digest, hexOf } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import { type Place, placeOf } from './registry/place.ts';
import {
  type Architecture,
  architectures,
  type ImageSettings,
  imageSettingsViolations,
  type LocalCluster,
  prefixProblem,
} from './settings.ts';

export interface Destination {
  /** What the name of every repository begins with. */
  readonly prefix: string;
  /** Absent for a registry. */
  readonly local?: { readonly tool: LocalCluster; readonly cluster: string | undefined };
  readonly architectures: readonly Architecture[];
  readonly mirror: string | undefined;
}

/** No public registry can have this name, so a node that lacks a loaded image cannot pull a stranger's in its place. */
const loadedPrefix = 'rossoctl.local';

export function destinationOf(settings: ImageSettings): Destination {
  const problems = imageSettingsViolations(settings).map(({ path, message }) => `images.${path}: ${message}`);
  if (problems.length > 0) throw new ImageError(problems.join('\n'));
  const { registry = loadedPrefix, load, cluster, mirror = mirrorOfEnvironment() } = settings;
  // The nodes of a local cluster have the processor of this machine.
  const byDefault = load === undefined ? architectures : [process.arch === 'arm64' ? 'arm64' : 'amd64'];
  const wanted: readonly string[] = settings.architectures ?? byDefault;
  return {
    prefix: registry,
    local: load && { tool: load, cluster },
    // In a fixed order, so that the way in which they are listed does not change a digest.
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

export function placeIn({ prefix }: Destination, name: string): Place {
  const place = placeOf(`${prefix}/${name}`);
  if (place !== undefined) return place;
  throw new ImageError(
    `${JSON.stringify(name)} cannot be the name of an image. Use lower-case letters, digits and dashes.`,
  );
}

/** A tag that only this content ever has. */
export const contentTag = (digest: Digest): string => `build-${hexOf(digest).slice(0, 20)}`;

/** A loaded image was never in a registry, so a node does not know it by a digest. */
export function referenceOf({ prefix, local }: Destination, name: string, digest: Digest): string {
  return local === undefined ? `${prefix}/${name}@${digest}` : `${prefix}/${name}:${contentTag(digest)}`;
}
