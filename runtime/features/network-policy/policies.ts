/** The two NetworkPolicies of an agent: permissive while its card is verified, restrictive otherwise. */

import type { AgentCard } from '../../api/agent-card.ts';
import { ambientProbeRanges } from '../../api/istio.ts';
import { kinds } from '../../api/kinds.ts';
import type { LabelSelector, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyRule } from '../../api/kubernetes.ts';
import { annotations, apiVersion, healthPort, labels, labelValue, managedBy, policyType } from '../../api/names.ts';
import type { NetworkPolicySection, PeerOnPorts } from '../../config/schema/network-policy.ts';
import type { Fragment } from '../../engine/types.ts';
import { dnsRules } from './dns.ts';
import { operatorPods, peerOf, portsOf, verifiedAgents } from './peers.ts';

export interface PolicySettings {
  readonly operatorNamespace: string;
  readonly settings: NetworkPolicySection;
  /** `proxy.healthPort`. */
  readonly metricsPort: number;
  /** In Istio's ambient mode the kubelet's probes come from an address that some network plugins do not take for the node's. */
  readonly admitsAmbientProbes?: boolean | undefined;
}

/** What a policy lets through. Never an empty list: the API server drops those, and a missing one would not be noticed. */
export interface PolicyRules {
  readonly ingress: readonly NetworkPolicyRule[];
  readonly egress: readonly NetworkPolicyRule[];
}

export function permissiveRules(around: PolicySettings): PolicyRules {
  const { operatorNamespace, settings } = around;
  const known = [verifiedAgents, operatorPods(operatorNamespace)];
  const ingress = [...peerRules('from', known, settings.ingressFrom), ...probeRules(around), ...scrapeRules(around)];
  if (settings.verifiedEgress === 'open') return { ingress, egress: [{}] };
  return { ingress, egress: [...peerRules('to', known, settings.egressTo), ...dnsRules(settings.dns)] };
}

/** Allows only DNS, scrapers and the operator, which must still fetch the card so that the agent can recover. */
export function restrictiveRules(around: PolicySettings): PolicyRules {
  const { operatorNamespace, settings } = around;
  const operator = operatorPods(operatorNamespace);
  return {
    ingress: [{ from: [operator] }, ...probeRules(around), ...scrapeRules(around)],
    egress: [{ to: [operator] }, ...dnsRules(settings.dns)],
  };
}

function probeRules({ admitsAmbientProbes: isAdmitted = false }: PolicySettings): readonly NetworkPolicyRule[] {
  return isAdmitted ? [{ from: ambientProbeRanges.map((cidr) => ({ ipBlock: { cidr } })) }] : [];
}

/** By number, since not every network plugin finds the named ports of native sidecars; by name, for a sidecar that had to take another. */
function scrapeRules({ settings: { scrapers }, metricsPort }: PolicySettings): readonly NetworkPolicyRule[] {
  const ports = portsOf({ ports: [{ port: metricsPort }, { port: healthPort }] });
  return scrapers.length === 0 ? [] : [{ ports, from: scrapers.map(peerOf) }];
}

/** Peers without ports share one rule. Each peer with ports gets its own. */
function peerRules(side: 'from' | 'to', known: readonly NetworkPolicyPeer[], configured: readonly PeerOnPorts[]) {
  const anyPort = configured.filter(({ ports }) => ports === undefined);
  const onPorts = configured.filter(({ ports }) => ports !== undefined);
  return [
    { [side]: [...known, ...anyPort.map(peerOf)] },
    ...onPorts.map((peer) => ({ ports: portsOf(peer), [side]: [peerOf(peer)] })),
  ];
}

/** A restrictive policy carries the annotation too, so that a forged value is overwritten. */
const forNothing = 'none';

/** The hash of the card spec for which an existing policy is open. */
export function openedFor({ metadata }: NetworkPolicy): string | undefined {
  const value = metadata.annotations?.[annotations.verdictFor];
  return value === forNothing ? undefined : value;
}

export interface PolicyFacts {
  readonly card: AgentCard;
  readonly name: string;
  /** The workload's selector, unchanged. */
  readonly podSelector: LabelSelector;
  readonly rules: PolicyRules;
  /** See `annotations.verdictFor`; absent: it is restrictive. */
  readonly verdictFor?: string | undefined;
  /** The uid of the existing policy, so that the apply cannot hit a recreated one. */
  readonly uid?: string | undefined;
}

/**
 * The whole object as it is applied. Owned by the card, so that the garbage collector removes it with the card and no finalizer is needed.
 * Not `blockOwnerDeletion`: some API servers then ask for rights on the card's finalizers.
 */
export function networkPolicy({ card, name, podSelector, rules, verdictFor, uid }: PolicyFacts): Fragment {
  const { namespace, name: cardName = '', uid: cardUid = '' } = card.metadata;
  const body: NetworkPolicy = {
    apiVersion: kinds.networkPolicy.apiVersion,
    kind: kinds.networkPolicy.kind,
    metadata: {
      namespace: namespace ?? '',
      name,
      ...(uid === undefined ? {} : { uid }),
      labels: policyLabels(card),
      annotations: { [annotations.verdictFor]: verdictFor ?? forNothing },
      ownerReferences: [{ apiVersion, kind: kinds.agentCard.kind, name: cardName, uid: cardUid, controller: true }],
    },
    spec: { podSelector, policyTypes: ['Ingress', 'Egress'], ...rules },
  };
  return { kind: kinds.networkPolicy, body: body as Fragment['body'] };
}

export function policyLabels({ metadata: { name = '' } }: AgentCard): Readonly<Record<string, string>> {
  return { [labels.managedBy]: managedBy, [labels.agentCard]: labelValue(name), [labels.policyType]: policyType };
}
