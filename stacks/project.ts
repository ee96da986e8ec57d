/** Finds the Pulumi project that holds the settings files of the environments. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { recordAt, recordOf, textOf } from '../constructs/pods-in-object.ts';
import { problemOf } from '../runtime/config/problem.ts';
import { readYaml } from '../runtime/config/yaml-tree.ts';
import { savedText } from '../runtime/encoding/saved-text.ts';
import { ownPackage } from '../runtime/process/package-root.ts';
import { SettingsError } from './settings.ts';

/** A folder with a `Pulumi.yaml`. */
export interface Project {
  /** Absolute path of the folder. The paths in the settings are relative to it. */
  readonly dir: string;
  /** The folder of the files `Pulumi.<environment>.yaml`, relative to `dir`. */
  readonly configDir: string;
  /** Pulumi looks for settings files with the same extension as the project's file. */
  readonly extension: 'yaml' | 'yml';
  /** The `rossoctl:` keys that `Pulumi.yaml` itself sets for every stack. */
  readonly sharedKeys: readonly string[];
}

/** The project of rossoctl's own checkout, which `npm run synth` reads wherever it is started. */
export function checkoutProject(dir: string = ownPackage().root): Project {
  return { dir, configDir: 'stacks', extension: 'yaml', sharedKeys: [] };
}

/** Searches `start` and the folders above it, as Pulumi does. Throws `SettingsError` if there is no project or its file is invalid. */
export function findProject(start: string): Project {
  for (let dir = path.resolve(start); ; dir = path.dirname(dir)) {
    const extension = (['yaml', 'yml'] as const).find((each) => existsSync(path.join(dir, `Pulumi.${each}`)));
    if (extension !== undefined) return readProject(dir, extension);
    if (dir === path.dirname(dir)) {
      throw new SettingsError(`there is no Pulumi.yaml in ${start} or above it; create a project with rossoctl init`);
    }
  }
}

function readProject(dir: string, extension: Project['extension']): Project {
  const where = `Pulumi.${extension}`;
  const tree = readYaml(readText(path.join(dir, where), where));
  if (!('lineOf' in tree)) throw new SettingsError(problemOf({ layer: 'file', where }, tree).message);
  const sharedKeys = Object.keys(recordAt(tree.value, ['config'])).filter((key) => key.startsWith('rossoctl:'));
  return { dir, configDir: textOf(recordOf(tree.value)['stackConfigDir']) ?? '.', extension, sharedKeys };
}

/** Reads a file of the project, which messages call `where`. Throws `SettingsError` if it is not text. */
export function readText(file: string, where: string): string {
  const text = savedText(readFileSync(file));
  if (text === undefined) throw new SettingsError(`${where} is not a text file; save it as UTF-8`);
  return text;
}
