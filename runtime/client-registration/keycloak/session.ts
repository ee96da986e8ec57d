/** The registrar's session at Keycloak's admin API, by its secret or by the operator's ServiceAccount token. */

import type { Registrar } from '../../config/registrars.ts';
import { realmUrl } from '../../config/schema/oauth-clients.ts';
import { member } from '../../encoding/json.ts';
import { type AdminRequest, createAdminSession, type Send, successOf } from '../../oauth/admin-session.ts';
import { type ClientAuth, tokenRequest } from '../../oauth/token-request.ts';
import { RegistrationFailure } from '../failure.ts';

export interface SessionOptions {
  readonly registrar: Registrar;
  readonly send: Send;
  readonly monotonicMs: () => number;
  /** The values of these keys of the registrar's Secret. */
  readonly readCredentials: <Key extends string>(...keys: readonly Key[]) => Promise<Readonly<Record<Key, string>>>;
  /** A token of the operator's ServiceAccount. */
  readonly accountToken: (audience: string) => Promise<string>;
}

export interface Session {
  readonly request: AdminRequest;
  /** What the realm calls itself. */
  readonly issuer: () => Promise<string>;
  /** The client of the last login with a secret. */
  readonly registrarId: () => string | undefined;
}

const discoveryMs = 3_600_000;

export function createSession({ registrar, send, monotonicMs, ...own }: SessionOptions): Session {
  const url = realmUrl(registrar);
  let registrarId: string | undefined;
  let discovered: { readonly issuer: string; readonly untilMs: number } | undefined;

  async function issuer(): Promise<string> {
    if (discovered !== undefined && monotonicMs() < discovered.untilMs) return discovered.issuer;
    const answer = await send('discovery', { method: 'GET', url: `${url}/.well-known/openid-configuration` });
    const name = member(successOf('discovery', answer), 'issuer');
    // It becomes the audience of the operator's token, which must be of no use at the API server.
    if (typeof name !== 'string' || !/^https?:\/\/[!-~]{1,2000}\/realms\/[!-~]{1,800}$/.test(name)) {
      const message = `${url} does not describe itself as a realm of Keycloak. Check url in oauthClients.registrars.`;
      throw new RegistrationFailure('ProviderUnavailable', message, 'realm');
    }
    discovered = { issuer: name, untilMs: monotonicMs() + discoveryMs };
    return name;
  }

  async function auth(): Promise<ClientAuth> {
    if (registrar.credentialsSecret === '') {
      return { method: 'jwt-bearer', assertion: await own.accountToken(await issuer()) };
    }
    const files = await own.readCredentials('client-id.txt', 'client-secret.txt');
    registrarId = files['client-id.txt'];
    return { method: 'client_secret_basic', id: registrarId, secret: files['client-secret.txt'] };
  }

  const request = createAdminSession({
    baseUrl: `${registrar.url.replace(/\/+$/, '')}/admin/realms/${registrar.realm}`,
    tokenUrl: `${url}/protocol/openid-connect/token`,
    monotonicMs,
    send: async (operation, question) => {
      const answer = await send(operation, question);
      // Keycloak may have been given another host name.
      if (operation === 'login' && answer.kind === 'answer' && answer.status === 400) discovered = undefined;
      return answer;
    },
    login: async () => {
      const client = await auth();
      const form = tokenRequest({ audience: '', scopes: [], tokenUrl: '', subject: undefined }, client);
      return { ...form, secret: 'secret' in client ? client.secret : client.assertion };
    },
  });
  return { request, issuer, registrarId: () => registrarId };
}
