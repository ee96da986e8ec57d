/** Builds the images of a project, and pushes them to its registry or loads them into its local cluster. */

import { ImageError } from './image-error.ts';
import type { ImageSettings } from './settings.ts';

export { ImageError } from './image-error.ts';
export type { ImageSettings } from './settings.ts';

export interface WantedImages {
  readonly settings: ImageSettings;
  /** Whether the operator and the sidecar are wanted. */
  readonly platform: boolean;
  /** Node programs by the name of their image, each as the absolute path of a file or a folder. */
  readonly programs: Readonly<Record<string, string>>;
  /** The folder that holds the lock file. */
  readonly projectDir: string;
}

export interface PublishOptions extends WantedImages {
  /** If false, nothing is pushed or loaded. The references are the same. */
  readonly push: boolean;
  /** Receives a line of progress for each slow step. */
  readonly report: (line: string) => void;
}

/** References by digest. With `load` they have a tag that is derived from the content instead. */
export interface PublishedImages {
  readonly operator?: string;
  readonly sidecar?: string;
  readonly programs: Readonly<Record<string, string>>;
}

/** Builds what is missing. Throws `ImageError` for a failure that the user can correct. */
export function publishImages(_options: PublishOptions): Promise<PublishedImages> {
  return Promise.reject(new ImageError('The image builder is not finished yet.'));
}

/** The result of the last `publishImages` that pushed, from the lock file and without a network. */
export function recordedImages(_wanted: WantedImages): Promise<PublishedImages> {
  return Promise.reject(new ImageError('The image builder is not finished yet.'));
}
