/** Traces an environment variable of the sidecar back to the setting and the layer that produced its value. */

import { sidecarVariables, variableTable } from './injection/sidecar-variables.ts';
import type { Effective, LayerName, LayerSource } from './layers.ts';
import { compiledIn } from './merge.ts';
import type { PlatformConfig } from './schema/platform.ts';

/** Returns the paths of the settings that the variable is computed from. The list is empty for an unknown variable. */
export function variablePaths(variable: string, config: PlatformConfig): readonly string[] {
  const computed = sidecarVariables.find(({ name }) => name === variable);
  return computed?.paths(config) ?? variableTable.filter(({ name }) => name === variable).map(({ path }) => path);
}

const precedence: readonly LayerName[] = ['default', 'file', 'platform', 'namespace', 'agent-runtime'];

/**
 * Finds the highest layer that sets any of `paths` or a value below them. Returns that layer and the first such path.
 */
export function sourceOf(
  { origins }: Effective,
  paths: readonly string[],
): { readonly path: string; readonly source: LayerSource } {
  const found = paths.flatMap((path) =>
    [...origins]
      .filter(([leaf]) => leaf === path || leaf.startsWith(`${path}.`))
      .map(([, source]) => ({ path, source })),
  );
  const [highest] = found.sort((a, b) => precedence.indexOf(b.source.layer) - precedence.indexOf(a.source.layer));
  return highest ?? { path: paths[0] ?? '', source: compiledIn };
}
