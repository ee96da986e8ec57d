/** Lists the images that a project needs and the inputs of each. Planning does not use the network. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { type BaseName, bases, officialName } from './bases/official.ts';
import { type Contents, ownContents, ownRecipes, programContents } from './contents.ts';
import { type Destination, repositoryIn } from './destination.ts';
import { type PlainLayer, plainLayer } from './format/layer.ts';
import { type Digest, digestOf } from './format/oci.ts';
import { ImageError } from './image-error.ts';
import type { Lock } from './lock-file.ts';
import { type OwnProgramName, ownProgramNames, ownPrograms } from './own-programs.ts';
import { ProgramError, programFiles } from './program-files.ts';
import type { RepositoryName } from './registry/repository-name.ts';

/**
 * Raise this when a change to the builder produces different bytes from the same sources. Otherwise caches and lock
 * files would keep the old result. A test with fixed digests fails as a reminder.
 */
export const builderRevision = 1;

export interface PlannedImage {
  readonly role: OwnProgramName | 'program';
  readonly contents: Contents;
  /** The layer of `contents.entries`. */
  readonly layer: PlainLayer;
  readonly place: RepositoryName;
  /** Its key in the lock file. */
  readonly key: string;
  /** Warnings to print when the image is built. */
  readonly warnings: readonly string[];
}

export interface Project {
  /** Whether to build the operator and the sidecar. */
  readonly platform: boolean;
  /** Node programs by the name of their image, each as the absolute path of a file or a folder. */
  readonly programs: Readonly<Record<string, string>>;
  /** The folder that holds the lock file. */
  readonly projectDir: string;
}

export async function planImages(project: Project, destination: Destination): Promise<readonly PlannedImage[]> {
  const planned = (role: PlannedImage['role'], contents: Contents, from: readonly string[] = []): PlannedImage => ({
    role,
    contents,
    layer: plainLayer(contents.entries),
    place: repositoryIn(destination, contents.name),
    key: [`${destination.prefix}/${contents.name}`, destination.architectures.join(','), ...from].join(' '),
    warnings: [],
  });
  const programs: PlannedImage[] = [];
  for (const [name, program] of Object.entries(project.programs)) {
    if (Object.values(ownRecipes).some((recipe) => recipe.name === name)) {
      throw new ImageError(`${name} is the name of one of the platform's own images. Give the program another name.`);
    }
    if (existsSync(path.join(program, 'Pulumi.yaml'))) {
      throw new ImageError(
        `The image ${name} would hold all of ${program}, with its stack files. Name the program's file, or give it a folder of its own.`,
      );
    }
    const files = await programFiles(program).catch((cause: unknown) => {
      if (!(cause instanceof ProgramError)) throw cause;
      throw new ImageError(`The image ${name} cannot be built: ${cause.message}`, { cause });
    });
    const from = path.relative(project.projectDir, program).replaceAll(path.sep, '/') || '.';
    const addOn = files.entries.find((entry) => entry.path.endsWith('.node'));
    const warning =
      `Warning: ${name} has a native add-on, ${addOn?.path}, which is copied as it is installed here. ` +
      `It must have been built for Linux with glibc on ${destination.architectures.join(' and ')}.`;
    programs.push({ ...planned('program', programContents(name, files), [from]), warnings: addOn ? [warning] : [] });
  }
  if (!project.platform) return programs;
  const own = await ownPrograms();
  return [...ownProgramNames.map((name) => planned(name, ownContents(name, own[name]))), ...programs];
}

export const basesOf = ({ contents }: PlannedImage): readonly BaseName[] => ['node', ...contents.moreBases];

/**
 * Returns a digest of all inputs that determine the image's bytes. The lock file uses it to detect an outdated image.
 */
export function sourcesOf(image: PlannedImage, { architectures }: Destination, locked: Lock['bases']): Digest {
  const { name, config, components } = image.contents;
  const from = basesOf(image).map((base) => [officialName(bases[base]), locked[officialName(bases[base])]]);
  return digestOf(JSON.stringify([builderRevision, name, image.layer.diffId, config, components, architectures, from]));
}
