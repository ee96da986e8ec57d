/**
 * Sends the HTTP requests of dynamic client registration. Tokens and secrets are sent only to the registrar's URL and
 * `origins`, whatever URLs the provider's responses contain.
 */

import type { Registrar } from '../../../config/registrars.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import type { Json } from '../../../encoding/strict-json.ts';
import { ProviderError, type Send, successOf } from '../../../oauth/admin-session.ts';
import { type Discovered, discoverOAuthServer } from '../../../oauth/discovery.ts';
import type { IdpRequest } from '../../../oauth/fetch.ts';
import { tokenRequest } from '../../../oauth/token-request.ts';
import { RegistrationFailure } from '../failure.ts';
import { type IssuedClient, textIn } from './client-information.ts';

export interface Endpoints {
  discover(): Promise<Discovered>;
  isTrusted(url: string): boolean;
  /** Sends a request to `uri` with `token` as the bearer token. Throws `ProviderError`. */
  ask(operation: keyof typeof methods, at: Pick<IssuedClient, 'uri' | 'token'>, body?: object): Promise<Json>;
  /** Whether the token endpoint rejects the client's credentials. Resolves to false if that endpoint is not trusted. */
  isUnknown(client: IssuedClient): Promise<boolean>;
}

const methods = { create: 'POST', read: 'GET', update: 'PUT', delete: 'DELETE' } as const satisfies Readonly<
  Record<string, IdpRequest['method']>
>;

export function hasStatus(error: unknown, ...statuses: readonly number[]): boolean {
  return error instanceof ProviderError && statuses.includes(error.status ?? 0);
}

export function createEndpoints({ url, origins }: Registrar, send: Send): Endpoints {
  const trusted = [url, ...origins].flatMap((each) => URL.parse(each)?.origin ?? []);
  const isTrusted = (text: string) => trusted.includes(URL.parse(text)?.origin ?? '');

  async function discover(): Promise<Discovered> {
    const discovered = await discoverOAuthServer(send, url);
    const { registrationUrl } = discovered;
    if (isTrusted(registrationUrl)) return discovered;
    const message =
      registrationUrl === ''
        ? `The discovery document of ${url} has no registration_endpoint. Turn on dynamic client registration there.`
        : `The registration_endpoint of ${url} has another origin, so the operator sends it nothing: ${plainText(registrationUrl, 300)}. If you trust it, add it to origins of the registrar.`;
    throw new RegistrationFailure('ProviderUnavailable', message, 'realm');
  }

  return {
    discover,
    isTrusted,
    ask: async (operation, { uri, token }, body) => {
      if (!isTrusted(uri)) throw new Error(`${plainText(uri, 300)} is not at an origin that the registrar trusts`);
      const json = body === undefined ? undefined : JSON.stringify(body);
      const answer = await send(operation, {
        method: methods[operation],
        url: uri,
        headers: { authorization: `Bearer ${token}`, ...(json && { 'content-type': 'application/json' }) },
        ...(json && { body: json }),
      });
      return successOf(operation, answer, [token, textIn(body as Json, 'client_secret')]);
    },
    isUnknown: async ({ id, secret }) => {
      const { tokenUrl } = await discover();
      if (!isTrusted(tokenUrl)) return false;
      const auth = { method: 'client_secret_basic', id, secret } as const;
      const form = tokenRequest({ audience: '', scopes: [], tokenUrl: '', subject: undefined }, auth);
      const answer = await send('login', { method: 'POST', url: tokenUrl, ...form });
      if (answer.kind === 'no-answer' || answer.status === 429 || answer.status >= 500)
        successOf('login', answer, [secret]);
      // See RFC 6749, section 5.2. Other errors, such as a missing scope, mean that the client was authenticated.
      return (
        answer.kind === 'answer' &&
        (answer.status === 401 || (answer.status === 400 && answer.body.includes('"invalid_client"')))
      );
    },
  };
}
