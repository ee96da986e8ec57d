/**
 * Reports NetworkPolicies that block an agent's callers, whether a team wrote them or the operator left them behind. No
 * condition reports these, because the operator may not be allowed to read NetworkPolicies.
 */

import type { AgentCard } from '../api/agent-card.ts';
import { conditionOf } from '../api/conditions.ts';
import type { NetworkPolicy, Pod } from '../api/kubernetes.ts';
import { healthPort, labels, operatorPodLabels, policyType } from '../api/names.ts';
import { compiledDefaults } from '../config/schema/platform.ts';
import { openedFor } from '../features/network-policy/policies.ts';
import { selects } from '../workload/selector.ts';
import type { Trouble } from './agent-state.ts';

type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];

/**
 * Reports an error if the policies admit no caller, and a note if they admit only some. Pods that the operator's own
 * policy selects are skipped, because the condition `NetworkOpen` covers them.
 */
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

/**
 * Reports our own policies that remain after enforcement was turned off, when the operator can no longer update or
 * delete them. Enforcement is known to be off if none of the agent's cards has the condition `NetworkPolicyReady`.
 */
export function leftoverPolicies(
  pods: readonly Pod[],
  policies: readonly NetworkPolicy[],
  cards: readonly AgentCard[],
): readonly Trouble[] {
  const isSeen = cards.some(({ status }) => status !== undefined);
  if (!isSeen || cards.some(({ status }) => conditionOf(status, 'NetworkPolicyReady') !== undefined)) return [];
  return policies
    .filter(({ metadata }) => metadata.labels?.[labels.policyType] === policyType)
    .filter(({ spec }) => spec && pods.some((pod) => selects(spec.podSelector, pod.metadata.labels ?? {})))
    .map((policy) => {
      const { namespace, name } = policy.metadata;
      const isClosed = openedFor(policy) === undefined;
      const effect = isClosed
        ? 'Calls to this agent and from it time out'
        : 'Calls time out unless they come from a verified agent or from a peer that it lists';
      const message = `NetworkPolicy ${name} is left from the enforcement of signatures, and no operator updates it any more. ${effect}. If enforcement is to stay off: kubectl delete networkpolicy ${name} -n ${namespace}`;
      return { severity: isClosed ? 'error' : 'warning', message };
    });
}

function isForOperator({ from = [], ports = [] }: Rule): boolean {
  const name = 'app.kubernetes.io/name';
  const isOfOperator = from.every(({ podSelector }) => podSelector?.matchLabels?.[name] === operatorPodLabels[name]);
  return (
    (from.length > 0 && isOfOperator) ||
    (ports.length > 0 && ports.every(({ port }) => port === healthPort || port === compiledDefaults.proxy.healthPort))
  );
}
