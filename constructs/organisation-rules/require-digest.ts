/**
 * The `RequireDigest` mixin, which requires every image to be pinned by digest so that the cluster runs exactly the
 * reviewed image.
 */

import { ApiObject } from 'cdk8s';
import type { IConstruct } from 'constructs';
import { configMaps } from '../../runtime/api/names.ts';
import { isProblem, parseConfig } from '../../runtime/config/parse-layer.ts';
import { compiledDefaults } from '../../runtime/config/schema/platform.ts';
import { AgentPlatform } from '../agent-platform.ts';
import { containersOf, type PlainObject, type PodAt, podsOf, recordOf, textOf, valuesAt } from '../pods-in-object.ts';
import { OrganisationRule } from './organisation-rule.ts';

const { name: configName, key: configKey } = configMaps.platform;
const byDigest = /@sha256:[0-9a-f]{64}$/;

/**
 * Fails synthesis on any image without `@sha256:<64 hex digits>`. It checks all containers and image volumes in pods
 * and pod templates, the operator, and the injected sidecars. Set the sidecar images in `config.images` of the
 * AgentPlatform: the built-in defaults are tags and are rejected too.
 *
 * It cannot check pods that another controller builds from the fields of a custom resource.
 */
export class RequireDigest extends OrganisationRule {
  protected violations(construct: IConstruct): readonly string[] {
    if (construct instanceof AgentPlatform) return defaultViolations(construct);
    if (!ApiObject.isApiObject(construct)) return [];
    const { kind, name } = construct;
    const object = construct.toJson() as PlainObject;
    const images = [...podsOf(object).flatMap(imagesOf), ...configured(object)];
    return images.filter(isUnpinned).map(({ where, image }) => `${kind} ${name}, ${where}: ${sentence(image)}`);
  }
}

interface ImageAt {
  readonly where: string;
  readonly image: string | undefined;
}

const isUnpinned = ({ image }: ImageAt) => image === undefined || !byDigest.test(image);

function sentence(image: string | undefined): string {
  if (image === undefined) return 'no image is given: write REGISTRY/NAME@sha256:<64 hex digits>';
  const [, name = image] = /^(.*?)(?::[^/:@]*)?(?:@.*)?$/.exec(image) ?? [];
  return `image ${JSON.stringify(image)} is not pinned by digest: write ${name}@sha256:<64 hex digits>`;
}

function imagesOf(pod: PodAt): readonly ImageAt[] {
  const mounted = valuesAt({ path: pod.path, value: pod.spec }, 'volumes.*.image');
  return [
    ...containersOf(pod).map(({ path, value }) => ({
      where: `container ${textOf(recordOf(value)['name']) ?? '?'} (${path})`,
      image: textOf(recordOf(value)['image']),
    })),
    ...mounted.map(({ path, value }) => ({ where: path, image: textOf(recordOf(value)['reference']) })),
  ];
}

/** The images in the platform's ConfigMap, even if another construct created it. */
function configured(object: PlainObject): readonly ImageAt[] {
  const images: PlainObject = configuredImages(object) ?? {};
  return imageSettings
    .map((setting) => ({ where: `${configKey}, images.${setting}`, image: textOf(images[setting]) }))
    .filter(({ image }) => image !== undefined);
}

const { pullPolicy: _, pullSecrets: __, ...defaultImages } = compiledDefaults.images;
const imageSettings = Object.keys(defaultImages) as readonly (keyof typeof defaultImages)[];

/** Undefined unless the object is the platform's ConfigMap. Invalid configuration is reported elsewhere. */
function configuredImages({ kind, metadata, data }: PlainObject): PlainObject | undefined {
  if (kind !== 'ConfigMap' || recordOf(metadata)['name'] !== configName) return undefined;
  const parsed = parseConfig(textOf(recordOf(data)[configKey]) ?? '', { layer: 'platform', where: configName });
  return isProblem(parsed) ? {} : { ...parsed.values.images };
}

/** Reports the sidecar images that are left at their built-in defaults. */
function defaultViolations({ node, namespace }: AgentPlatform): readonly string[] {
  const set = node.root.node
    .findAll()
    .filter((each) => ApiObject.isApiObject(each))
    .filter(({ metadata }) => metadata.namespace === namespace)
    .flatMap((each) => Object.keys(configuredImages(each.toJson() as PlainObject) ?? {}));
  return imageSettings
    .filter((setting) => !set.includes(setting))
    .map((setting) => {
      const image = defaultImages[setting];
      return `config.images.${setting} is not set, and the built-in ${sentence(image)} in config.images.${setting}`;
    });
}
