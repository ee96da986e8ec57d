/**
 * Hashes the settings that the layers set explicitly. The hash is written to pod templates and pods, where it
 * identifies the configuration that they were built from.
 */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import type { Layers } from './layers.ts';
import { mergedValues, type Section } from './overlay.ts';
import { type GateName, gateDefaults } from './schema/feature-gates.ts';
import { compiledDefaults, sectionsNotAffectingPods } from './schema/platform.ts';

/**
 * The feature gates that cannot change a pod of each type. Skill discovery only reports, and `injectTools` does not
 * affect agents.
 */
const gatesWithoutEffect: Readonly<Record<'agent' | 'tool', readonly GateName[]>> = {
  agent: ['skillDiscovery', 'injectTools'],
  tool: ['skillDiscovery'],
};

/**
 * Returns a hash (64 hex characters) of the explicit settings that can change a pod of this type. Compiled defaults and
 * AgentRuntimes are left out, so that neither an upgrade nor an edit of an AgentRuntime changes the hash. A setting
 * that is explicitly set to its default is included. Whether a new hash restarts pods is decided separately (decision
 * 0005).
 *
 * If the layers have `problems`, the caller must keep the old hash, because an unreadable layer would be hashed as if
 * it were empty.
 */
export function configHash(layers: Layers, type: 'agent' | 'tool'): string {
  return sha256Hex(canonicalJson(hashedValues(layers, type)));
}

export function hashedValues(layers: Layers, type: 'agent' | 'tool'): Readonly<Record<'config' | 'gates', Section>> {
  const config = without(mergedValues(layers.config), sectionsNotAffectingPods);
  const gates = without(mergedValues(layers.gates), gatesWithoutEffect[type]);
  return { config, gates };
}

/**
 * `pullSecrets` is left out of the hash. Its empty default changes no pod, and releases without the setting must have
 * the same hash.
 */
const { pullSecrets: _, ...images } = compiledDefaults.images;

/**
 * A hash (16 hex characters) of the compiled defaults that can change a pod. It identifies the defaults of a release.
 */
export const defaultsHash: string = sha256Hex(
  canonicalJson({
    config: without({ ...compiledDefaults, images } as Section, sectionsNotAffectingPods),
    gates: gateDefaults,
  }),
).slice(0, 16);

function without(section: Section, names: readonly string[]): Section {
  return Object.fromEntries(Object.entries(section).filter(([name]) => !names.includes(name)));
}
