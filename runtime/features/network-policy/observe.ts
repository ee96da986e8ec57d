/**
 * Reads everything that `decide` needs to know about one AgentCard's NetworkPolicy. It makes no request to the API
 * server.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { NetworkPolicy } from '../../api/kubernetes.ts';
import type { TargetRef } from '../../api/target-ref.ts';
import { namespaceConfig } from '../../config/merge-cache.ts';
import type { LayerReader } from '../../config/read.ts';
import type { Reader } from '../../engine/types.ts';
import { agentCards, cardsOf, firstCard, targetOf } from '../../workload/cards/agent-cards.ts';
import type { CardVerdicts } from '../../workload/cards/verdicts.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { isSameSelector, selectorOf } from '../../workload/selector.ts';
import { namespaces } from '../../workload/watches.ts';
import type { Observed } from './observed.ts';
import { selectsPods } from './other-policies.ts';
import { controllingCard, isOurs } from './ownership.ts';
import { cardsForPolicy, policyName } from './policy-name.ts';
import { networkPolicies, type OwnPolicies, policiesOf } from './watch.ts';

export interface ObserveOptions {
  readonly layers: LayerReader;
  readonly operatorNamespace: string;
  readonly isAudit: boolean;
  readonly admitsAmbientProbes?: boolean;
  readonly verdicts: Pick<CardVerdicts, 'of'>;
  readonly ownPolicies: Pick<OwnPolicies, 'has'>;
}

export function observe(card: AgentCard, reader: Reader, options: ObserveOptions): Observed {
  const { namespace = '' } = card.metadata;
  const layers = options.layers.lastGood(reader, namespace);
  const { config } = namespaceConfig(layers);
  const own = policiesOf(reader, card);
  const awaited = awaitedOf(own, card, reader);
  const target = ofTarget(card, reader, targetOf(card));
  return {
    ...target,
    isOurs: target.policy !== undefined && options.ownPolicies.has(target.policy),
    card,
    verdict: options.verdicts.of(card),
    isAudit: options.isAudit,
    isTerminating: reader.get(namespaces, { name: namespace })?.metadata.deletionTimestamp !== undefined,
    policySettings: {
      operatorNamespace: options.operatorNamespace,
      settings: config.networkPolicy,
      metricsPort: config.proxy.healthPort,
      admitsAmbientProbes: options.admitsAmbientProbes,
    },
    problems: layers.problems,
    own,
    awaited: new Set(awaited.map(({ metadata }) => metadata.name ?? '')),
    others: othersOf(target, own, reader.list(networkPolicies, { namespace })),
  };
}

function othersOf(
  { target, policy }: OfTarget,
  own: readonly NetworkPolicy[],
  all: readonly NetworkPolicy[],
): readonly NetworkPolicy[] {
  if (!('found' in target)) return [];
  const { templateLabels } = target.found;
  return all.filter((each) => each !== policy && !own.includes(each) && selectsPods(each, templateLabels));
}

type OfTarget = Pick<Observed, 'target' | 'takesPrecedence' | 'name' | 'policy' | 'otherOwner'>;

function ofTarget(card: AgentCard, reader: Reader, ref: TargetRef | undefined): OfTarget {
  const { namespace = '' } = card.metadata;
  if (ref === undefined) {
    const target = { unsupported: 'spec.targetRef is missing' };
    return { target, takesPrecedence: true, name: '', policy: undefined, otherOwner: undefined };
  }
  const name = policyName(reader, namespace, ref);
  const policy = reader.get(networkPolicies, { namespace, name });
  return {
    target: lookUpTarget(reader, namespace, ref),
    takesPrecedence: hasPrecedence(card, reader),
    name,
    policy,
    otherOwner: policy === undefined || !isOurs(policy) ? undefined : otherOwnerOf(policy, card, reader),
  };
}

function otherOwnerOf(policy: NetworkPolicy, card: AgentCard, reader: Reader): AgentCard | undefined {
  const reference = controllingCard(policy);
  if (reference === undefined || reference.uid === card.metadata.uid) return undefined;
  const otherOwner = reader.get(agentCards, { namespace: card.metadata.namespace, name: reference.name });
  return otherOwner?.metadata.uid === reference.uid ? otherOwner : undefined;
}

/** Returns whether the card takes precedence among its workload's cards. */
function hasPrecedence(card: AgentCard, reader: Reader): boolean {
  const { namespace, uid } = card.metadata;
  const ref = targetOf(card);
  if (ref === undefined) return false;
  return firstCard(cardsOf(reader, namespace, ref))?.metadata.uid === uid;
}

/** Returns the card's policies that another card is about to take over. */
export function awaitedOf(own: readonly NetworkPolicy[], card: AgentCard, reader: Reader): readonly NetworkPolicy[] {
  return own.filter((policy) => isAwaited(policy, card, reader));
}

/** Returns whether another active card needs this policy's name, and the policy already selects that card's pods. */
function isAwaited(policy: NetworkPolicy, card: AgentCard, reader: Reader): boolean {
  const { namespace = '', name = '' } = policy.metadata;
  return cardsForPolicy(reader, namespace, name).some((other) => {
    if (other.metadata.uid === card.metadata.uid || !hasPrecedence(other, reader)) return false;
    if (policyName(reader, namespace, other.spec.targetRef) !== name) return false;
    const target = lookUpTarget(reader, namespace, other.spec.targetRef);
    return 'found' in target && isSameSelector(policy.spec?.podSelector, selectorOf(target.found));
  });
}
