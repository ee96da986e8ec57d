/** Formats the effective configuration for display, with the path, value and source of each setting. */

import type { Effective } from './layers.ts';
import { compiledIn, gatesSection } from './merge.ts';
import { leavesOf, type Section } from './overlay.ts';
import { masked } from './problem.ts';

/**
 * Returns one line for each setting, sorted by path, for example
 * `spiffe.trustDomain = "prod.example"  (namespace: ConfigMap team1/defaults, key config.yaml)`.
 * The lines are safe to print: the configuration only names Secrets, and credentials in URLs are masked.
 */
export function explainConfig(effective: Effective): readonly string[] {
  return [...leavesOf(effective.config as Section), ...leavesOf(effective.gates as Section, gatesSection)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, value]) => {
      const { layer, where } = effective.origins.get(path) ?? compiledIn;
      const origin = layer === 'default' ? where : `${layer}: ${where}`;
      return `${path} = ${masked(JSON.stringify(value))}  (${origin})`;
    });
}
