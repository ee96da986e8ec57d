/**
 * Finds the label or feature gate that turns injection off for the pods of an enrolled workload, so that a status can
 * explain why they have no sidecars.
 */

import { labels } from '../../api/names.ts';
import type { FeatureGates } from '../schema/feature-gates.ts';

export interface Switches {
  readonly type: 'agent' | 'tool';
  readonly templateLabels: Readonly<Record<string, string>>;
  /** False if the install requires the label `rossoctl-enabled` and the namespace lacks it. */
  readonly isEnabled: boolean;
  /** Undefined while the feature gates cannot be read. */
  readonly gates: FeatureGates | undefined;
}

/**
 * Returns a sentence that names the switch, or undefined if the pods should be injected. The webhook decides by the
 * same facts.
 */
export function injectionSwitch({ type, templateLabels, isEnabled, gates }: Switches): string | undefined {
  if (templateLabels[labels.inject] === 'disabled') return `The pod template is labelled ${labels.inject}: disabled.`;
  if (!isEnabled) return `The namespace is not labelled ${labels.enabled}: "true".`;
  if (gates?.globalEnabled === false) return 'The feature gate globalEnabled is false.';
  if (type === 'tool' && gates?.injectTools === false)
    return 'The workload is a tool and the feature gate injectTools is false.';
  return undefined;
}
