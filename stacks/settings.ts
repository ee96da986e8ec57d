/** Parses a stack's configuration into settings, and rejects unknown, secret or invalid values with their path. */

import { type TSchema, Type } from 'typebox';
import { keycloakOf } from '../constructs/keycloak/settings.ts';
import { recordAt } from '../constructs/pods-in-object.ts';
import { below } from '../constructs/props/refusal.ts';
import { violationsOf } from '../runtime/config/check.ts';
import { problemOf } from '../runtime/config/problem.ts';
import { suggestion } from '../runtime/config/suggest.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { readYaml } from '../runtime/config/yaml-tree.ts';
import { isObject, type JsonRecord } from '../runtime/encoding/json.ts';
import { injectedImageViolations, pinningProblem } from './image-pinning.ts';
import { withOctalModes } from './octal-modes.ts';
import { providerKeyViolations } from './provider-keys.ts';
import { settingsViolations, teamViolations } from './settings-rules.ts';
import { AgentsSettings, ClusterSettings, PlatformSettings } from './settings-schema.ts';

interface Environment {
  readonly environment: string;
  /** The source of the settings, for messages. Absent if a program built them. */
  readonly where?: string;
  /** Used only by Pulumi. No manifest depends on it. */
  readonly cluster?: ClusterSettings;
}

/** The settings of an environment that installs the platform. */
export interface PlatformLayer extends Environment {
  /** The validated settings with overrides applied. */
  readonly platform: PlatformSettings;
  /** Agents that are deployed together with the platform. Their `platform` is this environment. */
  readonly team?: AgentsSettings;
}

/** The settings of an environment in which one team runs agents on an existing platform. */
export interface AgentsLayer extends Environment {
  readonly agents: AgentsSettings;
}

/** Settings of one environment: a platform, which may bring agents of its own, or a team's agents alone. */
export type Settings = PlatformLayer | AgentsLayer;

/** Overrides of the file's settings. */
export interface Overrides {
  readonly image?: string | undefined;
}

/** The settings are invalid. The message has the file, the line, the path and the remedy. */
export class SettingsError extends Error {
  readonly code = 'Settings';
}

const platformKey = 'rossoctl:platform';
const platformPath = `config.${platformKey}`;
const agentsKey = 'rossoctl:agents';
const agentsPath = `config.${agentsKey}`;
const clusterKey = 'rossoctl:cluster';
/** The schema of each of our keys in a stack's configuration. */
const sections = {
  [platformKey]: PlatformSettings,
  [agentsKey]: AgentsSettings,
  [clusterKey]: ClusterSettings,
} as const;
/** Our keys in a stack's configuration. */
export const settingsKeys = Object.keys(sections);

/** Pulumi's own top-level keys, and `config`. */
const topLevelKeys = ['config', 'secretsprovider', 'encryptionsalt', 'encryptedkey', 'environment'];

/** Parses one environment's file, which messages call `where`. Throws like `settingsOf`, with line numbers. */
export function parseSettings(text: string, where: string, overrides: ParseOptions): Settings {
  const tree = readYaml(withOctalModes(text));
  if (!('lineOf' in tree)) throw refused(where, tree);
  return settingsOf(tree.value ?? {}, where, overrides, (path) => tree.lineOf(path));
}

type ParseOptions = Overrides & { readonly environment: string };

/**
 * Reads `rossoctl:platform`, `rossoctl:agents` and `rossoctl:cluster` from `root.config`. Throws `SettingsError` for an
 * unknown key, an invalid value or a missing operator image. It also rejects a `secure:` value, which would end up in a
 * manifest as plain text, and an unpinned image if `requireImageDigest` is set.
 */
export function settingsOf(
  root: unknown,
  where: string,
  overrides: ParseOptions,
  lineOf: (path: string) => number | undefined = () => undefined,
): Settings {
  const refuseAny = (found: readonly Violation[]) => {
    const violations = found.map((violation) => ({ ...violation, line: lineOf(violation.path) }));
    if (violations.length > 0) throw refused(where, violations);
  };
  const secrets = secretViolations(root, '');
  refuseAny([
    ...secrets,
    ...shapeViolations(root).filter(({ path }) => !secrets.some((each) => isAtOrBelow(path, each))),
  ]);
  const config = recordAt(root, ['config']);
  const { environment } = overrides;
  const always = { environment, where, cluster: recordAt(config, [clusterKey]) as ClusterSettings };
  const agents = recordAt(config, [agentsKey]) as AgentsSettings;
  if (agentsKey in config && !(platformKey in config)) {
    refuseAny(below(agentsPath, [...missingIn(agents), ...teamViolations(agents, agents.images, 'images')]));
    return { ...always, agents };
  }
  const written = recordAt(config, [platformKey]) as PlatformSettings;
  const team = { ...agents, platform: environment };
  if (agentsKey in config) {
    const found = teamViolations(team, written.images, `images of ${platformKey}`);
    refuseAny(below(agentsPath, [...besidePlatformViolations(agents), ...missingIn(team), ...found]));
  }
  refuseAny(below(platformPath, settingsViolations(written)));
  const platform = overrides.image === undefined ? written : { ...written, image: overrides.image };
  if (platform.requireImageDigest === true) refuseAny(below(platformPath, unpinnedViolations(platform)));
  const problem = imageProblem(platform);
  if (problem !== undefined) throw refused(where, [{ path: `${platformPath}.image`, message: problem }]);
  return { ...always, platform, ...(agentsKey in config ? { team } : {}) };
}

/** Builds the error for violations whose paths are relative to the agents section. */
export function refusedAgents(where: string, violations: readonly Violation[]): SettingsError {
  return refused(where, below(agentsPath, violations));
}

/** Agents in the platform's own stack run on that platform, and their images go where its images go. */
function besidePlatformViolations(agents: Partial<AgentsSettings>): readonly Violation[] {
  const remedies = {
    platform: 'leave it out, or give the agents a stack of their own',
    images: `set it under ${platformKey} alone`,
  };
  return Object.entries(remedies)
    .filter(([key]) => key in agents)
    .map(([key, remedy]) => ({ path: key, message: `is set, but this stack has ${platformKey} too: ${remedy}` }));
}

const requiredOfAgents = {
  platform: 'name the environment of the platform, for example dev',
  namespace: 'name the namespace of the agents, for example team1',
} as const;

function missingIn(agents: Partial<AgentsSettings>): readonly Violation[] {
  return Object.entries(requiredOfAgents)
    .filter(([key]) => !(key in agents))
    .map(([key, remedy]) => ({ path: key, message: `is not set: ${remedy}` }));
}

function refused(where: string, violations: readonly Violation[]): SettingsError {
  return new SettingsError(problemOf({ layer: 'file', where }, violations).message);
}

function shapeViolations(root: unknown): readonly Violation[] {
  if (!isObject(root)) return [{ path: '', message: `must be a section with config: ${platformKey}: …` }];
  const config = root['config'] ?? {};
  if (!isObject(config)) return [{ path: 'config', message: `must be a section with ${platformKey}: …` }];
  const ours = Object.keys(config).filter((key) => !key.includes(':') || key.startsWith('rossoctl:'));
  return [
    ...unknownKeys(Object.keys(root), topLevelKeys, ''),
    ...unknownKeys(ours, settingsKeys, 'config.'),
    ...below('config', providerKeyViolations(Object.keys(config))),
    ...Object.entries(sections).flatMap(([key, schema]) =>
      below('config', sectionViolations(key, schema, config[key] ?? {})),
    ),
  ];
}

/** Paths are relative to `config`. A value that is not an object is reported under its key. */
function sectionViolations(key: string, schema: TSchema, value: unknown): readonly Violation[] {
  if (!isObject(value)) return violationsOf(Type.Object({ [key]: schema }), { [key]: value });
  return below(key, violationsOf(schema, value));
}

function unknownKeys(keys: readonly string[], known: readonly string[], prefix: string): readonly Violation[] {
  return keys
    .filter((key) => !known.includes(key))
    .map((key) => {
      const close = suggestion(key, known);
      const hint = close === undefined ? `allowed are ${known.join(', ')}` : `did you mean ${close}?`;
      return { path: `${prefix}${key}`, message: `unknown key; ${hint}` };
    });
}

/** Used to suppress shape errors in an encrypted value, which has to be removed anyway. */
function isAtOrBelow(path: string, { path: above }: Violation): boolean {
  return path === above || path.startsWith(`${above}.`);
}

/** Pulumi writes an encrypted value as `{ secure: <string> }`. An agent named `secure` must not match. */
function isEncrypted(value: JsonRecord): boolean {
  return Object.keys(value).length === 1 && typeof value['secure'] === 'string';
}

function secretViolations(value: unknown, path: string): readonly Violation[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => secretViolations(item, `${path}[${index}]`));
  if (!isObject(value)) return [];
  if (path.startsWith('config.rossoctl:') && isEncrypted(value)) {
    return [
      {
        path,
        message:
          'is a secret, which would be written into a manifest as plain text: create a Kubernetes Secret and write its name here',
      },
    ];
  }
  return Object.entries(value).flatMap(([key, below]) => secretViolations(below, path === '' ? key : `${path}.${key}`));
}

/** Images that are pushed are deployed by digest. A loaded image can only be named by a tag. */
function unpinnedViolations(platform: PlatformSettings): readonly Violation[] {
  const { images, config = {} } = platform;
  if (images?.load !== undefined) {
    const message = 'names images by tag, and this environment requires digests; use images.registry';
    return [{ path: 'images.load', message }];
  }
  const found = injectedImageViolations(config, 'this environment');
  const named = Object.keys(config.images ?? {}).map((key) => `config.images.${key}`);
  const keycloak = pinningProblem(keycloakOf(platform)?.image, 'this environment');
  return [
    ...(images === undefined ? found : found.filter(({ path }) => named.includes(path))),
    ...(keycloak === undefined ? [] : [{ path: 'keycloak.image', message: keycloak }]),
  ];
}

function imageProblem({ image, images, requireImageDigest = false }: PlatformSettings): string | undefined {
  if (image === undefined) {
    const form = requireImageDigest ? 'registry/rossoctl@sha256:<64 hex digits>' : 'registry/rossoctl:VERSION';
    const remedy = `write it here or give --image ${form}, or set images.registry to have it built`;
    return images === undefined ? `is not set; ${remedy}` : undefined;
  }
  const [malformed] = violationsOf(PlatformSettings, { image });
  if (malformed !== undefined) return malformed.message;
  return requireImageDigest ? pinningProblem(image, 'this environment') : undefined;
}
