/** Explains each condition of an AgentCard and its reasons. The reference and `rossoctl help` print these texts. */

import type { agentCardReasons } from '../../api/conditions.ts';
import { anyTargetKind } from '../../api/kinds.ts';
import type { ConditionMeanings } from './meanings.ts';

const noWorkload = 'The workload cannot be read, so the policy has no pods to select. See `Synced`.';

/** The further reasons of `Verified`, for signatures that fail verification, are in `signatures.ts`. */
export const agentCardMeanings: ConditionMeanings<typeof agentCardReasons> = {
  Synced: {
    about:
      'Whether the latest attempt to fetch the card succeeded. After a failed attempt, the status keeps the previous card.',
    reasons: {
      CardSynced: 'The agent serves its card. The message names the path, and the Service or pod that answered.',
      DuplicateTarget:
        'Another AgentCard for this workload takes precedence. One that a user created wins over a generated one, and otherwise the older wins. Delete one of the two. The operator deletes a generated one itself, unless somebody has edited its spec.',
      WorkloadNotFound: 'The target does not exist in this namespace. Create it, or correct `spec.targetRef`.',
      WorkloadUnavailable:
        'The operator is not allowed to read objects of this kind. Give its ServiceAccount the permission that the message names.',
      TargetUnsupported: `The target must be a ${anyTargetKind}.`,
      NotAgentWorkload:
        'The workload does not have the label `rossoctl.io/type: agent`. Create an AgentRuntime of type `agent` for it, or delete the AgentCard. If the AgentRuntime exists, its condition `Ready` says why the workload is not enrolled.',
      NoProtocol:
        'The workload has no label `protocol.rossoctl.io/<name>`. Set it on the workload, not on its pods, or delete the AgentCard.',
      WorkloadNotReady: "None of the workload's pods is ready. `kubectl get pods` shows why.",
      ServiceNotFound:
        'The operator cannot tell where the card is served. Name a port `a2a`, or set the annotation `rossoctl.io/port` on the Service. This reason also appears if the annotation `rossoctl.io/card-path` is invalid.',
      Fetching: 'The first fetch has not finished yet.',
      ConnectionFailed:
        'The connection was refused or reset, or the server did not speak HTTP. Check the port, and that network policies let the operator in.',
      Timeout:
        'The agent did not send a complete response in time. If NetworkPolicies block the operator, the message names them and says [what to add](../troubleshooting.md#calls-time-out).',
      TooLarge:
        'The card is larger than 1 MiB or the headers are larger than 16 KiB, or the response came in thousands of small chunks or interim responses.',
      NotJSON: 'The response is not JSON. The message says what is wrong, and where.',
      NotACard:
        'The response is JSON, but it is not an object, has a duplicate member, or is nested deeper than 64 levels.',
      Redirected:
        'The agent redirects to another host, or too many times. Serve the card at the path that is requested.',
      HTTPStatus:
        'The response has a status other than 200, which the message names. If the card is at another path, set the annotation `rossoctl.io/card-path` on the pod template.',
    },
  },
  Verified: {
    about:
      'Whether the card is signed by a permitted identity. The condition is present only if the install verifies signatures. The second column gives the spelling that metrics and `rossoctl verify` use.',
    reasons: {
      SignatureVerified:
        'A signature is valid, its certificate chain is trusted, and its identity is permitted to sign the card.',
      NotFetched: 'There is no card to verify. See `Synced`.',
      Quarantined:
        'The agent was closed by `rossoctl quarantine`. Its card is verified again after `rossoctl release`.',
      ContactLost:
        'The agent has not served its card for so long that the last verdict no longer counts. See `Synced`.',
      TrustBundleUnavailable:
        'The trust bundle does not exist, contains no trusted certificate, or cannot be read by the operator. The message says where the operator looked.',
      NotBound:
        'The signature is valid, but its identity is not permitted to sign this card. See `Bound`, or check the trust domain. The event has the reason `BindingFailed`.',
    },
  },
  Bound: {
    about:
      "Whether the signer is permitted to sign this card. The condition is present if the card has `spec.identityBinding`, and on every card if the install's scope is `workload`.",
    reasons: {
      Bound: 'The signer is permitted.',
      TrustDomainMismatch:
        "The signer belongs to another trust domain. Sign with an SVID of the trust domain that the message names, or put the signer's trust domain in `spec.identityBinding.trustDomain`.",
      WorkloadMismatch:
        "The signer is another workload. Sign with this workload's own SVID, or check its ServiceAccount.",
      NoIdentity: 'No signature is valid, so there is no identity to compare. See `Verified`.',
    },
  },
  Ready: {
    about: 'Whether the card can be relied on.',
    reasons: {
      CardReady:
        'The card was fetched and, if the install verifies signatures, it is verified. In audit mode an unverified card is ready too, and the message says so.',
      NotSynced: 'See `Synced`.',
      NotVerified: 'See `Verified`.',
      CardTooLarge: 'The card is larger than 256 KiB, so it is not stored. Make it smaller.',
    },
  },
  Reachable: {
    about:
      'This condition appears, as `False`, only if other pods cannot reach the agent at a URL in its card. The message names the address to advertise. It affects neither `Ready` nor `Verified`.',
    reasons: {
      LocalAddress: 'The host is `0.0.0.0`, `[::]`, `localhost` or a loopback address, so each caller calls itself.',
      PortNotServed: 'The host is a Service of the agent, and that Service does not have the port.',
      InvalidUrl: 'The URL is relative, or has no valid host and port.',
    },
  },
  NetworkPolicyReady: {
    about:
      "Whether the workload's NetworkPolicy matches the verification result. The condition is present only if [network policies](../network-policies.md) are enforced, and only on the card that takes precedence for its workload. `True` means that the policy is stored. It does not show that the network plugin applies it, and [EKS and others do not by default](../network-policies.md#where-policies-take-effect).",
    reasons: {
      Permissive:
        'The policy exists and allows traffic between verified agents. If other NetworkPolicies allow more, the message names them.',
      Restrictive:
        'The policy exists and isolates the agent, and the message says why. The status is `False` if another NetworkPolicy allows traffic to the same pods, because policies are additive. The message then names that policy. Narrow its selector or its rules.',
      NameTaken:
        'Somebody else created a NetworkPolicy with the name that the operator needs. The operator does not change it, so that policy decides who reaches the agent. Rename or delete it.',
      Unenforced:
        "A NetworkPolicy looks like the operator's, but the API server has no record that the operator wrote it, so it was restored or copied. The operator does not change it, so that policy decides who reaches the agent. Delete it.",
      NameHeld:
        "The policy with this name still selects the pods of another card's workload. This is temporary. If it lasts, check the card that the message names.",
      SelectsOperator:
        "The workload's selector also matches the operator's own pods, which are never isolated. Change the selector.",
      NoPodSelector:
        'The workload is a CronJob or has an empty selector, so a policy would select either no pod or the whole namespace.',
      HostNetwork:
        "The pods use the host's network, to which NetworkPolicies do not apply. The policy exists but blocks nothing. Remove `hostNetwork`.",
      TargetNotFound: noWorkload,
      TargetUnavailable: noWorkload,
      TargetUnsupported: noWorkload,
      ConfigInvalid:
        'The configuration is invalid, and the operator has no earlier valid version of it. An open policy is left unchanged, and a closed one stays closed. Correct the value that the message names.',
    },
  },
};
