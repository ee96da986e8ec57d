/** Reports a team's own NetworkPolicies that block an agent's callers. No condition does, as the operator may lack access to them. */

import type { NetworkPolicy, Pod } from '../api/kubernetes.ts';
import { healthPort, labels, operatorPodLabels } from '../api/names.ts';
import { compiledDefaults } from '../config/schema/platform.ts';
import { selects } from '../workload/selector.ts';
import type { Trouble } from './agent-state.ts';

type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];

/** An error if no caller is admitted, a note if only some are. `NetworkOpen` covers pods under the operator's own policy. */
export function ingressTroubles(pods: readonly Pod[], policies: readonly NetworkPolicy[]): readonly Trouble[] {
  const governing = policies.filter(
    ({ spec }) =>
      spec?.policyTypes?.includes('Ingress') &&
      pods.some((pod) => selects(spec.podSelector, pod.metadata.labels ?? {})),
  );
  if (governing.length === 0 || governing.some(({ metadata }) => metadata.labels?.[labels.policyType])) return [];
  const names = governing.map(({ metadata }) => metadata.name ?? '').toSorted();
  const named = `NetworkPolicy ${names.join(' with ')}`;
  const rules = governing.flatMap(({ spec }) => spec?.ingress ?? []).filter((rule) => !isForOperator(rule));
  if (rules.length === 0) {
    const step = 'Add one that admits its callers and the operator: docs/troubleshooting.md#calls-time-out';
    return [{ severity: 'error', message: `${named} admits no caller, so calls time out. ${step}` }];
  }
  if (rules.some(({ from = [], ports = [] }) => from.length + ports.length === 0)) return [];
  return [{ severity: 'note', message: `${named} limits who reaches which port; other calls time out.` }];
}

function isForOperator({ from = [], ports = [] }: Rule): boolean {
  const name = 'app.kubernetes.io/name';
  const isOfOperator = from.every(({ podSelector }) => podSelector?.matchLabels?.[name] === operatorPodLabels[name]);
  return (
    (from.length > 0 && isOfOperator) ||
    (ports.length > 0 && ports.every(({ port }) => port === healthPort || port === compiledDefaults.proxy.healthPort))
  );
}
