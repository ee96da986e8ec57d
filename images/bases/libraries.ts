/** Finds the shared libraries that programs of a base image need, and checks that the dynamic loader will accept them. */

import { posix } from 'node:path';
import { type Elf, readElf } from '../format/elf.ts';
import type { ImageEntry } from '../format/layer.ts';
import { ImageError } from '../image-error.ts';
import type { Architecture } from '../settings.ts';
import type { PulledImage } from './pull.ts';

const triplets: Readonly<Record<Architecture, string>> = { amd64: 'x86_64-linux-gnu', arm64: 'aarch64-linux-gnu' };

/** Debian's loader searches this folder without a cache or a configuration file. */
export const libraryFolder = (architecture: Architecture): string => `usr/lib/${triplets[architecture]}`;

/** Libraries by name, each with the symbol versions that it defines. */
export type Provided = Readonly<Record<string, readonly string[]>>;

/** The error for a base image that is not what the builder expects. */
export function unsuitable({ name, architecture }: PulledImage, problem: string): ImageError {
  return new ImageError(
    `The base image ${name} (${architecture}) cannot be used: ${problem}. If it comes from a mirror, copy the official ` +
      'image there again. Otherwise build with Containerfile and Containerfile.sidecar, and report this as a bug.',
  );
}

/** Collects the libraries for one layer. A library that a lower layer provides is used from there, and is not copied. */
export class Libraries {
  readonly entries: ImageEntry[] = [];
  /** The libraries that have been copied. */
  readonly provided: Record<string, readonly string[]> = {};
  readonly #image: PulledImage;
  readonly #below: Provided;

  constructor(image: PulledImage, below: Provided = {}) {
    this.#image = image;
    this.#below = below;
  }

  /** Reads a program or a plug-in from the first of `paths` that exists, and adds the libraries that it needs. */
  program(...paths: readonly [string, ...string[]]): Buffer {
    const { content, elf } = this.#read(paths, `it has no /${paths[0]}`);
    this.#satisfy(`/${paths[0]}`, elf);
    return content;
  }

  /** Whether every library that the file needs directly is in this base image or in a lower layer. */
  canSatisfy(path: string): boolean {
    const { files } = this.#image;
    const elf = readElf(files.read(path) ?? Buffer.alloc(0));
    const isAvailable = (name: string): boolean =>
      name in this.#below || this.#pathsOf(name).some((each) => files.read(each));
    return elf !== undefined && [...elf.needs.keys()].every(isAvailable);
  }

  /** Adds a library unless it is there already, and returns the symbol versions that it defines. */
  add(name: string, neededBy: string, at?: string): readonly string[] {
    const known = this.#below[name] ?? this.provided[name];
    if (known !== undefined) return known;
    const paths = at === undefined ? this.#pathsOf(name) : [at, ...this.#pathsOf(name)];
    const { content, elf } = this.#read(paths, `${neededBy} needs ${name}, which it does not have`);
    // The parts of glibc work only with the other parts of the same build.
    if ('libc.so.6' in this.#below && [...elf.needs.values()].flat().includes('GLIBC_PRIVATE')) {
      throw unsuitable(this.#image, `${neededBy} needs ${name}, a part of glibc that Node's layer does not have`);
    }
    this.provided[name] = elf.defines;
    this.entries.push({ path: at ?? `${libraryFolder(this.#image.architecture)}/${name}`, mode: 0o755, content });
    this.#satisfy(name, elf);
    return elf.defines;
  }

  #satisfy(neededBy: string, { interpreter, needs }: Elf): void {
    // Some libraries name a loader, so that they can also be run as programs. By then the loader has already been
    // added.
    if (interpreter !== undefined) this.add(posix.basename(interpreter), neededBy, interpreter);
    for (const [name, versions] of needs) {
      const defined = this.add(name, neededBy);
      const missing = versions.find((version) => !defined.includes(version));
      if (missing !== undefined)
        throw unsuitable(this.#image, `${neededBy} needs a newer ${name}, one with ${missing}`);
    }
  }

  #pathsOf(name: string): readonly string[] {
    const triplet = triplets[this.#image.architecture];
    return [`usr/lib/${triplet}`, `lib/${triplet}`, 'usr/lib', 'lib'].map((folder) => `${folder}/${name}`);
  }

  #read(paths: readonly string[], ifMissing: string): { readonly content: Buffer; readonly elf: Elf } {
    const { files, architecture } = this.#image;
    for (const path of paths) {
      const content = files.read(path);
      if (content === undefined) continue;
      const elf = readElf(content);
      if (elf?.architecture === architecture) return { content, elf };
      throw unsuitable(this.#image, `${posix.join('/', path)} is not a Linux binary for ${architecture}`);
    }
    throw unsuitable(this.#image, ifMissing);
  }
}
