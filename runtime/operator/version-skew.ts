/** Detects that the manifests and the operator come from different releases. */

import { type Age, ageOf, release, releasePattern } from '../api/release.ts';
import type { Log, Metrics } from '../engine/types.ts';

/**
 * `manifests` tells how the manifests compare with the operator. It is `unknown` if they did not pass their release to
 * the operator.
 */
export interface VersionSkew {
  readonly manifests: Age | 'unknown';
  /** Describes the mismatch and its remedy, if there is one. */
  readonly sentence?: string;
}

export function versionSkewOf(manifests: string, operator: string = release): VersionSkew {
  if (!releasePattern.test(manifests)) return { manifests: 'unknown' };
  const age = ageOf(manifests, operator);
  if (age === 'same') return { manifests: age };
  const remedy =
    age === 'older' ? `apply the manifests of ${operator}, CRDs first` : `set the image to that of ${manifests}`;
  const sentence = `this operator is release ${operator}, but its manifests are from the ${age} release ${manifests}: ${remedy} (docs/upgrade.md)`;
  return { manifests: age, sentence };
}

/** Exposes both releases in a metric and logs a warning if they differ. */
export function reportSkew(
  manifests: string,
  { metrics, log }: { readonly metrics: Metrics; readonly log: Log },
): void {
  const skew = versionSkewOf(manifests);
  metrics
    .gauge<'version' | 'manifests' | 'manifests_age'>({
      name: 'rossoctl_build_info',
      help: 'Always 1: the release of this operator, that of the manifests that installed it, and whether those are older, same, newer or unknown.',
      labels: ['version', 'manifests', 'manifests_age'],
    })
    .set({ version: release, manifests, manifests_age: skew.manifests }, 1);
  if (skew.sentence === undefined) return;
  log.warn('manifests and operator are of different releases', { release, manifests, skew: skew.sentence });
}
