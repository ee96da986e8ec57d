/** The argument `images` of `Platform`: builds and sends the images of the operator and the sidecar, unless both are given. */

import { log, output, type Resource, runtime } from '@pulumi/pulumi';
import { Type } from 'typebox';
import { below, propViolations } from '../constructs/props/refusal.ts';
import { type ImageSettings, ImageSettingsSchema } from '../images/settings.ts';
import { canReadCluster } from '../runtime/cli/node-version.ts';
import { Image } from '../runtime/config/schema/platform.ts';
import { withoutUndefined } from '../runtime/encoding/json.ts';
import { invalid } from './component.ts';
import { isPlain } from './inputs.ts';

/** Either a destination for the images that the update builds, or the two images. */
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

/** The two references without building anything. An image that is still to be built gets a digest of zeros. */
export function plannedImages({ registry, load, operator, sidecar }: ImagesArgs = {}): References {
  const planned = (name: string) =>
    (registry ?? load) === undefined
      ? undefined
      : `${registry?.replace(/\/$/, '') ?? 'localhost'}/${name}@sha256:${'0'.repeat(64)}`;
  return { operator: operator ?? planned('rossoctl'), sidecar: sidecar ?? planned('rossoctl-sidecar') };
}

/**
 * Returns `images` with Outputs for the two references, if they have to be built. Those are unknown while the destination
 * is unknown.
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
  // Programs that build nothing need not load the builder.
  const { publishImages } = await import('../images/publish.ts');
  const built = await publishImages({
    settings,
    platform: true,
    programs: {},
    // Early releases of the SDK do not tell where Pulumi.yaml is.
    projectDir: runtime.getRootDirectory?.() || process.cwd(),
    push: !runtime.isDryRun(),
    report: (line) => void log.info(line, owner, undefined, true),
  });
  return { operator: operator ?? built.operator, sidecar: sidecar ?? built.sidecar };
}
