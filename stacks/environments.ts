/** Lists and reads the settings files of a project's environments. */

import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { suggestion } from '../runtime/config/suggest.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import { checkoutProject, type Project, readText } from './project.ts';
import { type Overrides, parseSettings, type Settings, SettingsError } from './settings.ts';

/** Names of all environments, sorted. They may have the characters that Pulumi allows in the name of a stack. */
export function environments({ dir, configDir, extension }: Project = checkoutProject()): readonly string[] {
  const folder = path.resolve(dir, configDir);
  const fileName = new RegExp(`^Pulumi\\.([\\w.-]+)\\.${extension}$`);
  return (existsSync(folder) ? readdirSync(folder) : []).flatMap((file) => fileName.exec(file)?.[1] ?? []).sort();
}

/** The environment that a command means when none is named: `dev`, or the only one. Throws `SettingsError`. */
export function defaultEnvironment(project: Project): string {
  const known = environments(project);
  const [only = 'dev', ...others] = known;
  if (known.includes('dev')) return 'dev';
  if (others.length === 0) return only;
  throw new SettingsError(`the project has no environment dev; choose one of ${known.join(', ')} with --env`);
}

/** Settings of one environment from its file `Pulumi.<environment>.yaml`. Throws `SettingsError`. */
export function readSettings(
  environment: string,
  overrides: Overrides = {},
  project: Project = checkoutProject(),
): Settings {
  const { dir, configDir, extension, sharedKeys } = project;
  const where = path.posix.join(configDir, `Pulumi.${environment}.${extension}`);
  const known = environments(project);
  if (!known.includes(environment)) {
    throw new SettingsError(`no environment ${JSON.stringify(environment)}: ${hint(environment, known, where)}`);
  }
  if (sharedKeys.length > 0) {
    throw new SettingsError(
      `Pulumi.${extension} sets ${sharedKeys.join(' and ')} for every stack, which only Pulumi reads; move that into ${where}`,
    );
  }
  const text = readText(path.resolve(dir, where), where);
  // Otherwise, with --image, a file left empty by a failed write would be accepted as a platform without namespaces.
  if (text.trim() === '')
    throw new SettingsError(`${where} is empty; restore it, or write config: {} for all defaults`);
  return parseSettings(text, where, { ...overrides, environment });
}

function hint(environment: string, known: readonly string[], file: string): string {
  if (known.length === 0) return `create ${file}`;
  const close = suggestion(environment, known);
  return close === undefined ? `there are ${known.join(', ')}` : `did you mean ${close}?`;
}

/**
 * Reads the facts of the platform that a team's environment refers to. Returns undefined if the environment has its own
 * platform. Throws `SettingsError`.
 */
export function readPlatformFacts(of: Settings, project: Project = checkoutProject()): PlatformFacts | undefined {
  if ('platform' in of) return undefined;
  const { platform: environment } = of.agents;
  // A placeholder is enough, because no fact depends on the image. The real one may be given only at install time.
  const settings = readSettings(environment, { image: anyImage }, project);
  if ('platform' in settings) return platformFacts(environment, settings.platform);
  throw new SettingsError(`platform: ${environment} has only agents: name an environment that installs the platform`);
}

const anyImage = `rossoctl@sha256:${'0'.repeat(64)}`;
