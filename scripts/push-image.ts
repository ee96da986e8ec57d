/** Sends an image archive to a registry, for `npm run image -- --push`. */

import { readArchive } from '../images/format/archive.ts';
import { compress } from '../images/format/compress.ts';
import { type Descriptor, descriptorOf, digestOf, manifestDocument, mediaTypes } from '../images/format/oci.ts';
import { ImageError } from '../images/image-error.ts';
import { Repository } from '../images/registry/repository.ts';
import { parseRepository, type RepositoryName } from '../images/registry/repository-name.ts';

const report = (line: string): void => void process.stderr.write(`${line}\n`);

/** Throws unless the registry can be reached and would take the image. */
export function checkPush(image: string): Promise<void> {
  return new Repository(parseImageName(image), 'push', report).checkPush();
}

/** Uploads what the registry does not have yet. Returns the image by its digest: `registry.example/weather@sha256:…`. */
export async function pushImage(archive: string, image: string): Promise<string> {
  const place = parseImageName(image);
  const repository = new Repository(place, 'push', report);
  const upload = async (mediaType: string, content: Uint8Array): Promise<Descriptor> => {
    const descriptor = descriptorOf(mediaType, content);
    await repository.putBlob(descriptor, () => content);
    return descriptor;
  };
  const archived = readArchive(archive);
  const config = await upload(mediaTypes.config, archived.config);
  const layers: Descriptor[] = [];
  for (const layer of archived.layers) {
    if (layer.length > 2 ** 24)
      report(`Compressing and uploading a layer of ${Math.round(layer.length / 2 ** 20)} MiB`);
    layers.push(await upload(mediaTypes.layer, await compress([layer])));
  }
  const manifest = manifestDocument({ config, layers });
  await repository.putManifest(place.tag, mediaTypes.manifest, manifest);
  return `${image.slice(0, -place.tag.length - 1)}@${digestOf(manifest)}`;
}

/** Parses `registry.example:5000/team/weather:1`. The default registry is Docker Hub, as in container engines. */
export function parseImageName(image: string): RepositoryName & { readonly tag: string } {
  const [, repository = '', tag = ''] = /^(.+):(\w[\w.-]{0,127})$/.exec(image) ?? [];
  const place = parseRepository(repository);
  if (place === undefined || place.host === 'lab.local') {
    throw new ImageError(
      `--tag ${image} names no registry: write REGISTRY/NAME:TAG, such as registry.example/rossoctl:0.1.0`,
    );
  }
  return { ...place, tag };
}
