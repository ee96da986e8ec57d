/**
 * Assembles images in the local cache. For each architecture, an image has one layer from each of its base images, one
 * layer with its own files, and one with its SBOM.
 */

import { type BaseName, bases, officialName } from './bases/official.ts';
import { type Part, parts } from './bases/parts.ts';
import { BaseSource, type PullOptions } from './bases/pull.ts';
import { plainLayer } from './format/layer.ts';
import {
  type Annotations,
  configDocument,
  type Descriptor,
  type Digest,
  indexDocument,
  type Manifest,
  manifestDocument,
  mediaTypes,
} from './format/oci.ts';
import type { Lock } from './lock-file.ts';
import { basesOf, builderRevision, type PlannedImage } from './plan.ts';
import { sbomDocument, sbomPath } from './sbom.ts';
import type { Architecture } from './settings.ts';
import type { Layer } from './store.ts';

/** An image for one architecture. All of its blobs are in the cache. */
export interface BuiltManifest extends Manifest {
  readonly descriptor: Descriptor;
}

export interface BuiltImage {
  readonly index: Descriptor;
  readonly manifests: readonly BuiltManifest[];
}

type BaseLayer = Layer & Omit<Part, 'entries'>;

export class Builder {
  readonly #options: PullOptions;
  readonly #digests: Record<string, Digest>;
  readonly #sources: Partial<Record<BaseName, BaseSource>> = {};

  /** `locked` has the base digests from the lock file. Any other base is resolved by its tag. */
  constructor(locked: Lock['bases'], options: PullOptions) {
    this.#digests = { ...locked };
    this.#options = options;
  }

  /** The digests of the image's bases, by their official names. */
  async baseDigests(image: PlannedImage): Promise<Lock['bases']> {
    const digests: Record<string, Digest> = {};
    for (const base of basesOf(image)) digests[officialName(bases[base])] = await this.#digestOf(base);
    return digests;
  }

  async build(image: PlannedImage, architectures: readonly Architecture[]): Promise<BuiltImage> {
    const { store } = this.#options;
    const from = await this.baseDigests(image);
    const builtFrom = Object.entries(from).map(([name, digest]) => `${name}@${digest}`);
    const labels = {
      ...image.contents.config.Labels,
      'io.rossoctl.built-from': builtFrom.join(' '),
      'io.rossoctl.sbom': `/${sbomPath}`,
    };
    const own = await store.layer(image.layer);
    // Wait for all builds and then check them in order. That way none keeps running after a failure, and the reported
    // error does not depend on timing.
    const started = architectures.map((architecture) => this.#manifest(image, architecture, own, labels));
    await Promise.allSettled(started);
    const manifests: BuiltManifest[] = [];
    for (const manifest of started) manifests.push(await manifest);
    const index = indexDocument({ manifests: manifests.map(({ descriptor }) => descriptor) }, labels);
    return { index: store.put(mediaTypes.index, index), manifests };
  }

  async #manifest(
    image: PlannedImage,
    architecture: Architecture,
    own: Layer,
    labels: Annotations,
  ): Promise<BuiltManifest> {
    const { store } = this.#options;
    const { name, version, moreBases, components, config } = image.contents;
    const node = await this.#baseLayer('node', architecture);
    const below = [node];
    for (const base of moreBases) below.push(await this.#baseLayer(base, architecture, node));
    const subject = { name, version, bases: await this.baseDigests(image) };
    const sbom = sbomDocument(subject, [...below.flatMap((layer) => layer.components), ...components]);
    const layers = [...below, own, await store.layer(plainLayer([{ path: sbomPath, content: sbom }]))];
    const diffIds = layers.map(({ diffId }) => diffId);
    const manifest = {
      config: store.put(mediaTypes.config, configDocument(architecture, { ...config, Labels: labels }, diffIds)),
      layers: layers.map(({ blob }) => blob),
    };
    const descriptor = store.put(mediaTypes.manifest, manifestDocument(manifest, labels));
    return { ...manifest, descriptor: { ...descriptor, platform: { architecture, os: 'linux' } } };
  }

  async #baseLayer(base: BaseName, architecture: Architecture, node?: BaseLayer): Promise<BaseLayer> {
    const { store, report } = this.#options;
    const digest = await this.#digestOf(base);
    const take = async (): Promise<BaseLayer> => {
      const { entries, ...facts } = parts[base](await this.#sourceOf(base).pull(digest, architecture), node?.provided);
      report(`Making the ${base} layer for ${architecture}; later builds take it from the cache`);
      return { ...(await store.layer(plainLayer(entries))), ...facts };
    };
    return store.memoize([builderRevision, officialName(bases[base]), digest, architecture, node?.diffId], take);
  }

  async #digestOf(base: BaseName): Promise<Digest> {
    return (this.#digests[officialName(bases[base])] ??= await this.#sourceOf(base).resolve());
  }

  #sourceOf(base: BaseName): BaseSource {
    return (this.#sources[base] ??= new BaseSource(bases[base], this.#options));
  }
}
