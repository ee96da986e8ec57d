/** What the conditions of an AgentCard mean, and what to do. */

import type { agentCardReasons } from '../../api/conditions.ts';
import { anyTargetKind } from '../../api/kinds.ts';
import type { ConditionMeanings } from './meanings.ts';

const noWorkload = 'There is no workload to select pods by; see `Synced`.';

/** The rest of `Verified` are the reasons why a signature does not verify. */
export const agentCardMeanings: ConditionMeanings<typeof agentCardReasons> = {
  Synced: {
    about: 'Whether the card was fetched at the last attempt. A failed fetch keeps the last card.',
    reasons: {
      CardSynced: 'The card is served; the message says at which path and through what.',
      DuplicateTarget:
        'Another AgentCard for this workload comes first: hand-made before generated, then the older. Delete one of the two; a generated one goes by itself unless somebody else has written its spec.',
      WorkloadNotFound: 'The target does not exist in this namespace. Create it, or correct `spec.targetRef`.',
      WorkloadUnavailable:
        'The operator may not read objects of this kind. Give its account the right that the message names.',
      TargetUnsupported: `The target must be a ${anyTargetKind}.`,
      NotAgentWorkload:
        'The workload is not labelled `rossoctl.io/type: agent`. Create an AgentRuntime of type `agent` for it, or delete the AgentCard; where there is one, its condition `Ready` says why the workload is not enrolled.',
      NoProtocol:
        'The workload has no label `protocol.rossoctl.io/<name>`. Set it on the workload, not on its pods, or delete the AgentCard.',
      WorkloadNotReady: 'No pod of it is ready. `kubectl get pods` shows why.',
      ServiceNotFound:
        'Nothing says where the card is served. Name a port `a2a`, or set annotation `rossoctl.io/port` on the Service. Or the annotation `rossoctl.io/card-path` is invalid.',
      Fetching: 'It has not been fetched yet; wait.',
      ConnectionFailed:
        'The connection was refused, reset, or did not speak HTTP. Look at the port and at network policies: the operator must get in.',
      Timeout:
        'There was no complete answer in time. Where NetworkPolicies keep the operator out, the message names them and says [what to add](../troubleshooting.md#calls-time-out).',
      TooLarge: 'Card or headers exceed the limit (1 MiB, 16 KiB), or come in thousands of pieces or interim answers.',
      NotJSON: 'The response is not JSON; the message says what is wrong, and where.',
      NotACard: 'JSON, but no object; or a member occurs twice; or it is nested deeper than 64 levels.',
      Redirected: 'It redirects to another host, or too often. Serve the card where it is asked for.',
      HTTPStatus:
        'Another status than 200; the message says which. If the card is at another path, set annotation `rossoctl.io/card-path` on the pod template.',
    },
  },
  Verified: {
    about:
      'Whether the card is signed by a permitted identity. Present only where signatures are verified. The words of metrics and of `rossoctl verify` are in the second column.',
    reasons: {
      SignatureVerified: 'A signature is good, its chain trusted, and its identity may sign.',
      NotFetched: 'There is no card to judge; see `Synced`.',
      Quarantined: 'The agent is closed by `rossoctl quarantine`. Its card is judged again after `rossoctl release`.',
      ContactLost: 'The agent has not served its card for too long; see `Synced`.',
      TrustBundleUnavailable:
        'The bundle does not exist, holds nothing to trust, or may not be read. The message says what was looked for.',
      NotBound:
        'The signature is good, the identity is not one that may sign; see `Bound`, or the trust domain. The event is `BindingFailed`.',
    },
  },
  Bound: {
    about:
      "Whether the signer is permitted to sign this card. Present where `spec.identityBinding` is, and everywhere when the install's scope is `workload`.",
    reasons: {
      Bound: 'The signer is permitted.',
      TrustDomainMismatch:
        'It is of another trust domain. Sign with an SVID of the one that the message names, or name the other in `spec.identityBinding.trustDomain`.',
      WorkloadMismatch: "It is another workload's. Sign with the workload's own SVID, or check its ServiceAccount.",
      NoIdentity: 'No signature is good, so there is no identity to compare; see `Verified`.',
    },
  },
  Ready: {
    about: 'Whether the card can be relied on.',
    reasons: {
      CardReady:
        'It was fetched and, where signatures are verified, is verified; in audit mode the message says when it is not.',
      NotSynced: 'See `Synced`.',
      NotVerified: 'See `Verified`.',
      CardTooLarge: 'It is larger than 256 KiB and not stored. Make it smaller.',
    },
  },
  Reachable: {
    about:
      'Present, and False, only if a URL in the card cannot lead other pods to the agent. The message names the address to advertise. It affects neither `Ready` nor the verdict.',
    reasons: {
      LocalAddress: 'The host is `0.0.0.0`, `[::]`, `localhost` or a loopback address, so each caller calls itself.',
      PortNotServed: 'The host is a Service of the agent, and that Service does not have the port.',
      InvalidUrl: 'The URL is relative, or has no valid host and port.',
    },
  },
  NetworkPolicyReady: {
    about:
      'Whether the NetworkPolicy of the workload follows the verdict. Present only where [network policies](../network-policies.md) are enforced, on the card that counts for its workload. `True` says that the policy is stored, not that the network plugin applies it: [EKS and others do not by default](../network-policies.md#where-policies-take-effect).',
    reasons: {
      Permissive:
        'The policy is there, open among verified agents. The message names what other NetworkPolicies open besides.',
      Restrictive:
        'The policy is there and closed; the message says why. `False`: another NetworkPolicy opens the same pods, since policies add up, and the message says which one admits whom. Narrow its selector or its rules.',
      NameTaken:
        "A NetworkPolicy of that name is not the operator's; it is left as it is, and the agent is as open as it says. Rename or delete it.",
      Unenforced:
        "A NetworkPolicy of that name looks like the operator's, but the API server has no record of that: it was restored or copied. It is left as it is, and the agent is as open as it says. Delete it.",
      NameHeld:
        "The policy still selects the pods of another card's workload. This is temporary; if it lasts, look at the card that the message names.",
      SelectsOperator: "The workload selects the operator's own pods, which are never cut off. Change its selector.",
      NoPodSelector: 'A CronJob, or an empty selector: a policy would select nothing, or the whole namespace.',
      HostNetwork:
        "Its pods use the host's network, where no NetworkPolicy applies: the policy is written and stops nothing. Remove `hostNetwork`.",
      TargetNotFound: noWorkload,
      TargetUnavailable: noWorkload,
      TargetUnsupported: noWorkload,
      ConfigInvalid:
        'The configuration is invalid and no good one is known: an open policy stays as it is, a closed one stays closed. Correct what the message names.',
    },
  },
};
