/**
 * Sends requests to Keycloak's admin API, logging in and renewing the token as needed. It also defines `ProviderError`,
 * which all administrative requests to an identity provider throw.
 */

import { member } from '../encoding/json.ts';
import { type Json, parseStrictJson } from '../encoding/strict-json.ts';
import { redactedError } from './error-description.ts';
import type { IdpAnswer, IdpRequest, NoAnswer } from './fetch.ts';
import { type ClientAuth, type TokenRequest, tokenRequest } from './token-request.ts';

/**
 * A request that failed. The message continues a sentence about the server, as in "refuses connections" or "answers 403
 * …".
 */
export class ProviderError extends Error {
  readonly operation: string;
  /** Undefined if there was no response. */
  readonly status: number | undefined;
  readonly retryAfterSeconds: number | undefined;
  /** Why there was no response. Undefined if there was one. */
  readonly reason: NoAnswer['reason'] | undefined;
  /** The field `error` of the JSON response. Empty if there is none. */
  readonly errorCode: string;
  /** The status and the error text of the response, with secrets redacted. Empty unless the status is an error. */
  readonly response: string;

  constructor(operation: string, answer: IdpAnswer | NoAnswer, message: string, response = '') {
    super(message);
    this.response = response;
    this.operation = operation;
    this.status = answer.kind === 'answer' ? answer.status : undefined;
    this.retryAfterSeconds = answer.kind === 'answer' ? answer.retryAfterSeconds : undefined;
    this.reason = answer.kind === 'no-answer' ? answer.reason : undefined;
    this.errorCode = answer.kind === 'answer' ? errorCodeOf(answer) : '';
  }
}

function errorCodeOf({ body }: IdpAnswer): string {
  const parsed = parseStrictJson(body, { bytes: 65_536, depth: 8 });
  const code = 'value' in parsed ? member(parsed.value, 'error') : undefined;
  return typeof code === 'string' ? code : '';
}

/**
 * Whether a 403 comes from Keycloak itself because a role is missing. A proxy in front of Keycloak sends a different
 * body.
 */
export function isRoleMissing({ status, errorCode }: ProviderError): boolean {
  return status === 403 && ['HTTP 403 Forbidden', 'unknown_error'].includes(errorCode);
}

/** `operation` names the request in metrics and errors, for example `login` or `create`. */
export type Send = (operation: string, request: Omit<IdpRequest, 'timeoutMs'>) => Promise<IdpAnswer | NoAnswer>;

/** Large enough for a page of clients with their mappers. */
export const maxAnswerBytes = 4_194_304;

/**
 * Returns the JSON of a 2xx response, or null if it has no body. Otherwise throws a `ProviderError` with `secrets`
 * redacted.
 */
export function successOf(operation: string, answer: IdpAnswer | NoAnswer, secrets: readonly string[] = []): Json {
  if (answer.kind === 'no-answer') throw new ProviderError(operation, answer, answer.why);
  if (answer.status >= 300) {
    const response = redactedError(answer, secrets);
    throw new ProviderError(operation, answer, `answers ${response}`, response);
  }
  if (answer.body.length === 0) return null;
  const parsed = parseStrictJson(answer.body, { bytes: maxAnswerBytes, depth: 16 });
  if ('value' in parsed) return parsed.value;
  throw new ProviderError(operation, answer, `answers with no JSON: ${parsed.violation.message}`);
}

/** A token request, together with the secret in it, which is redacted in errors. */
export interface Login extends TokenRequest {
  readonly secret: string;
}

/** Returns the request with which a client gets a token for itself. */
export function clientLogin(auth: ClientAuth): Login {
  const request = tokenRequest({ subject: undefined, audience: '', scopes: [], tokenUrl: '' }, auth);
  return { ...request, secret: auth.method === 'client_secret_basic' ? auth.secret : auth.assertion };
}

export interface AdminSessionOptions {
  readonly send: Send;
  /** The URL to which the path of each request is appended. */
  readonly baseUrl: string;
  /** Called for each login. `url` is the token endpoint. */
  readonly login: () => Promise<Login & { readonly url: string }>;
  readonly monotonicMs: () => number;
}

/** Resolves to the JSON of the response. Throws `ProviderError`, whose operation is `login` if the login failed. */
export type AdminRequest = (
  operation: string,
  method: IdpRequest['method'],
  path: string,
  body?: unknown,
) => Promise<Json>;

interface Token {
  readonly value: string;
  readonly renewAtMs: number;
}

/** Concurrent requests share one login. */
export function createAdminSession({ send, baseUrl, login, monotonicMs }: AdminSessionOptions): AdminRequest {
  let cached: Token | undefined;
  let pending: Promise<Token> | undefined;

  async function logIn(): Promise<Token> {
    const { secret, ...request } = await login();
    const beganMs = monotonicMs();
    const answer = await send('login', { method: 'POST', ...request });
    const granted = successOf('login', answer, [secret]);
    const [value, seconds] = [member(granted, 'access_token'), member(granted, 'expires_in')];
    if (typeof value !== 'string') throw new ProviderError('login', answer, 'answers without an access_token');
    const lifeMs = typeof seconds === 'number' ? seconds * 1000 : 60_000;
    cached = { value, renewAtMs: beganMs + Math.max(lifeMs / 2, lifeMs - 30_000) };
    return cached;
  }

  const request: AdminRequest = async (operation, method, path, body) => {
    const reused = cached !== undefined && monotonicMs() < cached.renewAtMs ? cached : undefined;
    const token = reused ?? (await (pending ??= logIn().finally(() => (pending = undefined))));
    const answer = await send(operation, {
      method,
      url: `${baseUrl}${path}`,
      headers: { authorization: `Bearer ${token.value}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    if (answer.kind === 'answer' && [401, 403].includes(answer.status)) {
      // The token may have been revoked, or may predate a new role or realm. So a cached token gets one retry with a
      // new login.
      if (cached === token) cached = undefined;
      if (reused !== undefined) return request(operation, method, path, body);
    }
    const secret = member(body, 'secret');
    return successOf(operation, answer, typeof secret === 'string' ? [secret] : []);
  };
  return request;
}
