/**
 * Builds the two forms of an agent's NetworkPolicy: permissive while its card is verified, and restrictive otherwise.
 */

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
  /** The port on which the sidecar serves metrics (`proxy.healthPort`). */
  readonly metricsPort: number;
  /**
   * Whether to admit the address from which the kubelet's probes come in Istio's ambient mode. Some network plugins do
   * not recognise it as the node's address.
   */
  readonly admitsAmbientProbes?: boolean | undefined;
}

/**
 * The traffic that a policy allows. Neither list may be empty, because the API server drops empty lists and a missing
 * list would go unnoticed.
 */
export interface PolicyRules {
  readonly ingress: readonly NetworkPolicyRule[];
  readonly egress: readonly NetworkPolicyRule[];
}

export function permissiveRules(policySettings: PolicySettings): PolicyRules {
  const { operatorNamespace, settings } = policySettings;
  const known = [verifiedAgents, operatorPods(operatorNamespace)];
  const ingress = [
    ...peerRules('from', known, settings.ingressFrom),
    ...probeRules(policySettings),
    ...scrapeRules(policySettings),
  ];
  if (settings.verifiedEgress === 'open') return { ingress, egress: [{}] };
  return { ingress, egress: [...peerRules('to', known, settings.egressTo), ...dnsRules(settings.dns)] };
}

/**
 * Allows only DNS, probes, metrics scrapers and the operator. The operator must still fetch the card, so that the agent
 * can recover.
 */
export function restrictiveRules(policySettings: PolicySettings): PolicyRules {
  const { operatorNamespace, settings } = policySettings;
  const operator = operatorPods(operatorNamespace);
  return {
    ingress: [{ from: [operator] }, ...probeRules(policySettings), ...scrapeRules(policySettings)],
    egress: [{ to: [operator] }, ...dnsRules(settings.dns)],
  };
}

function probeRules({ admitsAmbientProbes: isAdmitted = false }: PolicySettings): readonly NetworkPolicyRule[] {
  return isAdmitted ? [{ from: ambientProbeRanges.map((cidr) => ({ ipBlock: { cidr } })) }] : [];
}

/**
 * Admits scrapers to the metrics port by number and by name. The number is needed because not every network plugin
 * resolves the named ports of native sidecars. The name covers a sidecar that had to use another port.
 */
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

/**
 * The value of the `verdictFor` annotation on a restrictive policy. The annotation is always written, so that a forged
 * value is overwritten.
 */
const noVerdict = 'none';

/**
 * Returns the hash of the card spec for which an existing policy was opened, or undefined if the policy is restrictive.
 */
export function openedFor({ metadata }: NetworkPolicy): string | undefined {
  const value = metadata.annotations?.[annotations.verdictFor];
  return value === noVerdict ? undefined : value;
}

export interface PolicyFacts {
  readonly card: AgentCard;
  readonly name: string;
  /** The workload's selector, unchanged. */
  readonly podSelector: LabelSelector;
  readonly rules: PolicyRules;
  /** The value of `annotations.verdictFor`. Absent for a restrictive policy. */
  readonly verdictFor?: string | undefined;
  /** The uid of the existing policy, so that the apply fails if the policy was recreated meanwhile. */
  readonly uid?: string | undefined;
}

/**
 * Builds the NetworkPolicy to apply. The card owns it, so the garbage collector deletes it with the card and no
 * finalizer is needed. `blockOwnerDeletion` is not set, because some API servers would then require permission to
 * update the card's finalizers.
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
      annotations: { [annotations.verdictFor]: verdictFor ?? noVerdict },
      ownerReferences: [{ apiVersion, kind: kinds.agentCard.kind, name: cardName, uid: cardUid, controller: true }],
    },
    spec: { podSelector, policyTypes: ['Ingress', 'Egress'], ...rules },
  };
  return { kind: kinds.networkPolicy, body: body as Fragment['body'] };
}

export function policyLabels({ metadata: { name = '' } }: AgentCard): Readonly<Record<string, string>> {
  return { [labels.managedBy]: managedBy, [labels.agentCard]: labelValue(name), [labels.policyType]: policyType };
}
