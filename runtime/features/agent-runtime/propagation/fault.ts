/**
 * A sidecar that rejects its settings names the environment variable at fault. This file translates that variable into
 * the field and the layer that a person has to change.
 */

import type { Fault } from '../../../api/sidecar-stream.ts';
import { fieldOf } from '../../../config/agent-runtime-layer.ts';
import type { Effective } from '../../../config/layers.ts';
import { sourceOf, variablePaths } from '../../../config/origins.ts';

/** Returns undefined if the sidecar named no variable that corresponds to a setting. */
export function faultySetting(
  { setting = '' }: Fault,
  effective: Effective,
): { readonly name: string; readonly where: string } | undefined {
  const paths = variablePaths(setting, effective.config);
  if (paths.length === 0) return undefined;
  const { path, source } = sourceOf(effective, paths);
  return { name: source.layer === 'agent-runtime' ? fieldOf(path) : path, where: source.where };
}
