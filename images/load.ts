/** Delivers images to kind, k3d or minikube as archives, with that tool's own command. */

import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { errorCode, sentenceOf } from '../runtime/process/errors.ts';
import type { BuiltImage } from './builder.ts';
import { type Destination, referenceOf } from './destination.ts';
import { writeArchive } from './format/archive.ts';
import { ImageError } from './image-error.ts';
import type { PlannedImage } from './plan.ts';
import type { Delivery } from './push.ts';
import type { LocalCluster } from './settings.ts';
import type { Store } from './store.ts';

interface Tool {
  readonly load: readonly string[];
  readonly clusterFlag: string;
  /** The command that lists the tool's clusters, for error messages. */
  readonly list: string;
}

const tools: Readonly<Record<LocalCluster, Tool>> = {
  kind: { load: ['load', 'image-archive'], clusterFlag: '--name', list: 'kind get clusters' },
  k3d: { load: ['image', 'import'], clusterFlag: '--cluster', list: 'k3d cluster list' },
  minikube: { load: ['image', 'load'], clusterFlag: '--profile', list: 'minikube profile list' },
};

type Local = NonNullable<Destination['local']>;

export class LocalDelivery implements Delivery {
  readonly #destination: Destination;
  readonly #local: Local;
  readonly #store: Store;
  #checked: Promise<void> | undefined;

  constructor(destination: Destination, local: Local, store: Store) {
    this.#destination = destination;
    this.#local = local;
    this.#store = store;
  }

  /**
   * Always false, so images are loaded every time. The cluster may have been recreated, and the tools have no common
   * way to list its images.
   */
  has(): Promise<boolean> {
    return Promise.resolve(false);
  }

  check(): Promise<void> {
    return (this.#checked ??= this.#run(['version']));
  }

  async deliver({ contents }: PlannedImage, { index, manifests }: BuiltImage): Promise<void> {
    const { tool, cluster } = this.#local;
    const { load, clusterFlag } = tools[tool];
    const tag = referenceOf(this.#destination, contents.name, index.digest);
    const folder = mkdtempSync(path.join(this.#store.folder, 'load-'));
    try {
      // minikube keeps the file under its name on the node, so different images get different names.
      const file = path.join(folder, `${path.posix.basename(tag).replace(':', '-')}.tar`);
      for (const { config, layers } of manifests) {
        const archived = layers.map((layer) => ({ digest: layer.digest, chunks: [this.#store.get(layer)] }));
        writeArchive(file, { tag, config: this.#store.get(config), layers: archived });
        await this.#run([...load, file, ...(cluster === undefined ? [] : [`${clusterFlag}=${cluster}`])]);
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  async #run(parameters: readonly string[]): Promise<void> {
    const { tool } = this.#local;
    try {
      await promisify(execFile)(tool, parameters, { maxBuffer: 2 ** 26 });
    } catch (cause) {
      if (errorCode(cause) === 'ENOENT') {
        throw new ImageError(
          `images.load is ${tool}, but ${tool} is not on the PATH. Install it, or set images.registry instead.`,
        );
      }
      const { stdout = '', stderr = '' } = cause as { readonly stdout?: string; readonly stderr?: string };
      const output = `${stdout}\n${stderr}`.trim().split('\n').slice(-8).join('\n') || sentenceOf(cause);
      const advice = `Check with "${tools[tool].list}" that the cluster is running, and set images.cluster if it does not have the default name.`;
      throw new ImageError(`${tool} ${parameters.join(' ')} failed:\n${output}\n${advice}`, { cause });
    }
  }
}
