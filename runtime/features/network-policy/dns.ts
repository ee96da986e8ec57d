/**
 * Builds the egress rules that let an agent reach the cluster's DNS. Clusters run DNS in different places, so a
 * configured profile selects the peers.
 */

import type { NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicyRule } from '../../api/kubernetes.ts';
import type { DnsProfile, NetworkPolicySection } from '../../config/schema/network-policy.ts';
import { peerOf } from './peers.ts';

/**
 * Port 53 is the Service's port, and OpenShift's DNS pods listen on 5353. Both are allowed, because some network
 * plugins match ports before DNAT and others after it.
 */
const ports: readonly NetworkPolicyPort[] = [53, 5353].flatMap(onBothProtocols);
const servicePort: readonly NetworkPolicyPort[] = onBothProtocols(53);

export const dnsPodLabels = {
  kubeDns: { 'k8s-app': 'kube-dns' },
  cache: { 'k8s-app': 'node-local-dns' },
  openShift: { 'dns.operator.openshift.io/daemonset-dns': 'default' },
} as const;

/** Selects DNS pods by the usual kube-dns label in any namespace, because the namespace differs between clusters. */
const kubeDns = podsLabelled(dnsPodLabels.kubeDns);
/**
 * The node-local DNS cache. Its pods use the host network, where selectors do not match, so it is allowed by address.
 */
const nodeLocal: NetworkPolicyPeer = { ipBlock: { cidr: '169.254.20.10/32' } };
/** The node-local DNS cache when it runs as ordinary pods, as it does with GKE's Dataplane V2. */
const cachePods = podsLabelled(dnsPodLabels.cache);
/** Cloud DNS is served at the address of the metadata server. No other port of that address may be opened. */
const metadataServer: NetworkPolicyPeer = { ipBlock: { cidr: '169.254.169.254/32' } };

interface DnsPeers {
  readonly peers: readonly NetworkPolicyPeer[];
  /** Peers that are allowed only on port 53. */
  readonly onServicePort?: readonly NetworkPolicyPeer[];
}

const profiles: Readonly<Record<DnsProfile, DnsPeers>> = {
  default: { peers: [kubeDns, nodeLocal] },
  openshift: {
    peers: [
      {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'openshift-dns' } },
        podSelector: { matchLabels: dnsPodLabels.openShift },
      },
      nodeLocal,
    ],
  },
  'node-local': { peers: [kubeDns, cachePods, nodeLocal] },
  'cloud-dns': { peers: [kubeDns, cachePods, nodeLocal], onServicePort: [metadataServer] },
};

/**
 * Every rule names its peers, because a rule with only ports allows all destinations or, with some network plugins,
 * none.
 */
export function dnsRules({ profile, peers: more }: NetworkPolicySection['dns']): readonly NetworkPolicyRule[] {
  const { peers, onServicePort } = profiles[profile];
  return [
    { ports, to: [...peers, ...more.map(peerOf)] },
    ...(onServicePort === undefined ? [] : [{ ports: servicePort, to: onServicePort }]),
  ];
}

function onBothProtocols(port: number): readonly NetworkPolicyPort[] {
  return [
    { protocol: 'UDP', port },
    { protocol: 'TCP', port },
  ];
}

function podsLabelled(matchLabels: Readonly<Record<string, string>>): NetworkPolicyPeer {
  return { namespaceSelector: {}, podSelector: { matchLabels } };
}
