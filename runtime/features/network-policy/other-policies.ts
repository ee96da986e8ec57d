/**
 * Describes, for the condition's message, the traffic that other NetworkPolicies allow beyond the agent's own policy.
 * Policies are additive, so any of them can undo a restriction.
 */

import type { LabelSelector, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyRule } from '../../api/kubernetes.ts';
import { canonicalJson } from '../../encoding/canonical-json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { shortList } from '../../encoding/sentence.ts';
import { isEverything, selectorText, selects } from '../../workload/selector.ts';
import type { PolicyRules } from './policies.ts';

/** Returns whether the policy selects pods with these labels. */
export function selectsPods({ spec }: NetworkPolicy, labels: Readonly<Record<string, string>>): boolean {
  return spec !== undefined && selects(spec.podSelector, labels);
}

const maxNamed = 3;

/**
 * Returns a clause such as "NetworkPolicy allow-all also admits everybody" for each policy that allows more than `own`,
 * or undefined if none does. Egress rules for DNS only are ignored, because nearly every default-deny namespace has
 * one.
 */
export function othersOpen(others: readonly NetworkPolicy[], own: PolicyRules): string | undefined {
  const sentences = others
    .toSorted((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1))
    .map((policy) => describeExtraTraffic(policy, own))
    .filter((text) => text !== undefined);
  const more = sentences.length > maxNamed ? ` and ${sentences.length - maxNamed} more do` : '';
  return sentences.length === 0 ? undefined : `${sentences.slice(0, maxNamed).join(', ')}${more}`;
}

function describeExtraTraffic({ metadata, spec }: NetworkPolicy, own: PolicyRules): string | undefined {
  const { ingress = [], egress = [], policyTypes = [] } = spec ?? {};
  const from = policyTypes.includes('Ingress') ? added(ingress, own.ingress, 'from') : [];
  const to = policyTypes.includes('Egress') ? added(egress, own.egress, 'to') : [];
  const clauses = [
    ...(from.length === 0 ? [] : [`admits ${listed(from)}`]),
    ...(to.length === 0 ? [] : [`lets it reach ${listed(to)}`]),
  ];
  return clauses.length === 0 ? undefined : `NetworkPolicy ${metadata.name ?? ''} also ${clauses.join(' and ')}`;
}

type Side = 'from' | 'to';

/**
 * Describes the peers that `rules` allow and `own` does not. A rule in `own` that is limited to some ports does not
 * count as allowing its peers.
 */
function added(rules: readonly NetworkPolicyRule[], own: readonly NetworkPolicyRule[], side: Side): readonly string[] {
  if (own.some((rule) => isOpen(rule, side))) return [];
  const known = new Set(
    own
      .filter(({ ports }) => ports === undefined)
      .flatMap((rule) => rule[side] ?? [])
      .map(textOf),
  );
  const texts = rules
    .filter((rule) => side === 'from' || !isForDns(rule))
    .flatMap((rule) => {
      const peers = rule[side] ?? [];
      const addedPeers = peers.filter((peer) => !known.has(textOf(peer))).map((peer) => nameOf(peer, side));
      return (peers.length === 0 ? [everyone[side]] : addedPeers).map((name) => `${name}${onPorts(rule)}`);
    });
  return [...new Set(texts)];
}

const textOf = (peer: NetworkPolicyPeer): string => canonicalJson(peer);

/** Returns whether the rule allows every peer on every port. */
function isOpen(rule: NetworkPolicyRule, side: Side): boolean {
  return (rule[side] ?? []).length === 0 && (rule.ports ?? []).length === 0;
}

function isForDns({ ports = [] }: NetworkPolicyRule): boolean {
  return (
    ports.length > 0 && ports.every(({ port, endPort }) => (port === 53 || port === 5353) && endPort === undefined)
  );
}

const everyone = { from: 'everybody', to: 'everything' } as const;

function nameOf({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer, side: Side): string {
  if (ipBlock !== undefined) return blockText(ipBlock, side);
  const pods =
    podSelector === undefined || isEverything(podSelector) ? 'all pods' : `pods with ${selected(podSelector)}`;
  if (namespaceSelector === undefined) return `${pods} of its namespace`;
  return isEverything(namespaceSelector)
    ? `${pods} of all namespaces`
    : `${pods} of namespaces with ${selected(namespaceSelector)}`;
}

function blockText({ cidr, except = [] }: NonNullable<NetworkPolicyPeer['ipBlock']>, side: Side): string {
  if (except.length > 0) return `${cidr} without ${listed(except)}`;
  return cidr === '0.0.0.0/0' ? everyone[side] : cidr;
}

/** The text is truncated, because a selector may list any number of values. */
const selected = (selector: LabelSelector): string => plainText(selectorText(selector), 200);

function onPorts({ ports = [] }: NetworkPolicyRule): string {
  const named = ports.map(({ port, endPort, protocol = 'TCP' }) => {
    const range = endPort === undefined ? String(port ?? 'all') : `${port}-${endPort}`;
    return protocol === 'TCP' ? range : `${protocol} ${range}`;
  });
  return named.length === 0 ? '' : ` on port ${listed(named)}`;
}

/** Lists the first three texts and counts the rest, as in "a, b, c and 2 more". */
export function listed(texts: readonly string[]): string {
  return shortList(texts, maxNamed);
}
