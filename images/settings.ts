/** The settings that say where images go: the section `images` of a stack, and the flags of `rossoctl image`. */

import { Type } from 'typebox';
import { oneOf } from '../runtime/api/schema.ts';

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
