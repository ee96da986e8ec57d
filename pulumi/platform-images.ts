/**
 * Handles the argument `images` of `Platform`. It builds the operator's and the sidecar's images and pushes or loads
 * them, unless the user gives both references.
 */

import { log, output, type Resource, runtime } from '@pulumi/pulumi';
import { Type } from 'typebox';
import { below, propViolations } from '../constructs/props/refusal.ts';
import { type ImageSettings, ImageSettingsSchema } from '../images/settings.ts';
import { canReadCluster } from '../runtime/cli/node-version.ts';
import { Image } from '../runtime/config/schema/platform.ts';
import { withoutUndefined } from '../runtime/encoding/json.ts';
import { invalid } from './component.ts';
import { isPlain } from './inputs.ts';

/** Either a destination for the images that the update builds, or references to two existing images. */
export interface ImagesArgs extends ImageSettings {
  /**
   * Image of the operator.
   * @default the one that is built
   */
  readonly operator?: string;
  /**
   * Image of all injected containers.
   * @default the one that is built
   */
  readonly sidecar?: string;
}

type References = Readonly<Record<'operator' | 'sidecar', string | undefined>>;

export const ImagesSchema = Type.Object({
  ...ImageSettingsSchema.properties,
  operator: Type.Optional(Image),
  sidecar: Type.Optional(Image),
});

/**
 * Returns both image references without building anything. An image that has yet to be built gets a placeholder digest
 * of zeros.
 */
export function plannedImages({ registry, load, operator, sidecar }: ImagesArgs = {}): References {
  const planned = (name: string) =>
    (registry ?? load) === undefined
      ? undefined
      : `${registry?.replace(/\/$/, '') ?? 'localhost'}/${name}@sha256:${'0'.repeat(64)}`;
  return { operator: operator ?? planned('rossoctl'), sidecar: sidecar ?? planned('rossoctl-sidecar') };
}

/**
 * Starts the build if `images` has a destination, and returns both references as Outputs. Otherwise returns `images`
 * unchanged. The Outputs are unknown as long as the destination is unknown.
 */
export function builtImages(images: unknown, owner: Resource, named: (error: unknown) => unknown): unknown {
  if (images === undefined) return undefined;
  if (isPlain(images) && images['registry'] === undefined && images['load'] === undefined) return images;
  const built = output(images).apply((known) =>
    publish(known as ImagesArgs, owner).catch((error: unknown) => Promise.reject(named(error))),
  );
  return { operator: built.apply(({ operator }) => operator), sidecar: built.apply(({ sidecar }) => sidecar) };
}

async function publish(images: ImagesArgs, owner: Resource): Promise<References> {
  const violations = below('images', propViolations(ImagesSchema, images));
  if (violations.length > 0) throw invalid(violations);
  const { operator, sidecar, ...settings } = withoutUndefined(images);
  const isWanted =
    (settings.registry ?? settings.load) !== undefined && (operator === undefined || sidecar === undefined);
  // A unit test with Pulumi's mocks has no engine, and must not push anything.
  if (!isWanted || runtime.getEngine() === undefined) return plannedImages(images);
  if (!canReadCluster()) {
    const message = `building them needs Node 22.19 or newer, and Pulumi has found ${process.version} first on the PATH`;
    throw invalid([{ path: 'images', message }]);
  }
  // Import the builder here, so that programs that build nothing do not load it.
  const { publishImages } = await import('../images/publish.ts');
  const built = await publishImages({
    settings,
    platform: true,
    programs: {},
    // Older versions of the Pulumi SDK cannot report the folder of Pulumi.yaml.
    projectDir: runtime.getRootDirectory?.() || process.cwd(),
    push: !runtime.isDryRun(),
    report: (line) => void log.info(line, owner, undefined, true),
  });
  return { operator: operator ?? built.operator, sidecar: sidecar ?? built.sidecar };
}
