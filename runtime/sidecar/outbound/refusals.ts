/**
 * Lists the HTTP status, error code and description of each reason for refusing an outbound request, and builds the
 * refusal that the agent receives.
 */

import type { CallRefusal } from '../decision.ts';

/** The reasons for refusing an outbound request. They are also used as metric labels. */
export type OutboundRefusal = keyof typeof rows;

const rows = {
  authority: {
    status: 400,
    error: 'invalid_request',
    description: 'the header "Host" must be a host name with an optional port',
  },
  'several-authorizations': {
    status: 400,
    error: 'invalid_request',
    description: 'the request has more than one header "Authorization"',
  },
  denied: { status: 403, error: 'route_denied', description: 'the routes of this agent do not let it call this host' },
  'no-token': {
    status: 401,
    error: 'missing_token',
    description:
      'the agent sent no token to a host whose route needs one: pass on the header "Authorization" of the request that it serves',
  },
  'no-route': {
    status: 403,
    error: 'no_route',
    description:
      "this agent has no route for the host, so the caller's token is not sent there: remove the token, or add a route to tokenExchange.routes",
  },
  expired: {
    status: 401,
    error: 'invalid_token',
    description: "the caller's token expired before the agent made this call",
  },
  'task-limit': {
    status: 401,
    error: 'invalid_token',
    description: "the caller's token has expired, and the task has run for longer than identity.taskMinutes allows",
  },
  'task-logged-out': {
    status: 401,
    error: 'invalid_token',
    description: "the caller's token has expired, and the user's session at the identity provider has ended",
  },
  'task-not-renewed': {
    status: 401,
    error: 'invalid_token',
    description: "the caller's token has expired, and the identity provider has not renewed it for this task",
  },
  refused: {
    status: 401,
    error: 'invalid_token',
    description:
      "the identity provider does not accept the caller's token, usually because the user's session has ended",
  },
  forbidden: {
    status: 403,
    error: 'access_denied',
    description: "the identity provider does not exchange the caller's token for this host",
  },
  misconfigured: {
    status: 503,
    error: 'not_configured',
    description: 'the configuration allows no token for this host',
  },
  unavailable: { status: 503, error: 'idp_unavailable', description: 'the identity provider cannot be reached now' },
  itself: {
    status: 403,
    error: 'route_denied',
    description: 'the host is this pod itself, and an agent gets no token for calling itself',
  },
  loop: {
    status: 403,
    error: 'route_denied',
    description: 'the host is the proxy of this pod itself: call the application on its own port',
  },
  'not-a-tunnel': {
    status: 400,
    error: 'invalid_request',
    description: 'this proxy does not fetch https URLs: open a tunnel with CONNECT HOST:PORT',
  },
  'mtls-unavailable': {
    status: 503,
    error: 'mtls_unavailable',
    description: 'this host requires mutual TLS, which this pod cannot use: it has no SPIFFE identity',
  },
  unresolved: {
    status: 503,
    error: 'host_unknown',
    description: 'the host name cannot be resolved, so no token is sent to it',
  },
} as const;

export interface RefusalDetail {
  readonly description?: string;
  /** The identity provider's error code, appended to the description. */
  readonly code?: string;
  /** For a 503, the value of `Retry-After`. Default 5. */
  readonly retryAfterSeconds?: number | undefined;
}

export function outboundRefusal(reason: OutboundRefusal, detail: RefusalDetail = {}): CallRefusal {
  const { status, error, description: usual } = rows[reason];
  const reported = detail.description ?? usual;
  const description = detail.code === undefined || detail.code === '' ? reported : `${reported} (${detail.code})`;
  return { kind: 'refuse', reason, status, error, description, headers: headers(status, detail) };
}

/**
 * The built-in default of `tokenExchange.audience`. The user did not choose it, so naming it in a refusal would only
 * confuse.
 */
const placeholderAudience = 'downstream-service';

/**
 * Builds the refusal for a Service that has no route, when the identity provider issues no token for the default
 * audience.
 */
export function missingRoute(host: string, audience: string): CallRefusal {
  const cause = `this agent has no route for ${host}`;
  if (audience === placeholderAudience) {
    return outboundRefusal('no-route', { description: `${cause}: add one to tokenExchange.routes` });
  }
  return outboundRefusal('misconfigured', {
    description: `${cause}, and it may not get tokens for tokenExchange.audience ${JSON.stringify(audience)}: add a route, or correct that audience`,
  });
}

function headers(status: number, { retryAfterSeconds = 5 }: RefusalDetail): Readonly<Record<string, string>> {
  if (status === 503) return { 'retry-after': String(retryAfterSeconds) };
  return status === 401 ? { 'www-authenticate': 'Bearer realm="rossoctl-outbound"' } : {};
}
