/**
 * Lists the HTTP status, OAuth error code and description of each reason for refusing an inbound request, and builds
 * the refusal with its headers (RFC 6750 section 3).
 */

import type { CallRefusal } from '../decision.ts';
import type { TokenViolation } from './token.ts';

/** The reasons for refusing an inbound request. They are also used as metric labels. */
export type InboundRefusal =
  | TokenViolation
  | 'path'
  | 'no-token'
  | 'preflight'
  | 'scheme'
  | 'malformed-header'
  | 'too-large'
  | 'mtls-required'
  | 'no-audience'
  | 'identity-pending'
  | 'keys-unavailable';

interface Row {
  readonly status: number;
  readonly error: string;
  readonly description: string;
}

const invalidToken = (description: string): Row => ({ status: 401, error: 'invalid_token', description });

/** RFC 6750 defines `invalid_request` and `invalid_token`. The other error codes are our own. */
const rows: Readonly<Record<InboundRefusal, Row>> = {
  path: {
    status: 400,
    error: 'invalid_request',
    description: 'the path is ambiguous: send it without escaped slashes or dots',
  },
  'no-token': {
    status: 401,
    error: 'missing_token',
    description: 'this agent needs an access token: send it as "Authorization: Bearer <token>"',
  },
  preflight: {
    status: 401,
    error: 'missing_token',
    description:
      "a browser's CORS preflight carries no token: to let the agent answer it, set identity.corsPreflights: allow in the configuration of its namespace",
  },
  scheme: {
    status: 401,
    error: 'missing_token',
    description: 'this agent accepts only access tokens: send one as "Authorization: Bearer <token>"',
  },
  'malformed-header': {
    status: 400,
    error: 'invalid_request',
    description: 'send one header "Authorization" with the word Bearer, a space and the token',
  },
  'too-large': invalidToken('the token is larger than 16384 characters'),
  malformed: invalidToken('the token is not a signed JWT: send the access token that the issuer gave, unchanged'),
  algorithm: invalidToken(
    'the token is signed with an unsupported algorithm: use RS256, or another of RS, PS, ES and EdDSA',
  ),
  type: invalidToken('the typ of the token is neither JWT nor at+jwt: send the access token'),
  'key-unknown': invalidToken('the token is signed with a key that the issuer does not publish: get a new token'),
  signature: invalidToken('the signature of the token is wrong'),
  claims: invalidToken('the token must have the claims iss and exp, and its times must be numbers'),
  issuer: invalidToken('the token is not from the issuer that this agent trusts: rossoctl why names that issuer'),
  expired: invalidToken('the token has expired: get a new one'),
  'not-yet-valid': invalidToken('the token is not valid yet: the clocks of issuer and agent may differ'),
  'token-use': invalidToken('this is an ID token or refresh token: send the access token'),
  bound: invalidToken(
    'the token is bound to a key of its holder, which cannot be checked here: get a plain bearer token',
  ),
  audience: invalidToken('the token is not for this agent'),
  'mtls-required': {
    status: 403,
    error: 'mtls_required',
    description: 'this agent accepts calls over mutual TLS only',
  },
  'no-audience': {
    status: 503,
    error: 'not_configured',
    description:
      'no audience is set for this agent, so it cannot accept any token: set identity.allowedAudiences of its AgentRuntime, or register it as a client',
  },
  'identity-pending': {
    status: 503,
    error: 'not_configured',
    description:
      'no audience is known for this agent yet, since its client id is not there: set identity.allowedAudiences of its AgentRuntime',
  },
  'keys-unavailable': {
    status: 503,
    error: 'keys_unavailable',
    description: "the token cannot be checked now: the issuer's keys cannot be fetched",
  },
};

export interface RefusalDetail {
  /** The `realm` parameter of `WWW-Authenticate`. */
  readonly realm: string;
  /** For a 401, the URL at which the client learns how to log in (RFC 9728, section 5.1). */
  readonly metadataUrl?: string | undefined;
  /** For a 401, the scopes that the client must request (RFC 6750, section 3). */
  readonly scopes?: readonly string[] | undefined;
  /** Replaces the default description. */
  readonly description?: string;
  /** For a 503, the value of `Retry-After`. Default 5. */
  readonly retryAfterSeconds?: number;
}

export function inboundRefusal(reason: InboundRefusal, detail: RefusalDetail): CallRefusal {
  const { status, error, description: usual } = rows[reason];
  const description = detail.description ?? usual;
  return {
    kind: 'refuse',
    reason,
    status,
    error,
    description,
    headers: headers({ status, error, description }, detail),
  };
}

function headers(
  { status, error, description }: Row,
  { realm, metadataUrl, scopes = [], retryAfterSeconds = 5 }: RefusalDetail,
): Readonly<Record<string, string>> {
  if (status === 503) return { 'retry-after': String(retryAfterSeconds) };
  if (status !== 401 && error !== 'invalid_request') return {};
  const metadata = status === 401 && metadataUrl !== undefined ? `, resource_metadata="${quoted(metadataUrl)}"` : '';
  const scope = status === 401 && scopes.length > 0 ? `, scope="${quoted(scopes.join(' '))}"` : '';
  const challenge = `Bearer realm="${quoted(realm)}"${metadata}${scope}`;
  // If the request had no token, the challenge must not contain an error code (RFC 6750 section 3.1).
  if (error === 'missing_token') return { 'www-authenticate': challenge };
  return { 'www-authenticate': `${challenge}, error="${error}", error_description="${quoted(description)}"` };
}

/** Replaces the characters that RFC 6750 section 3 does not allow in a quoted value. */
const quoted = (text: string): string => text.replaceAll(/["\\]/g, "'").replaceAll(/[^\x20-\x7e]/g, '?');
