/** Checks that images are pinned by digest, for environments that set `requireImageDigest`. */

import { shown } from '../runtime/config/problem.ts';
import { compiledDefaults, type PartialConfig } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';

const byDigest = /^[^\s@]+@sha256:[0-9a-f]{64}$/;

/** Returns an error message if the image is not pinned. `requiredBy` names the source of the requirement. */
export function pinningProblem(image: string | undefined, requiredBy: string): string | undefined {
  if (image === undefined || byDigest.test(image)) return undefined;
  const repository = image.replace(/(:[^/:@]*)?(@.*)?$/, '');
  return `${shown(image)} is not pinned by digest, which ${requiredBy} requires; use ${repository}@sha256:<64 hex digits>`;
}

const { pullPolicy: _, pullSecrets: __, ...builtIn } = compiledDefaults.images;

/** Reports unpinned sidecar images, with paths relative to the platform section. The built-in defaults are tags. */
export function injectedImageViolations({ images = {} }: PartialConfig, requiredBy: string): readonly Violation[] {
  const effective = { ...builtIn, ...images };
  return Object.keys(builtIn).flatMap((name) => {
    const image = effective[name as keyof typeof builtIn];
    const problem = pinningProblem(image, requiredBy);
    if (problem === undefined) return [];
    const message = Object.hasOwn(images, name) ? problem : `is not set, and the built-in ${problem}`;
    return [{ path: `config.images.${name}`, message }];
  });
}
