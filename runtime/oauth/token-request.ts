/** Builds token requests: exchange (RFC 8693), client credentials and refresh (RFC 6749, sections 4.4 and 6). */

/** The audience and scopes that a token is requested for, and where it is requested. */
export interface TokenTarget {
  /** If empty, the request names no audience and the scopes alone decide. */
  readonly audience: string;
  readonly scopes: readonly string[];
  /** If empty, the issuer's token endpoint is used. */
  readonly tokenUrl: string;
}

/** How the agent's client authenticates. */
export type ClientAuth =
  | { readonly method: 'client_secret_basic'; readonly id: string; readonly secret: string }
  /** A JWT-SVID or a ServiceAccount token for the issuer. It identifies the client, so no client id is sent. */
  | { readonly method: 'jwt-spiffe' | 'jwt-bearer'; readonly assertion: string };

export type ClientAuthMethod = ClientAuth['method'];

export type TokenSpec = TokenTarget & {
  /** The caller's token to exchange. Undefined requests a token for the agent itself. */
  readonly subject: { readonly token: string; readonly expiresAtMs: number } | undefined;
  /** With `request`, the exchange also asks for a refresh token. With `redeem`, `subject` is such a refresh token. */
  readonly refresh?: 'request' | 'redeem';
};

export interface TokenRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const accessToken = 'urn:ietf:params:oauth:token-type:access_token';
export const refreshTokenType = 'urn:ietf:params:oauth:token-type:refresh_token';

/** Returns the headers and the form body to post to the token URL. */
export function tokenRequest(spec: TokenSpec, auth: ClientAuth): TokenRequest {
  const { audience, scopes } = spec;
  const form = {
    ...grantFields(spec),
    ...(audience === '' ? {} : { audience }),
    ...(scopes.length === 0 ? {} : { scope: scopes.join(' ') }),
    ...clientFields(auth),
  };
  return {
    headers: { 'content-type': 'application/x-www-form-urlencoded', ...clientHeaders(auth) },
    body: new URLSearchParams(form).toString(),
  };
}

function grantFields({ subject, refresh }: TokenSpec): Readonly<Record<string, string>> {
  if (subject === undefined) return { grant_type: 'client_credentials' };
  if (refresh === 'redeem') return { grant_type: 'refresh_token', refresh_token: subject.token };
  return {
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    subject_token: subject.token,
    subject_token_type: accessToken,
    requested_token_type: refresh === 'request' ? refreshTokenType : accessToken,
  };
}

function clientFields(auth: ClientAuth): Readonly<Record<string, string>> {
  if (auth.method === 'client_secret_basic') return {};
  return {
    client_assertion_type: `urn:ietf:params:oauth:client-assertion-type:${auth.method}`,
    client_assertion: auth.assertion,
  };
}

/**
 * The ID and the secret are form-encoded first (RFC 6749 section 2.3.1). Otherwise the colon in a SPIFFE ID would end
 * the ID.
 */
function clientHeaders(auth: ClientAuth): Readonly<Record<string, string>> {
  if (auth.method !== 'client_secret_basic') return {};
  const pair = [auth.id, auth.secret].map(formEncoded).join(':');
  return { authorization: `Basic ${Buffer.from(pair).toString('base64')}` };
}

const formEncoded = (value: string): string => new URLSearchParams({ '': value }).toString().slice(1);
