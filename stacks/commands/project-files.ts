/** The files of a new project, made from the templates in `stacks/template/`. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { stringify } from 'yaml';
import type { ImageSettings } from '../../images/settings.ts';
import { ownPackage } from '../../runtime/process/package-root.ts';

export interface ProjectFile {
  /** Relative to the project's folder, with `/`. */
  readonly path: string;
  readonly text: string;
}

export interface ProjectChoices {
  /** Name of the Pulumi project. */
  readonly name: string;
  /** Where the environment dev sends its images. */
  readonly images: ImageSettings;
  /** Whether the package.json says `"type": "module"`. Pulumi loads the program differently then. */
  readonly isModule: boolean;
}

/** Only a `Pulumi.yaml` from the template has this line. */
export const projectMark = 'main: rossoctl-stack.';

/** Folders that do not belong in the project's repository. */
export const ignoredPaths: readonly string[] = ['node_modules', 'dist'];

/** `Pulumi.yaml` is first, because a repeated `init` recognises its own project by that file. */
export function projectFiles({ name, images, isModule }: ProjectChoices): readonly ProjectFile[] {
  const program = `rossoctl-stack.${isModule ? 'mjs' : 'cjs'}`;
  const values: Readonly<Record<string, string>> = {
    NAME: asYaml(name),
    PROGRAM: program,
    IMAGES: asYaml(images),
    // Images cannot be loaded into a production cluster from a developer's machine, so production needs a registry.
    PRODUCTION_IMAGES: asYaml({ registry: images.registry ?? 'registry.example/team' }),
  };
  const folder = path.join(ownPackage().root, 'stacks/template');
  return [
    'Pulumi.yaml',
    'Pulumi.dev.yaml',
    'Pulumi.production.yaml',
    program,
    'hello/package.json',
    'hello/agent.js',
  ].map((file) => ({
    path: file,
    text: readFileSync(path.join(folder, file), 'utf8').replaceAll(
      /__([A-Z_]+)__/g,
      (whole, key: string) => values[key] ?? whole,
    ),
  }));
}

/** One line of YAML. Pulumi reads YAML 1.1, in which more words need quotes. */
function asYaml(value: unknown): string {
  return stringify(value, { collectionStyle: 'flow', lineWidth: 0, version: '1.1' }).trim();
}
