/**
 * Writes a reproducible container image in the archive format of `docker save`, for `npm run image`, the demo and the
 * tests.
 */

import { writeArchive } from '../images/format/archive.ts';
import { type ImageEntry, plainLayer } from '../images/format/layer.ts';
import { configDocument, digestOf, type ImageConfig } from '../images/format/oci.ts';
import type { Architecture } from '../images/settings.ts';

export type { ImageConfig, ImageEntry };

export interface DockerArchive {
  /** The file to write. */
  readonly file: string;
  /** The image's name with its tag. */
  readonly tag: string;
  /** Layers below `entries`, lowest first. Registries and nodes keep one copy of a layer that images share. */
  readonly base?: readonly (readonly ImageEntry[])[];
  readonly entries: readonly ImageEntry[];
  readonly config: ImageConfig;
  /** The Go name of the architecture. Default: the host's. */
  readonly architecture?: Architecture;
}

/** Writes the image and returns its id (the digest of its configuration). */
export function writeDockerArchive(archive: DockerArchive): string {
  const { architecture = process.arch === 'arm64' ? 'arm64' : 'amd64' } = archive;
  const layers = [...(archive.base ?? []), archive.entries]
    .filter(({ length }) => length > 0)
    .map(plainLayer)
    .map(({ diffId, chunks }) => ({ digest: diffId, chunks }));
  const diffIds = layers.map(({ digest }) => digest);
  const config = configDocument(architecture, archive.config, diffIds);
  writeArchive(archive.file, { tag: archive.tag, config, layers });
  return digestOf(config);
}
