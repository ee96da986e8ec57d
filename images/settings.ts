/** The settings that say where images go: the section `images` of a stack, and the flags of `rossoctl image`. */

import { Type } from 'typebox';
import { oneOf } from '../runtime/api/schema.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { parseRepository } from './registry/repository-name.ts';

/** The processors that images are built for, as Go and the OCI image format name them. */
export const architectures = ['amd64', 'arm64'] as const;
export type Architecture = (typeof architectures)[number];

/** The local clusters that can take an image without a registry. */
export const localClusters = ['kind', 'k3d', 'minikube'] as const;
export type LocalCluster = (typeof localClusters)[number];

export interface ImageSettings {
  /** Where to push, as a host with an optional path: `registry.example/team`. Set either this or `load`. */
  readonly registry?: string;
  /** Load the images into a local cluster with that tool's own command. Set either this or `registry`. */
  readonly load?: LocalCluster;
  /** With `load`, the name of the cluster (for minikube, of the profile). The default is the tool's own. */
  readonly cluster?: string;
  /** The default is both architectures for a registry, and this machine's for `load`. */
  readonly architectures?: readonly Architecture[];
  /** A registry that holds copies of the base images. The default is the variable `ROSSOCTL_IMAGE_MIRROR`. */
  readonly mirror?: string;
}

const optional = Type.Optional;
const text = (description: string) => optional(Type.String({ minLength: 1, maxLength: 200, description }));

export const ImageSettingsSchema = Type.Object({
  registry: text('Where to push images, as a host with an optional path, for example registry.example/team.'),
  load: optional(oneOf(localClusters, { description: 'Load images into this kind of local cluster instead.' })),
  cluster: text('With `load`, the name of the cluster or of the minikube profile; default: the tool’s own default.'),
  architectures: optional(
    Type.Unsafe<readonly Architecture[]>(
      Type.Array(oneOf(architectures), {
        minItems: 1,
        maxItems: architectures.length,
        description: 'The processors of the nodes; default: both for a registry, and this machine’s for `load`.',
      }),
    ),
  ),
  mirror: text('A registry that holds copies of the base images; default: the variable ROSSOCTL_IMAGE_MIRROR.'),
});

/** Checks the rules that the schema cannot express. The paths are relative to the section `images`. */
export function imageSettingsViolations(settings: ImageSettings): readonly Violation[] {
  const { registry, load, cluster, mirror, architectures: chosen = [] } = settings;
  const tools = localClusters.join(', ');
  const rules: readonly (readonly [path: string, message: string | false | undefined])[] = [
    [
      'registry',
      registry === undefined
        ? load === undefined &&
          `is missing; set it, for example to registry.example/team, or set load to one of ${tools}`
        : prefixProblem(registry),
    ],
    [
      'load',
      load !== undefined && registry !== undefined && 'cannot be set together with registry; remove one of the two',
    ],
    [
      'load',
      load !== undefined && !localClusters.includes(load) && `is ${JSON.stringify(load)}; it must be one of ${tools}`,
    ],
    [
      'cluster',
      cluster !== undefined && load === undefined && 'names the cluster for load, which is not set; remove it',
    ],
    ['mirror', mirror !== undefined && prefixProblem(mirror)],
    ['architectures', settings.architectures && architecturesProblem(chosen, load !== undefined)],
  ];
  return rules.flatMap(([path, message]) => (message ? [{ path, message }] : []));
}

function architecturesProblem(chosen: readonly Architecture[], isLoaded: boolean): string | undefined {
  if (chosen.length === 0 || !chosen.every((each) => architectures.includes(each))) {
    return `is ${JSON.stringify(chosen)}; list amd64, arm64 or both`;
  }
  return isLoaded && new Set(chosen).size > 1 ? 'must name one architecture with load, that of the nodes' : undefined;
}

/** Returns an error message unless `prefix` is a registry host with an optional path. */
export function prefixProblem(prefix: string): string | undefined {
  // Without a host, a name such as "registry" would silently refer to someone else's account on Docker Hub.
  const hasHost = /^(localhost(\/|$)|[^/]*[.:])/.test(prefix);
  if (hasHost && parseRepository(`${prefix}/image`) !== undefined) return undefined;
  return (
    `is ${JSON.stringify(prefix)}; write a host and an optional lower-case path, without https://, a tag or a final ` +
    'slash, for example registry.example/team or docker.io/ACCOUNT'
  );
}
