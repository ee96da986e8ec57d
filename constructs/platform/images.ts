/**
 * The prop `images` of `AgentPlatform`, which sets the operator's image and the image of the injected containers
 * together.
 */

import { Type } from 'typebox';
import { release } from '../../runtime/api/release.ts';
import type { FeatureGates } from '../../runtime/config/schema/feature-gates.ts';
import { compiledDefaults, Image, type PartialConfig } from '../../runtime/config/schema/platform.ts';

/** Where the platform's two images are. `image` and `config.images` take precedence. */
export interface PlatformImages {
  /**
   * The registry and path to which `rossoctl image --push` has pushed both images, for example `registry.example/team`.
   * @default none
   */
  readonly registry?: string;
  /**
   * Image of the operator.
   * @default 'REGISTRY/rossoctl:VERSION', with the version of this package
   */
  readonly operator?: string;
  /**
   * Image of all injected containers.
   * @default 'REGISTRY/rossoctl-sidecar:VERSION'
   */
  readonly sidecar?: string;
}

const pathPart = '[a-z0-9]+((\\.|_{1,2}|-+)[a-z0-9]+)*';

export const PlatformImagesSchema = Type.Object({
  registry: Type.Optional(
    Type.String({
      maxLength: 400,
      pattern: `^([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:]+\\])(:[0-9]{1,5})?(/${pathPart})*/?$`,
      description:
        'A registry’s host with an optional port and a path in lower case, without https:// or a tag, for example registry.example/team.',
    }),
  ),
  operator: Type.Optional(Image),
  sidecar: Type.Optional(Image),
});

/** Returns both image references. A reference is undefined if neither it nor `registry` is set. */
export function imagesOf({ registry, operator, sidecar }: PlatformImages = {}): {
  readonly operator: string | undefined;
  readonly sidecar: string | undefined;
} {
  const inRegistry = (name: string): string | undefined =>
    registry === undefined ? undefined : `${registry.replace(/\/$/, '')}/${name}:${release}`;
  return { operator: operator ?? inRegistry('rossoctl'), sidecar: sidecar ?? inRegistry('rossoctl-sidecar') };
}

/** Sets `image` for each injected container that has no image in `config`. */
export function configWithSidecar(config: PartialConfig, image: string): PartialConfig {
  const { envoyProxy = image, proxyInit = image, sidecar = image } = config.images ?? {};
  return { ...config, images: { ...config.images, envoyProxy, proxyInit, sidecar } };
}

/**
 * Warns if injected pods would pull the default image, which is not published. `config` must already include the images
 * from the prop `images`.
 */
export function unpublishedImageWarnings(config: PartialConfig, gates: Partial<FeatureGates>): readonly string[] {
  if (gates.globalEnabled === false || gates.envoyProxy === false) return [];
  const used =
    config.authBridge?.mode === 'proxy-sidecar' ? (['envoyProxy'] as const) : (['envoyProxy', 'proxyInit'] as const);
  const unset = used.filter((key) => config.images?.[key] === undefined).map((key) => `config.images.${key}`);
  if (unset.length === 0) return [];
  return [
    `no image is set for ${unset.join(' and ')}, so agents would pull ${compiledDefaults.images.sidecar}, which is not published; push the images with rossoctl image --push, and set images.registry or images.sidecar`,
  ];
}
