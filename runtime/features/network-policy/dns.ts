/** Where the cluster's DNS answers, as egress rules: by profile, because clusters place and name it differently. */

import type { NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicyRule } from '../../api/kubernetes.ts';
import type { DnsProfile, NetworkPolicySection } from '../../config/schema/network-policy.ts';
import { peerOf } from './peers.ts';

/** The Service's port and the port of OpenShift's DNS pods. Network plugins differ in whether they match before or after DNAT. */
const ports: readonly NetworkPolicyPort[] = [53, 5353].flatMap(onBothProtocols);
const servicePort: readonly NetworkPolicyPort[] = onBothProtocols(53);

export const dnsPodLabels = {
  kubeDns: { 'k8s-app': 'kube-dns' },
  cache: { 'k8s-app': 'node-local-dns' },
  openShift: { 'dns.operator.openshift.io/daemonset-dns': 'default' },
} as const;

/** The label that DNS pods have had since kube-dns; their namespace is each cluster's own choice. */
const kubeDns = podsLabelled(dnsPodLabels.kubeDns);
/** The address of the node-local cache, whose pods are on the host's network, where no selector finds them. */
const nodeLocal: NetworkPolicyPeer = { ipBlock: { cidr: '169.254.20.10/32' } };
/** The same cache as ordinary pods, as GKE's Dataplane V2 runs it. */
const cachePods = podsLabelled(dnsPodLabels.cache);
/** Cloud DNS answers at the address of the metadata server, of which no other port may be opened. */
const metadataServer: NetworkPolicyPeer = { ipBlock: { cidr: '169.254.169.254/32' } };

interface Places {
  readonly peers: readonly NetworkPolicyPeer[];
  /** Opened on port 53 alone. */
  readonly onServicePort?: readonly NetworkPolicyPeer[];
}

const profiles: Readonly<Record<DnsProfile, Places>> = {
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

/** Every rule names its peers: a rule with only ports allows all destinations or, with some network plugins, none. */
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
