/** The annotation by which a pod says that its sidecar takes settings from the operator, and what only a new pod could change. */

import { canonicalJson } from '../../encoding/canonical-json.ts';
import { sha256Hex } from '../../encoding/digest.ts';
import { hashedValues } from '../config-hash.ts';
import type { Layers } from '../layers.ts';
import { needsNewPod } from '../live.ts';
import { gatesSection } from '../merge.ts';
import { memoized, perLayers } from '../merge-cache.ts';
import { filtered } from '../overlay.ts';

export interface Follows {
  /** The level of the operator that injected the pod. Its sidecar, whose image may be older, tells its own when it connects. */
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

/** 16 hex characters over the part of `configHash` that a sidecar of this level cannot take while it runs. */
export function shapeOf(layers: Layers, type: 'agent' | 'tool', level: number): string {
  return shapes(layers)(type)(level);
}

/** `LEVEL.SHAPE`. */
export function followsAnnotation({ level, shape }: Follows): string {
  return `${level}.${shape}`;
}

/** Undefined if it is missing or malformed. Further parts, which a later release may add, are ignored. */
export function parseFollows(text: string | undefined): Follows | undefined {
  const [, level, shape] = /^([1-9]\d{0,2})\.([0-9a-f]{16})(?:\.|$)/.exec(text ?? '') ?? [];
  return shape === undefined ? undefined : { level: Number(level), shape };
}
