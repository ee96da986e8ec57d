/**
 * Classifies the response of a token endpoint as a token, a refused caller, a misconfiguration or an outage. The
 * sidecar uses the result to decide how to answer the agent's call.
 */

import { isObject } from '../encoding/json.ts';
import { type Json, type JsonObject, parseStrictJson } from '../encoding/strict-json.ts';
import { unverifiedClaims } from './bearer.ts';
import type { IdpAnswer, NoAnswer } from './fetch.ts';
import { refreshTokenType, type TokenSpec } from './token-request.ts';

export type TokenOutcome =
  /** `lifeSeconds` is undefined if neither the response nor the token states a lifetime. */
  | {
      readonly kind: 'token';
      readonly token: string;
      readonly lifeSeconds: number | undefined;
      /** Present only if the request asked for a refresh token or redeemed one. */
      readonly refreshToken?: string;
    }
  /** The issuer rejects the caller's token (401) or this use of it (403). `code` is the issuer's error code. */
  | { readonly kind: 'refused'; readonly status: 401 | 403; readonly code: string }
  /** The configuration is at fault, not the caller. `description` says what to fix. */
  | {
      readonly kind: 'misconfigured';
      readonly code: string;
      readonly description: string;
      /** Set if the provider refused the requested audience or the agent's own credentials. */
      readonly about?: 'audience' | 'credentials';
    }
  /** With `isIsolated`, the server is up and only this response is unusable, so other requests may succeed. */
  | {
      readonly kind: 'unavailable';
      readonly description: string;
      readonly retryAfterSeconds: number | undefined;
      readonly isIsolated?: true;
    };

/** The outcome contains the code of an error response but never its description, which may name users or sessions. */
export function tokenOutcome(spec: TokenSpec, answer: IdpAnswer | NoAnswer, nowSeconds: number): TokenOutcome {
  if (answer.kind === 'no-answer') return (answer.reason === 'too-large' ? unusable : outage)(answer.why);
  const { status, retryAfterSeconds } = answer;
  if (outageStatus.includes(status)) return outage(`answers with status ${status}`, retryAfterSeconds);
  if (status >= 500) return unusable(`answers with status ${status}`, retryAfterSeconds);
  const parsed = parseStrictJson(answer.body, limits);
  const body = 'value' in parsed && isObject(parsed.value) ? parsed.value : undefined;
  if (status === 200) return body === undefined ? unusable('answers with no JSON') : granted(spec, body, nowSeconds);
  const code = codeOf(body?.['error']);
  if (code === undefined) return status === 401 ? misconfigured('credentials', spec) : noOAuthError(status);
  if (serverCodes.includes(code)) return unusable(`answers with the error ${code}`, retryAfterSeconds);
  return refused(spec, { status, code, description: body?.['error_description'] });
}

const limits = { bytes: 262_144, depth: 8 };

const outageStatus: readonly number[] = [429, 502, 503, 504];
/**
 * These errors are the server's own, whatever the HTTP status. Neither the caller nor the configuration is at fault.
 */
const serverCodes: readonly string[] = ['server_error', 'temporarily_unavailable'];
/** Caps `Retry-After`, so that one wrong header cannot stop an agent for hours. */
const maxRetryAfterSeconds = 300;

const outage = (why: string, retryAfterSeconds?: number) =>
  ({
    kind: 'unavailable',
    description: `the identity provider ${why}`,
    retryAfterSeconds: retryAfterSeconds === undefined ? undefined : Math.min(retryAfterSeconds, maxRetryAfterSeconds),
  }) as const;

const unusable = (why: string, retryAfterSeconds?: number): TokenOutcome => ({
  ...outage(why, retryAfterSeconds),
  isIsolated: true,
});

const noOAuthError = (status: number): TokenOutcome => ({
  kind: 'misconfigured',
  code: '',
  description: `the token URL answers with status ${status} and no OAuth error: check tokenExchange.tokenUrl (TOKEN_URL), or tokenUrl of the route`,
});

/** The token is forwarded in a header, so only token68 characters are accepted. */
const token68 = /^[A-Za-z0-9._~+/-]{1,16384}=*$/;

/** RFC 8693 section 2.2.1: the issued types that can be sent as a bearer token. */
const issuedTypes: readonly (Json | undefined)[] = ['access_token', 'jwt'].map(
  (it) => `urn:ietf:params:oauth:token-type:${it}`,
);

function granted(spec: TokenSpec, body: JsonObject, nowSeconds: number): TokenOutcome {
  const { access_token: token, token_type: type, expires_in: expires } = body;
  if (typeof token !== 'string' || !token68.test(token)) return unusable('answers without a usable access_token');
  if (typeof type !== 'string' || type.toLowerCase() !== 'bearer')
    return unusable('gives a token that is no bearer token');
  if (!isAccessToken(spec, body)) return unusable('does not say that it gives an access token');
  const claims = unverifiedClaims(token);
  if (claims !== undefined && isOnlyForKeycloak(spec, claims)) return misconfigured('otherAudience', spec);
  const outcome = { kind: 'token', token, lifeSeconds: lifeOf(claims?.['exp'], expires, nowSeconds) } as const;
  const { refresh_token: refreshToken } = body;
  return spec.refresh !== undefined && typeof refreshToken === 'string' ? { ...outcome, refreshToken } : outcome;
}

/**
 * Only the response to an exchange has `issued_token_type`. If a refresh token was requested, Keycloak gives that as
 * the type and sends both tokens.
 */
function isAccessToken({ subject, refresh }: TokenSpec, body: JsonObject): boolean {
  if (subject === undefined || refresh === 'redeem') return true;
  const { issued_token_type: issued, refresh_token: refreshToken } = body;
  return (
    issuedTypes.includes(issued) || (refresh === 'request' && issued === refreshTokenType && refreshToken !== undefined)
  );
}

/**
 * Detects a token that only Keycloak's account API would accept. Keycloak ignores `audience` in a client credentials
 * request and by default sets `aud` to `account`, so every other recipient must reject the token (RFC 7519 section
 * 4.1.3). Any other `aud` may be right. For example, Entra ID answers a request for `api://NAME` with the application's
 * ID.
 */
function isOnlyForKeycloak({ audience }: TokenSpec, { aud }: JsonObject): boolean {
  const [first, ...others] = [aud].flat();
  return first === 'account' && others.length === 0 && audience !== '' && audience !== first;
}

/**
 * Returns the shorter of the lifetimes in `expires_in` and in the token's own `exp`. Some providers send `expires_in`
 * as a string.
 */
function lifeOf(own: Json | undefined, expires: Json | undefined, nowSeconds: number): number | undefined {
  const stated = typeof expires === 'string' && /^\d{1,15}$/.test(expires) ? Number(expires) : expires;
  const lives = [
    typeof stated === 'number' ? stated : undefined,
    typeof own === 'number' ? own - nowSeconds : undefined,
  ];
  const known = lives.filter((it) => it !== undefined);
  return known.length === 0 ? undefined : Math.max(0, Math.min(...known));
}

/** Accepts fewer characters in an error code than RFC 6749 section 5.2 allows. */
function codeOf(error: Json | undefined): string | undefined {
  return typeof error === 'string' && /^[a-z0-9_.-]{1,64}$/i.test(error) ? error : undefined;
}

interface OAuthError {
  readonly status: number;
  readonly code: string;
  readonly description: Json | undefined;
}

type Fault = keyof typeof remedies;
type Meaning = 'caller' | 'forbidden' | Fault;

/**
 * Maps an OAuth error to its meaning by its code and, where one code has several causes, by its description. The first
 * match wins. An error without a match is about the client's credentials if its status is 401 (RFC 6749 section 5.2),
 * and otherwise refuses the caller.
 */
const meanings: readonly (readonly [code: RegExp, description: RegExp, meaning: Meaning])[] = [
  [/^invalid_(target|resource)$/, /^/, 'audience'],
  [/^invalid_scope$/, /^missing consents/i, 'forbidden'],
  [/^invalid_scope$/, /^/, 'scopes'],
  [/^invalid_client$/, /^client disabled/i, 'disabled'],
  [/^invalid_client$/, /issued too far in the past/i, 'oldAssertion'],
  [/^invalid_client$/, /^invalid token audience/i, 'assertionAudience'],
  [/^invalid_client$/, /^public client/i, 'grant'],
  [/^unauthorized_client$/, /service account|grant/i, 'grant'],
  [/^invalid_client$/, /^audience not found/i, 'audience'],
  [/^invalid_request$/, /audience not available/i, 'audience'],
  [/^invalid_request$/, /exchange is not enabled/i, 'grant'],
  [/^(unsupported_grant_type|unauthorized_grant)$/, /^/, 'grant'],
  [/^(invalid_client|unauthorized_client)$/, /^/, 'credentials'],
  [/^(invalid_grant|invalid_token|invalid_request)$/, /^/, 'caller'],
];

const credentialsRefused = "the identity provider does not take this agent's own credentials";

/** Whether the identity provider rejected the client's secret or assertion. */
export function isClientRefused(outcome: TokenOutcome): boolean {
  return outcome.kind === 'misconfigured' && outcome.about === 'credentials';
}

const whereRegistered = (condition: string): string =>
  `where the operator registers clients, see condition ${condition} of the AgentRuntime`;

const remedies = {
  audience: ({ audience }: TokenSpec) =>
    `this agent may not get tokens for the audience ${JSON.stringify(audience)}: check audience and scopes of the route, or see condition AudiencesGranted`,
  otherAudience: ({ audience }: TokenSpec) =>
    `the identity provider gives a token that is not for the audience ${JSON.stringify(audience)}: put the client scope that adds it in scopes of the route, or name only scopes if the host checks no audience; ${whereRegistered('AudiencesGranted')}`,
  disabled: ({ audience }: TokenSpec) =>
    `the client of the audience ${JSON.stringify(audience)} is disabled in the identity provider: ask its administrator why, and whether to enable it`,
  scopes: ({ scopes }: TokenSpec) =>
    `this agent's client may not ask for all of the scopes ${JSON.stringify(scopes.join(' '))}: check scopes of the route, or tokenExchange.scopes, and the client's scopes`,
  grant: ({ subject }: TokenSpec) =>
    subject === undefined
      ? `the identity provider does not let this agent's client use the client credentials grant, which noToken: client-credentials needs: turn it on (in Keycloak, the client's service account); ${whereRegistered('ClientRegistered')}`
      : `the identity provider does not let this agent's client exchange tokens: turn on token exchange for the client, which must be confidential and needs Keycloak 26.2 or later, and check TOKEN_URL; ${whereRegistered('ClientRegistered')}`,
  ownRequest: () =>
    "the identity provider gives this agent no token of its own: check audience and scopes of the route; the sidecar's log has the provider's answer",
  credentials: () =>
    `${credentialsRefused}: ${whereRegistered('ClientRegistered')}; else check the Secret with client-id.txt and client-secret.txt, or the SPIFFE ID or ServiceAccount that the client is linked to`,
  oldAssertion: () =>
    `${credentialsRefused}: its JWT-SVID was issued too long ago; set SPIRE's JWT-SVID lifetime to 5m, or raise fedClientAssertionMaxExp of Keycloak's SPIFFE identity provider to that lifetime`,
  assertionAudience: () =>
    `${credentialsRefused}: its JWT-SVID or ServiceAccount token is for identity.issuer, and Keycloak has another name at the token URL; correct identity.issuer, or give Keycloak a fixed hostname`,
} as const;

const subjects: Readonly<Partial<Record<Fault, 'audience' | 'credentials'>>> = {
  audience: 'audience',
  otherAudience: 'audience',
  disabled: 'audience',
  credentials: 'credentials',
  oldAssertion: 'credentials',
  assertionAudience: 'credentials',
};

function misconfigured(fault: Fault, spec: TokenSpec, code = ''): TokenOutcome {
  const about = subjects[fault];
  return { kind: 'misconfigured', code, description: remedies[fault](spec), ...(about && { about }) };
}

function refused(spec: TokenSpec, error: OAuthError): TokenOutcome {
  const { status, code, description } = error;
  const text = typeof description === 'string' ? description : '';
  const row = meanings.find(([ofCode, ofText]) => ofCode.test(code) && ofText.test(text));
  const meaning = row?.[2] ?? (status === 401 ? 'credentials' : 'forbidden');
  if (meaning !== 'caller' && meaning !== 'forbidden') return misconfigured(meaning, spec, code);
  // A request for the agent's own token has no caller to refuse, so the configuration must be wrong.
  if (spec.subject === undefined) return misconfigured(status === 401 ? 'credentials' : 'ownRequest', spec, code);
  return { kind: 'refused', status: meaning === 'caller' ? 401 : 403, code };
}
