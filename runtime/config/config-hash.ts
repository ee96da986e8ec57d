/** Hashes the explicit settings of the layers. The hash identifies a configuration on pod templates and pods. */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { sha256Hex } from '../encoding/digest.ts';
import type { Layers } from './layers.ts';
import { mergedValues, type Section } from './overlay.ts';
import { type GateName, gateDefaults } from './schema/feature-gates.ts';
import { compiledDefaults, sectionsNotAffectingPods } from './schema/platform.ts';

/** Gates that cannot change a pod of the type. Skill discovery only reports, and `injectTools` does not affect agents. */
const gatesWithoutEffect: Readonly<Record<'agent' | 'tool', readonly GateName[]>> = {
  agent: ['skillDiscovery', 'injectTools'],
  tool: ['skillDiscovery'],
};

/**
 * 64 hex characters over the merged explicit settings that can change a pod of this type. Compiled defaults and AgentRuntimes are
 * excluded, so neither an upgrade nor an edit restarts pods. A value explicitly set to its default is included; whether to restart
 * is decided separately (decision 0005). If the layers have `problems`, keep the old hash: an unreadable layer is not an empty
 * one.
 */
export function configHash(layers: Layers, type: 'agent' | 'tool'): string {
  return sha256Hex(canonicalJson(hashedValues(layers, type)));
}

export function hashedValues(layers: Layers, type: 'agent' | 'tool'): Readonly<Record<'config' | 'gates', Section>> {
  const config = without(mergedValues(layers.config), sectionsNotAffectingPods);
  const gates = without(mergedValues(layers.gates), gatesWithoutEffect[type]);
  return { config, gates };
}

/** No pull secrets is what every release has injected, so that default is left out. */
const { pullSecrets: _, ...images } = compiledDefaults.images;

/** 16 hex characters over the compiled defaults that can change a pod. It identifies the defaults of a release. */
export const defaultsHash: string = sha256Hex(
  canonicalJson({
    config: without({ ...compiledDefaults, images } as Section, sectionsNotAffectingPods),
    gates: gateDefaults,
  }),
).slice(0, 16);

function without(section: Section, names: readonly string[]): Section {
  return Object.fromEntries(Object.entries(section).filter(([name]) => !names.includes(name)));
}
