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
        'The client exists with the settings that the operator wants. Tokens for the workload must have `status.identity.clientId` as their audience.',
      SharedIdentity:
        'Several workloads use the same ServiceAccount and so share one client. A token for one of them is valid for all, and `callers` that allow one allow all. Give each workload its own `serviceAccountName`. The operator creates the ServiceAccount.',
      IssuerDiffers:
        'The issuer that the provider reports differs from `identity.issuer`, so its tokens are refused. Correct that setting, or start Keycloak with `--hostname` and `--hostname-backchannel-dynamic=true`.',
      RealmNotServed: 'No registrar serves this realm for this namespace. Add one, or create the client yourself.',
      ClientPending:
        "The client is queued for registration, or the identity provider is limiting the operator's request rate.",
      ProviderUnavailable:
        'The identity provider does not respond or returns errors, or a proxy blocks its admin API. The operator retries. The event is a warning only if the client was registered before.',
      LoginRefused:
        "The operator cannot log in with the registrar's account. The message names the Secret or the permission to correct.",
      RightMissing: "The registrar's service account lacks the role `manage-clients` of the client `realm-management`.",
      RealmMissing: 'The realm does not exist. `rossoctl prepare-realm` creates it.',
      ClientRefused:
        "Either a client policy of the realm rejects the client, and the message quotes it, or the SPIFFE trust domain differs from the platform's.",
      ClientDisabled:
        'Somebody has [disabled the client](../client-secrets.md#stop-a-client-after-a-leak) at the identity provider, and the operator leaves it so. With dynamic registration the client may also have been deleted. The message says how to put the workload back to work.',
      ClientTaken:
        'A client with this ID belongs to another install, or to another identity. The operator never changes it.',
      ClientConflict:
        'Another tool keeps changing fields of the client that the operator manages. Stop that tool. The operator restores the fields within an hour.',
      ClientIdTooLong:
        'Keycloak accepts client IDs of at most 239 characters. Shorten the name of the workload or its ServiceAccount.',
      ClientUnconfirmed:
        'The provider has left three [dynamic registrations](dynamic-registration.md#registrations-without-an-answer) unanswered, so the operator has stopped sending them. Delete any clients that they created, then remove the annotation that the message names.',
      SecretExpired:
        "The client's secret has expired, and the operator cannot get a new one. Either the provider issues no new secrets for dynamically registered clients, or somebody else created the Secret. The message says what to do.",
      SecretTaken:
        "Somebody else created the workload's Secret for another client, and the pods keep using it. [Hand the client over to the operator](../migrate-clients.md#adopt-existing-clients), or opt out of registration.",
      SecretForbidden:
        "The API server refused to let the operator write the Secret, and the message quotes the error. If only some namespaces use client secrets, set the platform's `oauthClients.writeSecrets`.",
    },
  },
  AudiencesGranted: {
    about:
      'Whether the client may get tokens for the audiences that its routes name. Present only where it is registered and a route names an audience without scopes.',
    reasons: {
      Granted: 'The client may get tokens for every audience that its routes name.',
      NotGranted:
        "No enrolled workload has this client ID, or that workload's `spec.identity.callers` does not allow this one. If the target is not a workload, add its client to the registrar's `audiences`. All agents of a namespace share its routes, so this only matters once the agent calls the route's host.",
      NotManaged: 'The identity provider has no API for granting audiences, so its administrator must grant them.',
    },
  },
};
