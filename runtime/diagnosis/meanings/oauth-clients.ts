/** What the conditions about an AgentRuntime's OAuth client mean, and what to do. */

import type { agentRuntimeReasons, clientConditionTypes } from '../../api/conditions.ts';
import type { ConditionMeanings } from './meanings.ts';

type Reasons = Pick<typeof agentRuntimeReasons, (typeof clientConditionTypes)[number]>;

export const oauthClientMeanings: ConditionMeanings<Reasons> = {
  ClientRegistered: {
    about:
      "Whether the operator has registered the workload's [OAuth client](../identity.md). Present only where the platform has a registrar. It stays `True` while the identity provider is down, and is `Unknown` if a registered client cannot be checked for another reason.",
    reasons: {
      Registered:
        'The client exists as the operator states it. `status.identity.clientId` is the audience of tokens for the workload.',
      SharedIdentity:
        'Workloads with one ServiceAccount share a client, so a token for one is good for all, and `callers` that allow one allow all. Give each its own `serviceAccountName`; the operator creates the account.',
      IssuerDiffers:
        'The provider calls itself something other than `identity.issuer`, so tokens are refused. Correct that setting, or start Keycloak with `--hostname` and `--hostname-backchannel-dynamic=true`.',
      RealmNotServed: 'No registrar serves this realm for this namespace. Add one, or create the client yourself.',
      ClientPending: 'The client waits for its turn, or the identity provider has asked the operator to slow down.',
      ProviderUnavailable:
        'The identity provider does not answer or fails, or a proxy refuses its admin API. The operator tries again by itself. Its event is a warning only if the client was registered before.',
      LoginRefused:
        "The operator cannot log in with the registrar's account. The message names the Secret or the right to correct.",
      RightMissing: "The registrar's service account lacks the role `manage-clients` of the client `realm-management`.",
      RealmMissing: 'The realm does not exist. `rossoctl prepare-realm` creates it.',
      ClientRefused:
        "A client policy of the realm refuses the client, in the words of the message; or the SPIFFE trust domain is not the platform's.",
      ClientDisabled:
        'Somebody has [disabled the client](../identity.md#stop-a-client-after-a-leak) at the identity provider, and the operator leaves it so. With dynamic registration the client may also have been deleted. The message says how to put the workload back to work.',
      ClientTaken:
        'A client with this ID belongs to another install, or to another identity. The operator never changes it.',
      ClientConflict:
        'Another tool keeps changing fields that the operator states. Stop it; the operator puts them back within an hour.',
      ClientIdTooLong:
        'Keycloak takes client IDs of at most 239 characters. Shorten the name of the workload or its ServiceAccount.',
      ClientUnconfirmed:
        'The provider has not confirmed three [dynamic registrations](dynamic-registration.md#registrations-without-an-answer), so the operator sends no more. Delete the clients that they may have made, then remove the annotation that the message names.',
      SecretExpired:
        'The secret of the client has expired, and the operator cannot get a new one: the provider of a dynamically registered client issues none, or somebody else made the Secret. The message says what to do.',
      SecretTaken:
        "Somebody else made the workload's Secret, for another client. Pods go on using it. [Hand it over](../identity.md#adopt-existing-clients), or opt out.",
      SecretForbidden:
        'The API server refuses the Secret, in the words of the message. Where only some namespaces use client secrets, set `oauthClients.writeSecrets` of the platform.',
    },
  },
  AudiencesGranted: {
    about:
      'Whether the client may get tokens for the audiences that its routes name. Present only where it is registered and a route names an audience without scopes.',
    reasons: {
      Granted: 'It may, for all of them.',
      NotGranted:
        "No enrolled workload has this client ID, or its `spec.identity.callers` do not allow this workload. For a client that is no workload, add it to the registrar's `audiences`. Routes are shared by a namespace, so this is no trouble until the agent calls the route's host.",
      NotManaged: 'The identity provider has no interface for granting audiences. Its administrator grants them.',
    },
  },
};
