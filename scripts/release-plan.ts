/**
 * Validates a release's tag and the repository's settings, so that the release workflow stops before it publishes
 * anything.
 */

import { releasePattern } from '../runtime/api/release.ts';

/** The inputs from the release workflow. GitHub passes an unset variable as an empty string. */
export interface ReleaseSettings {
  readonly tag: string;
  /** The repository variable `NPM_PACKAGE`. */
  readonly npmPackage: string;
  /** The repository variable `IMAGE_REGISTRY`. */
  readonly imageRegistry: string;
  /** Whether the secrets `REGISTRY_USERNAME` and `REGISTRY_PASSWORD` are both set. */
  readonly hasRegistryLogin: boolean;
}

/** The version in each file that states it, by the file's name. */
export type Versions = Readonly<Record<string, string>>;

const where = 'under Settings > Secrets and variables > Actions';
const packagePattern = /^(@[a-z0-9][\w.-]*\/)?[a-z0-9][a-z0-9._-]*$/;
/** A host with a dot or a port, and a path of any length. */
const registryPattern = /^[a-z0-9-]+((\.[a-z0-9-]+)+(:\d+)?|:\d+)(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/;

/** Returns all problems at once, so that one attempt shows everything that must be fixed. */
export function releaseProblems(settings: ReleaseSettings, versions: Versions): readonly string[] {
  return [
    ...tagProblems(settings.tag, versions),
    ...variableProblems(
      'NPM_PACKAGE',
      settings.npmPackage,
      packagePattern,
      'a package name that you own, such as @team/rossoctl',
    ),
    ...registryProblems(settings),
  ];
}

function tagProblems(tag: string, versions: Versions): readonly string[] {
  const version = tag.slice(1);
  // The version becomes an image's tag, which cannot hold the plus sign of build metadata.
  if (!tag.startsWith('v') || !releasePattern.test(version) || version.includes('+'))
    return [
      `The tag ${JSON.stringify(tag)} is not of the form v1.2.3 or v1.2.3-rc.1. Delete it, and tag the commit again.`,
    ];
  return Object.entries(versions)
    .filter(([, stated]) => stated !== version)
    .map(
      ([file, stated]) => `The tag is ${tag}, but ${file} says ${stated}. Commit the new version, and tag that commit.`,
    );
}

function variableProblems(name: string, value: string, pattern: RegExp, wanted: string): readonly string[] {
  if (pattern.test(value)) return [];
  const state = value === '' ? 'is not set' : `is ${JSON.stringify(value)}, which is not valid`;
  return [`The repository variable ${name} ${state}. Set it ${where} to ${wanted}.`];
}

function registryProblems({ imageRegistry, hasRegistryLogin }: ReleaseSettings): readonly string[] {
  const wanted = 'a registry and a path in lower case, such as ghcr.io/team';
  const invalid = variableProblems('IMAGE_REGISTRY', imageRegistry, registryPattern, wanted);
  // The workflow's own token is good for GitHub's registry only.
  if (invalid.length > 0 || hasRegistryLogin || imageRegistry.startsWith('ghcr.io/')) return invalid;
  return [`${imageRegistry} needs a login. Set the secrets REGISTRY_USERNAME and REGISTRY_PASSWORD ${where}.`];
}
