/** What to do about each refusal of a call. A new reason does not compile until it has a remedy here. */

import type { InboundRefusal } from '../../sidecar/inbound/refusals.ts';
import type { OutboundRefusal } from '../../sidecar/outbound/refusals.ts';
import type { Meanings } from './meanings.ts';

export const inboundRemedies: Meanings<InboundRefusal> = {
  'no-token': 'Send a token, or [open the path](../sidecar.md#open-paths).',
  preflight: '[Allow preflights](../sidecar.md#open-paths) if web pages call this agent.',
  scheme: 'Send a bearer token instead of Basic or another scheme.',
  'malformed-header': 'Check for a duplicate header or an empty token.',
  'too-large': 'Put fewer roles and groups in the token.',
  malformed: 'Check for an opaque or truncated token.',
  algorithm: "Set the realm's algorithm to RS, PS or ES (256 to 512), or EdDSA.",
  type: 'Use a token whose `typ` is `JWT` or `at+jwt`.',
  'key-unknown': 'Get a new token after a key rotation. Check that `identity.jwksUrl` names the right realm.',
  signature: 'Send the token unmodified.',
  claims: "Correct the issuer's token format.",
  issuer: 'Compare `iss` with [`identity.issuer`](../sidecar.md#identity-provider), including any final slash.',
  expired: 'Get a new token, and check the clocks.',
  'not-yet-valid': 'Check the clocks of the nodes and of Keycloak.',
  'token-use': 'Send the access token.',
  bound: 'Turn off DPoP or certificate binding for the client.',
  audience:
    "If an agent called, correct the `audience` of its [route](../sidecar.md#routes) to this one. For another caller, check its mapper in Keycloak and this agent's [audiences](../sidecar.md#audiences).",
  path: 'Remove ambiguous encodings from the path.',
  'mtls-required': 'Turn on [mutual TLS](../sidecar.md#mutual-tls) for the caller, or use `permissive` here.',
  'no-audience': 'Set an [audience](../sidecar.md#audiences).',
  'identity-pending': 'Set an audience, or provide [client credentials](../sidecar.md#client-credentials).',
  'keys-unavailable': 'See the check [`issuer-keys`](sidecar.md#degraded-checks).',
};

export const outboundRemedies: Meanings<OutboundRefusal> = {
  authority: "Correct the agent's `Host` header.",
  'several-authorizations': "Send one header, and no second credential beside the caller's token.",
  denied: 'Check the routes with `action: deny`.',
  'no-token': "Forward the caller's token, or set `noToken` on the route.",
  'no-route': 'Add a [route](../sidecar.md#routes), or do not send the token.',
  expired: 'Use longer token lifetimes, or `noToken: client-credentials`.',
  refused:
    'Check that the session is active, and that Keycloak has [a fixed hostname](../sidecar.md#identity-provider).',
  forbidden: "Check that the token's audience includes the agent's client, the user's consent, and Keycloak's events.",
  misconfigured:
    'Check that a [route](../sidecar.md#routes) has this host. Where the operator registers clients, the condition `AudiencesGranted` then says whether its audience is granted. Otherwise check that the client has token exchange turned on, and that the audience is a client of the realm.',
  unavailable: "Check Keycloak and the agent's [client credentials](../sidecar.md#client-credentials).",
  itself: 'Send no token on calls within the pod.',
  loop: "In mode `proxy-sidecar`: call the application's port.",
  'not-a-tunnel': 'In mode `proxy-sidecar`: configure the HTTP client to tunnel HTTPS.',
  'mtls-unavailable': 'See the check [`spiffe-identity`](sidecar.md#degraded-checks), or set `mtls: none`.',
  unresolved: "Check the host name and the pod's DNS.",
};

export const sharedRemedies = {
  closed: "See the AgentRuntime's condition `Quarantined`, and [what a closed pod does](sidecar.md#quarantine).",
};

/** Refusals by the processor itself, whatever the rules say. */
const proxyRemedies = {
  deadline: 'Check Keycloak, DNS and CPU throttling.',
  overload: 'Look for a flood; check Keycloak and DNS.',
  'internal-error': 'Report it with the log of `envoy-proxy`.',
  'headers-too-large': 'Use smaller tokens and cookies.',
};

const remedies = {
  inbound: new Map(Object.entries({ ...inboundRemedies, ...sharedRemedies, ...proxyRemedies })),
  outbound: new Map(Object.entries({ ...outboundRemedies, ...sharedRemedies, ...proxyRemedies })),
};

/** In Markdown. The reason may have dashes or underscores. Undefined for one that this release does not know. */
export function refusalRemedy(direction: keyof typeof remedies, reason: string): string | undefined {
  return remedies[direction].get(reason.replaceAll('_', '-'));
}
