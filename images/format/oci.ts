/** The documents of the OCI image format: configuration, manifest and index. */

import { createHash } from 'node:crypto';
import type { Architecture } from '../settings.ts';

/** `sha256:` and 64 hex digits. */
export type Digest = string;

export const digestPattern = /^sha256:[0-9a-f]{64}$/;

export function digestOf(...chunks: readonly (Uint8Array | string)[]): Digest {
  return `sha256:${chunks.reduce((hash, chunk) => hash.update(chunk), createHash('sha256')).digest('hex')}`;
}

export const hexOf = (digest: Digest): string => digest.slice('sha256:'.length);

export const mediaTypes = {
  index: 'application/vnd.oci.image.index.v1+json',
  manifest: 'application/vnd.oci.image.manifest.v1+json',
  config: 'application/vnd.oci.image.config.v1+json',
  layer: 'application/vnd.oci.image.layer.v1.tar+gzip',
  dockerIndex: 'application/vnd.docker.distribution.manifest.list.v2+json',
  dockerManifest: 'application/vnd.docker.distribution.manifest.v2+json',
} as const;

/** A reference from one document to a blob or to another document. */
export interface Descriptor {
  readonly mediaType: string;
  readonly digest: Digest;
  readonly size: number;
  readonly platform?: { readonly architecture: string; readonly os: string };
}

export function descriptorOf(mediaType: string, content: Uint8Array): Descriptor {
  return { mediaType, digest: digestOf(content), size: content.length };
}

export type Annotations = Readonly<Record<string, string>>;

export interface Manifest {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

export interface Index {
  readonly manifests: readonly Descriptor[];
}

/** How a container of the image starts, in the terms of the OCI image configuration. */
export interface ImageConfig {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly Labels?: Readonly<Record<string, string>>;
  readonly ExposedPorts?: Readonly<Record<string, Readonly<Record<string, never>>>>;
}

/** Every image has this fixed creation time, because the real time would change the digest. */
const created = '1970-01-01T00:00:00Z';

export function configDocument(architecture: Architecture, config: ImageConfig, diffIds: readonly Digest[]): Buffer {
  const rootfs = { type: 'layers', diff_ids: diffIds };
  const history = diffIds.map(() => ({ created_by: 'rossoctl', created }));
  return json({ architecture, os: 'linux', config, rootfs, history, created });
}

export function manifestDocument({ config, layers }: Manifest, annotations?: Annotations): Buffer {
  return json({ schemaVersion: 2, mediaType: mediaTypes.manifest, config, layers, annotations });
}

export function indexDocument({ manifests }: Index, annotations?: Annotations): Buffer {
  return json({ schemaVersion: 2, mediaType: mediaTypes.index, manifests, annotations });
}

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));
