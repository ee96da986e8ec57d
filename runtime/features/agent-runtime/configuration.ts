/**
 * Merges an AgentRuntime with the configuration layers of its namespace. If a layer is invalid, the last good values
 * take its place.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { namespaceText } from '../../config/last-good.ts';
import type { Layers } from '../../config/layers.ts';
import { namespaceConfig, perLayers, runtimeConfig, workloadHash } from '../../config/merge-cache.ts';
import { registrarsOf } from '../../config/registrars.ts';
import { pastedValues } from '../../config/rules/pasted-values.ts';
import { resourceWarnings } from '../../config/sidecar-resources.ts';
import type { Configuration, UsableConfiguration } from './observed.ts';

const cachedNamespaceText = perLayers(namespaceText);

/** Returns the configuration that new pods are built from. If there is none, the injection webhook refuses new pods. */
export function inForce(configuration: Configuration): UsableConfiguration | undefined {
  return configuration.kind === 'broken' ? configuration.fallback : configuration;
}

/**
 * `lastGood` is the fallback that pods are built from while `layers` have problems. An invalid AgentRuntime counts as
 * one more broken layer.
 */
export function configurationOf(layers: Layers, runtime: AgentRuntime, lastGood?: Layers): Configuration {
  const effective = runtimeConfig(layers, runtime);
  if ('message' in effective || layers.problems.length > 0) {
    const problems = 'message' in effective ? [...layers.problems, effective] : layers.problems;
    if (lastGood === undefined || lastGood === layers) return { kind: 'broken', problems };
    const fallback = inForce(configurationOf(lastGood, runtime));
    return { kind: 'broken', problems, fallback, fallbacks: lastGood.fallbacks };
  }
  return {
    kind: 'usable',
    hash: workloadHash(layers, runtime),
    warnings: [
      ...layers.warnings,
      ...pastedValues(runtime.spec, 'spec'),
      ...resourceWarnings(runtime.spec.sidecarResources, effective.config.sidecarResources),
    ],
    layers,
    shared: namespaceConfig(layers),
    effective,
    registrars: registrarsOf(layers),
    lastGood: cachedNamespaceText(layers),
  };
}
