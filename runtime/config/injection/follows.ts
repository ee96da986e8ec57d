/**
 * Writes and parses the annotation that marks a pod whose sidecar takes settings from the operator. The annotation
 * holds the pod's "shape", a hash of the settings that only a new pod can change. While the shape is unchanged, a
 * change of the configuration needs no restart.
 */

import { canonicalJson } from '../../encoding/canonical-json.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { hashedValues } from '../config-hash.ts';
import type { Layers } from '../layers.ts';
import { needsNewPod } from '../live.ts';
import { gatesSection } from '../merge.ts';
import { memoized, perLayers } from '../merge-cache.ts';
import { filtered } from '../overlay.ts';

export interface Follows {
  /**
   * The `sidecarLevel` of the operator that injected the pod. The sidecar's image may be older, and it states its own
   * level when it connects.
   */
  readonly level: number;
  /** See `shapeOf`. */
  readonly shape: string;
}

const shapes = perLayers((layers) =>
  memoized(new Map(), (type: 'agent' | 'tool') =>
    memoized(new Map(), (level: number) => {
      const { config, gates } = hashedValues(layers, type);
      const fixed = filtered({ ...config, [gatesSection]: gates }, (path) => needsNewPod(path, level));
      return sha256Hex(canonicalJson(fixed)).slice(0, 16);
    }),
  ),
);

/**
 * Returns a hash of 16 hex digits over those settings in `configHash` that a running sidecar of this level cannot
 * change.
 */
export function shapeOf(layers: Layers, type: 'agent' | 'tool', level: number): string {
  return shapes(layers)(type)(level);
}

/** Returns the annotation's value, `LEVEL.SHAPE`. */
export function followsAnnotation({ level, shape }: Follows): string {
  return `${level}.${shape}`;
}

/**
 * Returns undefined if the annotation is missing or malformed. Further parts, which a later release may append, are
 * ignored.
 */
export function parseFollows(text: string | undefined): Follows | undefined {
  const [, level, shape] = /^([1-9]\d{0,2})\.([0-9a-f]{16})(?:\.|$)/.exec(text ?? '') ?? [];
  return shape === undefined ? undefined : { level: Number(level), shape };
}
