/** Serializes configuration for a ConfigMap, and fails synthesis on values that the operator would reject. */

import { Construct } from 'constructs';
import { crossCheck } from '../../runtime/config/cross-checks.ts';
import type { LayerSource } from '../../runtime/config/layers.ts';
import { isProblem, parseConfig, parseGates } from '../../runtime/config/parse-layer.ts';
import type { FeatureGates } from '../../runtime/config/schema/feature-gates.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { yamlText } from '../../runtime/encoding/yaml-text.ts';
import { defined, refuse } from './refusal.ts';

/**
 * Returns the text of `config.yaml`. Invalid values become validation errors of `owner`. For the platform's
 * configuration, rules that span several settings are checked too. For a namespace, those rules can be checked only in
 * the cluster.
 */
export function configText(owner: Construct, values: PartialConfig, source: LayerSource): string {
  const text = yamlOf(owner, values);
  owner.node.addValidation({ validate: () => configProblems(text, source) });
  return text;
}

function configProblems(text: string, source: LayerSource): string[] {
  const parsed = parseConfig(text, source);
  if (isProblem(parsed)) return [parsed.message];
  return source.layer === 'platform' ? crossCheck([parsed]).problems.map(({ message }) => message) : [];
}

/** Returns the text of `feature-gates.yaml`. Invalid gates become validation errors of `owner`. */
export function gatesText(owner: Construct, values: Partial<FeatureGates>, source: LayerSource): string {
  const text = yamlOf(owner, values);
  owner.node.addValidation({
    validate: () => {
      const parsed = parseGates(text, source);
      return isProblem(parsed) ? [parsed.message] : [];
    },
  });
  return text;
}

/** Throws on a value that YAML cannot represent. */
function yamlOf(owner: Construct, values: object): string {
  refuse(owner, unwritable(values, '', []));
  return yamlText(defined(values));
}

function unwritable(value: unknown, path: string, above: readonly unknown[]): readonly Violation[] {
  const remedy = 'must be a value or a section of values';
  if (typeof value === 'function' || typeof value === 'symbol')
    return [{ path, message: `is a ${typeof value}; ${remedy}` }];
  if (Construct.isConstruct(value)) return [{ path, message: `is the construct ${value.node.path}; ${remedy}` }];
  if (above.includes(value)) return [{ path, message: `is a circular reference; ${remedy}` }];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, each]) =>
    unwritable(each, path === '' ? key : `${path}.${key}`, [...above, value]),
  );
}
