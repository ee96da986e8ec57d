/**
 * Merges the layers of a base image in memory, so that the builder can read its files as a container would see them.
 */

import { posix } from 'node:path';
import { relativePath, type TarMember, untar } from '../format/untar.ts';

const whiteout = '.wh.';
const opaque = '.wh..wh..opq';
const maxLinks = 40;

export class FileSystem {
  readonly #members = new Map<string, TarMember>();

  /** `layers` are uncompressed, lowest first. */
  constructor(layers: readonly Buffer[]) {
    for (const layer of layers) {
      const members = untar(layer);
      const isWhiteout = ({ path }: TarMember): boolean => posix.basename(path).startsWith(whiteout);
      // A whiteout hides only files of lower layers, so apply all whiteouts before adding this layer's files.
      for (const { path } of members.filter(isWhiteout)) this.#hide(path);
      for (const member of members) if (!isWhiteout(member)) this.#add(member);
    }
  }

  /** The content of a regular file, following symbolic links, or undefined if there is none. */
  read(path: string): Buffer | undefined {
    const member = this.#members.get(this.realPath(path));
    return member?.type === 'file' ? member.content : undefined;
  }

  /** The names in a folder, sorted. */
  list(folder: string): readonly string[] {
    const real = this.realPath(folder);
    return [...this.#members.keys()]
      .filter((path) => posix.dirname(path) === real)
      .map((path) => posix.basename(path))
      .sort();
  }

  /** The relative path without symbolic links. It need not exist. */
  realPath(path: string): string {
    const ahead = path.split('/');
    let real = '';
    for (let links = 0, part = ahead.shift(); part !== undefined; part = ahead.shift()) {
      const next = relativePath(posix.join('/', real, part));
      const member = this.#members.get(next);
      if (member?.type === 'symlink' && links < maxLinks) {
        links += 1;
        if (member.link.startsWith('/')) real = '';
        ahead.unshift(...member.link.split('/'));
      } else real = next;
    }
    return real;
  }

  /**
   * Resolves links in the parent folders only. A lower layer may have made one of them a link, as Debian does with
   * `lib`.
   */
  #resolveParents(path: string): string {
    return relativePath(`${this.realPath(posix.dirname(path))}/${posix.basename(path)}`);
  }

  #add(member: TarMember): void {
    const path = this.#resolveParents(member.path);
    if (member.type !== 'directory' && this.#members.get(path)?.type === 'directory') this.#removeBelow(path);
    const target = member.type === 'hardlink' ? this.#members.get(this.#resolveParents(member.link)) : member;
    if (target !== undefined) this.#members.set(path, target);
  }

  #hide(marker: string): void {
    const [folder, name] = [posix.dirname(marker), posix.basename(marker)];
    const hidden =
      name === opaque ? this.realPath(folder) : this.#resolveParents(`${folder}/${name.slice(whiteout.length)}`);
    this.#removeBelow(hidden);
    if (name !== opaque) this.#members.delete(hidden);
  }

  #removeBelow(folder: string): void {
    for (const path of this.#members.keys()) if (path.startsWith(`${folder}/`)) this.#members.delete(path);
  }
}
