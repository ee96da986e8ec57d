/** Writes and reads the archive format of `docker save`, which containerd, Docker and Podman all import. */

import { closeSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { type Digest, digestOf, hexOf } from './oci.ts';
import { type TarEntry, tar } from './tar.ts';
import { untar } from './untar.ts';

export interface ArchivedImage {
  /** The image's name with its tag. */
  readonly tag: string;
  readonly config: Uint8Array;
  /** Lowest first. A layer may be compressed; importers see that from its first bytes. */
  readonly layers: readonly { readonly digest: Digest; readonly chunks: readonly Uint8Array[] }[];
}

export function writeArchive(file: string, { tag, config, layers }: ArchivedImage): void {
  const member = (path: string, content: readonly Uint8Array[]): TarEntry => ({
    path,
    type: 'file',
    mode: 0o644,
    content,
  });
  const configFile = member(`${hexOf(digestOf(config))}.json`, [config]);
  const layerFiles = layers.map(({ digest, chunks }) => member(`${hexOf(digest)}/layer.tar`, chunks));
  const listing = [{ Config: configFile.path, RepoTags: [tag], Layers: layerFiles.map(({ path }) => path) }];
  const chunks = tar([configFile, ...layerFiles, member('manifest.json', [Buffer.from(JSON.stringify(listing))])]);
  const partial = openSync(`${file}.partial`, 'w');
  try {
    for (const chunk of chunks) writeFileSync(partial, chunk);
  } finally {
    closeSync(partial);
  }
  renameSync(`${file}.partial`, file);
}

/** The configuration and the layers of the first image in an archive. */
export function readArchive(file: string): { readonly config: Buffer; readonly layers: readonly Buffer[] } {
  const members = untar(readFileSync(file));
  const contentOf = (name: string): Buffer => {
    const found = members.find(({ path }) => path === name);
    if (found === undefined) throw new Error(`${file} is not an image archive: it has no ${name}`);
    return found.content;
  };
  const [listed] = JSON.parse(String(contentOf('manifest.json'))) as [{ Config: string; Layers: readonly string[] }];
  return { config: contentOf(listed.Config), layers: listed.Layers.map(contentOf) };
}
