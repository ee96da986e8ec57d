/**
 * Builds the peers of an agent's NetworkPolicy. A pod must match all selectors of a peer, and any one peer of a rule.
 */

import type { LabelSelector, NetworkPolicyPeer, NetworkPolicyPort } from '../../api/kubernetes.ts';
import { labels, operatorPodLabels } from '../../api/names.ts';
import type { Peer, PeerOnPorts } from '../../config/schema/network-policy.ts';

/** Selects the pods of verified agents in every namespace. Only the operator may set this label. */
export const verifiedAgents: NetworkPolicyPeer = {
  namespaceSelector: {},
  podSelector: { matchLabels: { [labels.signatureVerified]: 'true' } },
};

/** Selects the operator's pods, which fetch the cards, and no other pod in their namespace. */
export function operatorPods(namespace: string): NetworkPolicyPeer {
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector: { matchLabels: operatorPodLabels },
  };
}

/**
 * Converts a configured peer to the form that the API server stores, without empty lists and maps. Otherwise the stored
 * policy would always seem to have drifted.
 */
export function peerOf({ namespaceSelector, podSelector, ipBlock }: Peer): NetworkPolicyPeer {
  return {
    ...(namespaceSelector === undefined ? {} : { namespaceSelector: selectorOf(namespaceSelector) }),
    ...(podSelector === undefined ? {} : { podSelector: selectorOf(podSelector) }),
    ...(ipBlock === undefined ? {} : { ipBlock: withoutEmpty(ipBlock) }),
  };
}

/**
 * Returns the ports of a configured peer. An empty list means all ports. The default protocol is filled in, as the API
 * server would do.
 */
export function portsOf({ ports = [] }: PeerOnPorts): readonly NetworkPolicyPort[] {
  return ports.map(({ protocol = 'TCP', ...rest }) => ({ protocol, ...rest }));
}

function selectorOf({ matchLabels, matchExpressions }: NonNullable<Peer['podSelector']>): LabelSelector {
  return withoutEmpty({ matchLabels, matchExpressions: matchExpressions?.map(withoutEmpty) });
}

function withoutEmpty<T extends object>(value: T): T {
  const kept = Object.entries(value).filter(([, each]) => each !== undefined && !isEmpty(each));
  return Object.fromEntries(kept) as T;
}

function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0;
}
