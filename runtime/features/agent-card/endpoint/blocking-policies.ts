/**
 * Explains why fetching a card timed out, by finding the NetworkPolicies that block the operator's connection to the
 * agent.
 */

import type {
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicyRule,
} from '../../../api/kubernetes.ts';
import { namespaceNameLabel, operatorPodLabels } from '../../../api/names.ts';
import { shortList } from '../../../encoding/sentence.ts';
import { selects } from '../../../workload/selector.ts';

export interface OperatorConnection {
  readonly namespace: string;
  /** The labels of the workload's pod template. */
  readonly labels: Readonly<Record<string, string>>;
  readonly port: number;
  readonly operatorNamespace: string;
}

const maxNamed = 3;

/**
 * Returns a sentence that names the blocking policies and says how to admit the operator. Returns undefined if no
 * policy restricts ingress, or if some policy might admit the operator. Rules with an IP block, a named port or a
 * namespace label cannot be evaluated here, so they are assumed to match.
 */
export function blockingAdvice(policies: readonly NetworkPolicy[], connection: OperatorConnection): string | undefined {
  const restricting = policies.filter(
    ({ spec }) => spec?.policyTypes?.includes('Ingress') === true && selects(spec.podSelector, connection.labels),
  );
  const isAdmitted = restricting.some(({ spec }) => spec?.ingress?.some((rule) => mayAdmit(rule, connection)));
  if (restricting.length === 0 || isAdmitted) return undefined;
  const names = restricting.map(({ metadata }) => metadata.name ?? '').toSorted();
  const subject = `${names.length === 1 ? 'NetworkPolicy' : 'NetworkPolicies'} ${shortList(names, maxNamed)}`;
  const pods = Object.entries(operatorPodLabels).map(([key, value]) => `${key}=${value}`);
  return `${subject} ${names.length === 1 ? 'does' : 'do'} not let the operator in: add one that admits pods with ${pods.join(',')} of namespace ${connection.operatorNamespace} to port ${connection.port}.`;
}

function mayAdmit({ from = [], ports = [] }: NetworkPolicyRule, connection: OperatorConnection): boolean {
  const isPeer = from.length === 0 || from.some((peer) => mayBeOperator(peer, connection));
  return isPeer && (ports.length === 0 || ports.some((port) => mayBePort(port, connection.port)));
}

function mayBeOperator(
  { ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer,
  connection: OperatorConnection,
): boolean {
  if (ipBlock !== undefined) return true;
  if (podSelector !== undefined && !selects(podSelector, operatorPodLabels)) return false;
  if (namespaceSelector === undefined) return connection.namespace === connection.operatorNamespace;
  const { matchLabels = {}, matchExpressions = [] } = namespaceSelector;
  const keys = [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)];
  // Only the name of the operator's namespace is known here, so a selector on any other label might match.
  if (keys.some((key) => key !== namespaceNameLabel)) return true;
  return selects(namespaceSelector, { [namespaceNameLabel]: connection.operatorNamespace });
}

function mayBePort({ protocol = 'TCP', port, endPort }: NetworkPolicyPort, wanted: number): boolean {
  if (protocol !== 'TCP') return false;
  if (typeof port !== 'number') return true;
  return endPort === undefined ? port === wanted : port <= wanted && wanted <= endPort;
}
