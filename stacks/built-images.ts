/**
 * Works out which images an environment needs to build. It then replaces the settings `images` and `build` with the
 * references of the built images.
 */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { configWithSidecar } from '../constructs/platform/images.ts';
import { takeWarnings } from '../constructs/warnings.ts';
import type { ImageSettings, PublishedImages, WantedImages } from '../images/publish.ts';
import { agentsLayerOf } from './agents-layer.ts';
import { buildApp } from './app.ts';
import type { PlatformFacts } from './platform-facts.ts';
import type { Project } from './project.ts';
import { refusedAgents, type Settings } from './settings.ts';
import { workloadsIn } from './settings-rules.ts';
import type { AgentsSettings, PlatformSettings } from './settings-schema.ts';
import { objectsOf } from './tree.ts';

export interface Builder {
  /** The platform that the agents run on, if it is in another stack. */
  readonly platform: PlatformFacts | undefined;
  /** Called only if the environment builds something. */
  readonly project: () => Project;
  readonly build: (wanted: WantedImages) => Promise<PublishedImages>;
}

/**
 * Returns the settings with a reference for every image. The whole app is validated before `build` is called, so that
 * nothing is pushed for invalid settings. Settings without `images` are returned unchanged.
 */
export async function withBuiltImages(settings: Settings, { platform, project, build }: Builder): Promise<Settings> {
  const destination = destinationOf(settings);
  const built = builtWorkloads(settings);
  const isPlatformBuilt = 'platform' in settings && buildsPlatform(settings.platform);
  if (destination === undefined) return settings;
  if (!isPlatformBuilt && built.length === 0) return withReferences(settings, { programs: {} });
  const { dir } = project();
  const missing = built
    .filter(({ source }) => !existsSync(path.resolve(dir, source)))
    .map(({ at, source }) => ({ path: at, message: `there is no file or folder ${source} in ${dir}` }));
  if (missing.length > 0) throw refusedAgents(settings.where ?? `environment ${settings.environment}`, missing);
  const programs = Object.fromEntries(built.map(({ name, source }) => [name, path.resolve(dir, source)]));
  const wanted = { settings: destination, platform: isPlatformBuilt, programs, projectDir: dir };
  checkApp(withReferences(settings, placeholders(wanted)), platform);
  return withReferences(settings, await build(wanted));
}

/**
 * The platform's images are built if the settings have a destination and lack the reference of at least one of them.
 */
function buildsPlatform({ images, image, config }: PlatformSettings): boolean {
  const { envoyProxy, proxyInit, sidecar } = config?.images ?? {};
  return images !== undefined && [image, envoyProxy, proxyInit, sidecar].includes(undefined);
}

function destinationOf(settings: Settings): ImageSettings | undefined {
  return 'platform' in settings ? settings.platform.images : settings.agents.images;
}

function builtWorkloads(settings: Settings) {
  return workloadsIn(agentsLayerOf(settings)?.agents ?? {}).flatMap(({ path: at, name, props: { build } }) =>
    build === undefined ? [] : [{ at: `${at}.build`, name, source: build }],
  );
}

/** Throws what synthesis would throw. The warnings are dropped, because the real app has them too. */
function checkApp(settings: Settings, platform: PlatformFacts | undefined): void {
  const app = buildApp(settings, platform);
  takeWarnings(app);
  objectsOf(app);
}

/** Returns placeholder references, so that the app can be validated before the build. They are never deployed. */
function placeholders({ platform, programs }: WantedImages): PublishedImages {
  const image = `not-built-yet@sha256:${'0'.repeat(64)}`;
  return {
    ...(platform ? { operator: image, sidecar: image } : {}),
    programs: Object.fromEntries(Object.keys(programs).map((name) => [name, image])),
  };
}

/** Fills in the references of the built images. An image that is set explicitly takes precedence. */
function withReferences(settings: Settings, references: PublishedImages): Settings {
  if (!('platform' in settings)) return { ...settings, agents: agentsWith(settings.agents, references) };
  const { operator, sidecar } = references;
  const { images: _, ...platform } = settings.platform;
  const config = sidecar === undefined ? {} : { config: configWithSidecar(platform.config ?? {}, sidecar) };
  return {
    ...settings,
    platform: { ...(operator === undefined ? {} : { image: operator }), ...platform, ...config },
    ...(settings.team === undefined ? {} : { team: agentsWith(settings.team, references) }),
  };
}

function agentsWith(settings: AgentsSettings, { programs }: PublishedImages): AgentsSettings {
  const { images: _, ...section } = settings;
  const resolved = (members: AgentsSettings['agents'] = {}) =>
    Object.fromEntries(
      Object.entries(members).map(([name, { build, ...props }]) => {
        const image = build === undefined ? undefined : programs[name];
        return [name, image === undefined ? props : { ...props, image }];
      }),
    );
  return { ...section, agents: resolved(section.agents), tools: resolved(section.tools) };
}
