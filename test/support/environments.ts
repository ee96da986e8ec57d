/**
 * Loads and caches each environment's settings, app and manifests for tests. It supplies the image that `production`
 * requires.
 */

import { buildApp } from '../../stacks/app.ts';
import { environments, readPlatformFacts, readSettings } from '../../stacks/environments.ts';
import { manifestsOf } from '../../stacks/tree.ts';

/** An image that every environment accepts. */
export const pinned = `example.test/rossoctl@sha256:${'a'.repeat(64)}`;

function cached<T>(make: (environment: string) => T): (environment: string) => T {
  const made: Record<string, T> = {};
  return (environment) => (made[environment] ??= make(environment));
}

export const settingsFor = cached((name) => readSettings(name, name === 'production' ? { image: pinned } : {}));

/** The app of an environment, checked against its platform. Tests share it and must not change it. */
export const appOf = cached((name) => buildApp(settingsFor(name), readPlatformFacts(settingsFor(name))));

export const manifestsFor = cached((name) => manifestsOf(appOf(name)));

/** Environments that install a platform. */
export function platformEnvironments(): readonly string[] {
  return environments().filter((environment) => 'platform' in settingsFor(environment));
}
