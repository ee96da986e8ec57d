/** Checks that the agents' NetworkPolicies let them reach the cluster's DNS. */

import { type CheckOutcome, ok, unknown, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { labels, policyType } from '../../api/names.ts';
import type { DnsProfile } from '../../config/schema/network-policy.ts';
import { dnsPodLabels } from '../../features/network-policy/dns.ts';
import { isRunning } from '../../workload/pods.ts';
import { selectorText } from '../../workload/selector.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import type { Cluster } from './check.ts';

const setting = 'networkPolicy.dns';
const noNames = 'so restricted agents cannot resolve names';

/**
 * Compares the configured DNS profile with the DNS pods that are running. Cloud DNS on GKE has no pods, so it cannot be
 * confirmed.
 */
export async function dns(cluster: Cluster): Promise<CheckOutcome> {
  const { reader, operatorNamespace } = cluster;
  if (!(await hasOwnPolicies(cluster)))
    return ok('No agent has a NetworkPolicy of the operator, so none restricts DNS.');
  const { profile, peers } = (await readPlatformSettings(reader, operatorNamespace)).config.networkPolicy.dns;
  if (peers.length > 0)
    return unknown(`${setting}.peers is set. To test it, resolve a name in a restricted agent's pod.`);
  const podsOf = async (matchLabels: Readonly<Record<string, string>>) =>
    (await reader.list(kinds.pod, { labels: selectorText({ matchLabels }) })).filter(isRunning);
  const [openShift, caches, kubeDns] = await Promise.all([
    podsOf(dnsPodLabels.openShift),
    podsOf(dnsPodLabels.cache),
    podsOf(dnsPodLabels.kubeDns),
  ]);
  // A DNS cache on the host network is reached by IP address, which every profile allows.
  const hasCachePods = caches.some(({ spec }) => spec.hostNetwork !== true);
  const [fitting, ...others] = fittingProfiles(openShift.length > 0, hasCachePods, kubeDns.length > 0);
  if (profile === fitting || others.includes(profile))
    return ok(`The profile ${profile} covers the cluster's DNS pods.`);
  if (fitting !== undefined) {
    return warning(
      `The profile ${profile} misses the cluster's DNS pods, ${noNames}. Set ${setting}.profile: ${fitting}.`,
    );
  }
  if (profile === 'cloud-dns')
    return unknown('The cluster has no DNS pods, and nothing shows whether it uses Cloud DNS.');
  return warning(
    `The cluster has no DNS pods that any profile covers, as on EKS Auto Mode, ${noNames}. Add the nameserver of a pod's /etc/resolv.conf to ${setting}.peers.`,
  );
}

export async function hasOwnPolicies({ client, namespace }: Cluster): Promise<boolean> {
  const ours = { namespace, labels: `${labels.policyType}=${policyType}`, metadataOnly: true };
  return (await client.list(kinds.networkPolicy, ours)).items.length > 0;
}

/** Returns the profiles that cover the running DNS pods, the narrowest first. */
function fittingProfiles(isOpenShift: boolean, hasCachePods: boolean, hasKubeDns: boolean): readonly DnsProfile[] {
  if (isOpenShift) return ['openshift'];
  if (hasCachePods) return ['node-local', 'cloud-dns'];
  return hasKubeDns ? ['default', 'node-local', 'cloud-dns'] : [];
}
