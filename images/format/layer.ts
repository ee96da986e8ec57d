/** Turns a list of files into the tar archive of an image layer, byte for byte the same for the same content. */

import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { type Digest, digestOf } from './oci.ts';
import { type TarEntry, tar } from './tar.ts';

/** A file, symbolic link or folder of an image. Parent folders are added with mode 0755. */
export interface ImageEntry {
  /** Absolute or relative to the image's root. */
  readonly path: string;
  /** Permission bits; default 0644 (0755 for a folder, which has no content, source or link). */
  readonly mode?: number;
  readonly content?: string | Uint8Array;
  /** A file to read the content from. */
  readonly source?: string;
  /** Default 0. */
  readonly uid?: number;
  /** Default 0. */
  readonly gid?: number;
  /** The target of a symbolic link. */
  readonly link?: string;
}

/** An uncompressed layer. */
export interface PlainLayer {
  readonly chunks: readonly Uint8Array[];
  /** The digest of the uncompressed bytes, by which an image's configuration names the layer. */
  readonly diffId: Digest;
}

/** Sorts the entries by path. If two have the same path, the later one wins. */
export function plainLayer(entries: readonly ImageEntry[]): PlainLayer {
  const chunks = tar(layerEntries(entries));
  return { chunks, diffId: digestOf(...chunks) };
}

function layerEntries(entries: readonly ImageEntry[]): readonly TarEntry[] {
  const byPath = new Map<string, TarEntry>();
  for (const entry of entries) {
    const path = posix.normalize(entry.path).replace(/^\/+|\/+$/g, '');
    for (let parent = posix.dirname(path); parent !== '.'; parent = posix.dirname(parent)) {
      if (!byPath.has(parent)) byPath.set(parent, { path: parent, type: 'directory', mode: 0o755 });
    }
    byPath.set(path, tarEntry(path, entry));
  }
  return [...byPath.values()].toSorted((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)));
}

function tarEntry(path: string, { mode, content, source, link, uid = 0, gid = 0 }: ImageEntry): TarEntry {
  if (link !== undefined) return { path, type: 'symlink', mode: 0o777, link, uid, gid };
  if (content === undefined && source === undefined) return { path, type: 'directory', mode: mode ?? 0o755, uid, gid };
  const given = source === undefined ? (content ?? '') : readFileSync(source);
  const bytes = typeof given === 'string' ? Buffer.from(given) : given;
  return { path, type: 'file', mode: mode ?? 0o644, content: [bytes], uid, gid };
}
