/** The admission policy that reserves the label `agent.rossoctl.dev/signature-verified` for the operator. */

import type { Construct } from 'constructs';
import { labels, policies } from '../../runtime/api/names.ts';
import type { OperatorAccount } from '../platform/installs.ts';
import { type LabelField, podResources, workloadResources } from './label-fields.ts';
import { OperatorLabelPolicy } from './operator-label.ts';

export interface SignatureProtectionProps extends OperatorAccount {
  /** Accounts of the cluster's other operators. */
  readonly others: () => readonly OperatorAccount[];
}

/**
 * The policy `signature-label-protection`. It covers pods and every kind that creates pods from a template. Kubernetes'
 * controllers need no exemption, because no template can carry the label for them to copy.
 *
 * The policy applies in all namespaces, including unwatched ones, because NetworkPolicies trust the label wherever a
 * pod runs. A cluster therefore has a single such policy, which lists the operators of all installs. See "What
 * namespaced mode still grants cluster-wide" in docs/decisions.
 */
export class SignatureProtection extends OperatorLabelPolicy {
  constructor(scope: Construct, id: string, { others, ...account }: SignatureProtectionProps) {
    super(scope, id, account, {
      name: policies.signatureProtection,
      label: labels.signatureVerified,
      resources: [...workloadResources, podResources],
      namespaceSelector: {},
      otherOperators: others,
      message: `${labels.signatureVerified} is set by the operator alone: leave it out`,
      messageAt,
    });
  }
}

/** Returns the CEL expression for the error message, which names the label's value, its field and the fix. */
function messageAt({ id, where }: LabelField): string {
  const label = `"the label ${labels.signatureVerified}=" + string(variables.${id}[0])`;
  return `${label} + " on the ${where} may not be set by hand: leave it out, the operator sets it on pods whose signature it has verified"`;
}
