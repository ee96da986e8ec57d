/** What to do about each refusal of a call. A new reason does not compile until it has a remedy here. */

import type { InboundRefusal } from '../../sidecar/inbound/refusals.ts';
import type { OutboundRefusal } from '../../sidecar/outbound/refusals.ts';
import type { Meanings } from './meanings.ts';

/** The remedy for an agent that calls without its caller's token. */
export const passOnHeader =
  'In its code, pass on the `Authorization` header of the request that it serves, as in [the recipes](../calling-for-a-user.md).';

export const inboundRemedies: Meanings<InboundRefusal> = {
  'no-token': `Send the header \`Authorization: Bearer TOKEN\`. If the caller is an agent, it did not forward its user's token. ${passOnHeader}`,
  preflight:
    "If web pages call this agent, set `identity.corsPreflights: allow` in its namespace's defaults. The application must then [answer preflights](../sidecar.md#open-paths).",
  scheme: 'Send the access token as `Authorization: Bearer TOKEN`. Basic and other schemes are not accepted.',
  'malformed-header':
    'Send exactly one header `Authorization: Bearer TOKEN`. The usual causes are an empty variable and the word `Bearer` written twice.',
  'too-large': 'Put fewer roles and groups in the token, so that it has at most 16,384 characters.',
  malformed:
    "Send the whole `access_token` of the issuer's answer. It must be a JWT; an API key or opaque token cannot be checked.",
  algorithm: "Set the realm's signature algorithm to `RS256`. RS, PS and ES (256 to 512) and EdDSA are accepted.",
  type: "Send the `access_token` of the issuer's answer. Its header must have the `typ` `JWT` or `at+jwt`.",
  'key-unknown':
    'Get a new token, because the issuer no longer publishes the key of this one. If new tokens fail too, `identity.jwksUrl` names another realm.',
  signature: 'Get a new token and send it unchanged. This one was cut or edited after it was signed.',
  claims: 'Make the issuer put `iss` and `exp` in its access tokens, and write times as numbers.',
  issuer:
    "Get the token from the issuer that `rossoctl why NAME` prints. If it is the same provider under another address, set [`identity.issuer`](../sidecar.md#identity-provider) to the token's `iss`, including any final slash.",
  expired: 'Get a new token. If new tokens are refused too, `rossoctl doctor` compares the clocks.',
  'not-yet-valid':
    "Synchronize the clocks of the agent's node and of the identity provider. `rossoctl doctor` shows how far they differ.",
  'token-use': "Send the `access_token` of the issuer's answer, not its `id_token` or `refresh_token`.",
  bound: "Turn off DPoP or certificate binding for the caller's OAuth client, so that it gets plain bearer tokens.",
  audience:
    "Get a token for one of this agent's [audiences](../sidecar.md#audiences), which `rossoctl why NAME` prints. If the caller is an agent, write it as the `audience` of its route.",
  path: 'Send the path in its plain form, without escaped slashes, dots or other ambiguous encodings.',
  'mtls-required':
    'Call over [mutual TLS](../mutual-tls.md). If the caller is an agent, set `mtls: required` on its route to this one.',
  'no-audience':
    "Name an [audience](../sidecar.md#audiences) in `spec.identity.allowedAudiences` of this agent's AgentRuntime.",
  'identity-pending':
    'The agent has no [OAuth client](../sidecar.md#client-credentials) yet. `rossoctl status` says what it is waiting for.',
  'keys-unavailable':
    'The pod cannot fetch the [keys of the identity provider](sidecar.md#degraded-checks). `rossoctl status` names the address and the error.',
};

export const outboundRemedies: Meanings<OutboundRefusal> = {
  authority: "Remove the agent's own `Host` header, so that its HTTP client writes the host of the URL.",
  'several-authorizations':
    "Send only one `Authorization` header. The usual cause is a client that adds an API key beside the caller's token.",
  denied:
    'A [route](../sidecar.md#routes) with `action: deny` matches this host. Ask whoever wrote it before you change it.',
  'no-token': `The agent sent no user's token. ${passOnHeader} For calls on its own behalf, set \`noToken: client-credentials\` on the route.`,
  'no-route':
    "Add a [route](../sidecar.md#routes), with the host spelt as the agent calls it. If the host does not need the user's identity, do not send it the `Authorization` header.",
  expired:
    "The agent's task outlasted its caller's token. Set `spec.identity.taskMinutes` of its AgentRuntime above the length of its [longest task](../long-tasks.md).",
  'task-limit': 'Raise `spec.identity.taskMinutes` of the AgentRuntime above the length of its longest task.',
  'task-logged-out':
    'The user must log in and start the task again. A task ends when its user logs out or the session reaches its maximum age.',
  'task-not-renewed':
    'Read the log of the container `envoy-proxy`, which has the answer of the identity provider to the renewal.',
  refused:
    'Have the user log in again, because the session has probably ended. If new tokens fail too, give Keycloak [a fixed hostname](../sidecar.md#identity-provider).',
  forbidden:
    "Get the user's token with this agent's client ID among its [audiences](../sidecar.md#audiences), because Keycloak exchanges no other. If it has that, the field `answered` in the log of `envoy-proxy` has Keycloak's reason.",
  misconfigured:
    "Change the setting that the description names. A route's audience must be the client ID of the called side. It needs that side's [consent](../identity.md#let-an-agent-call-another) or, with clients of your own, [a mapper](../own-clients.md#audiences).",
  unavailable:
    'Try again in a few seconds. If it lasts, `rossoctl doctor` says whether the identity provider is up and can be reached.',
  itself: 'Call `localhost` for a server in the same pod. Such calls bypass the sidecar and need no token.',
  loop: "In mode `proxy-sidecar`, call the application's own port instead of the proxy's.",
  'not-a-tunnel': 'In mode `proxy-sidecar`, make the HTTP client open a tunnel (`CONNECT`) for `https://` URLs.',
  'mtls-unavailable':
    'The pod has no [SPIFFE identity](sidecar.md#degraded-checks), which this host needs for mutual TLS. `rossoctl status` says why.',
  unresolved:
    "Correct the host name in the agent's URL; a Service is `NAME.NAMESPACE.svc`. If the name is right, the pod cannot reach the cluster's DNS.",
};

export const sharedRemedies = {
  closed:
    'Ask whoever put the agent in [quarantine](sidecar.md#quarantine) to release it. `rossoctl status` shows the reason that they gave.',
};

/** These refusals come from the limits and failures of the external processor, in either direction. */
const proxyRemedies = {
  deadline:
    'Try again. If it lasts, the identity provider or DNS is slow, which `rossoctl doctor` checks, or `envoy-proxy` needs more CPU.',
  overload:
    'Send fewer calls at once. If there are few, they are waiting for the identity provider or DNS, which `rossoctl doctor` checks.',
  'internal-error': 'This is a bug in the sidecar. Report it with the log of `envoy-proxy`.',
  'headers-too-large': 'Send fewer headers, or smaller tokens and cookies.',
};

const remedies = {
  inbound: new Map(Object.entries({ ...inboundRemedies, ...sharedRemedies, ...proxyRemedies })),
  outbound: new Map(Object.entries({ ...outboundRemedies, ...sharedRemedies, ...proxyRemedies })),
};

/** Returns the remedy in Markdown, or undefined if this release does not know the reason. It may be spelt with dashes or underscores. */
export function refusalRemedy(direction: keyof typeof remedies, reason: string): string | undefined {
  return remedies[direction].get(reason.replaceAll('_', '-'));
}
