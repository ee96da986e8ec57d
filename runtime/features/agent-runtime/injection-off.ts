/** Finds out whether a label or a feature gate turns injection off for an enrolled workload. */

import { labels } from '../../api/names.ts';
import { injectionSwitch } from '../../config/injection/injection-switch.ts';
import type { Workload } from '../../workload/workload.ts';
import { inForce } from './configuration.ts';
import type { Facts } from './observed.ts';

/** The facts that decide whether new pods are injected or refused. */
export type InjectionFacts = Pick<Facts, 'runtime' | 'configuration' | 'needsEnabledNamespace' | 'hasCsiDriver'> & {
  readonly namespace: Pick<Facts['namespace'], 'labels' | 'idRanges'>;
};

/**
 * Returns a sentence that names the label or feature gate that turns injection off, or undefined if injection is on.
 */
export function injectionOff(facts: InjectionFacts, { templateLabels }: Workload): string | undefined {
  return injectionSwitch({
    type: facts.runtime.spec.type,
    templateLabels,
    isEnabled: !facts.needsEnabledNamespace || facts.namespace.labels[labels.enabled] === 'true',
    gates: inForce(facts.configuration)?.effective.gates,
  });
}
