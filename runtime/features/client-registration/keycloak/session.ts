/** The registrar's session at Keycloak's admin API, by its secret or by the operator's ServiceAccount token. */

import { realmUrl } from '../../../config/providers.ts';
import type { Registrar } from '../../../config/registrars.ts';
import {
  type AdminRequest,
  clientLogin,
  createAdminSession,
  ProviderError,
  type Send,
} from '../../../oauth/admin-session.ts';
import { discover } from '../../../oauth/discovery.ts';
import type { ClientAuth } from '../../../oauth/token-request.ts';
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

/** An address of the realm, and what the realm calls itself there. */
interface RealmAddress {
  readonly url: string;
  readonly issuer: string;
}

const discoveryMs = 3_600_000;

export function createSession({ registrar, send, monotonicMs, ...own }: SessionOptions): Session {
  const adminUrl = (registrar.adminUrl || registrar.url).replace(/\/+$/, '');
  const [forPods, forAdmins] = [realmUrl(registrar), realmUrl({ ...registrar, url: adminUrl })];
  let registrarId: string | undefined;
  const discovered = new Map<string, RealmAddress & { readonly untilMs: number }>();

  async function realmAt(url: string): Promise<RealmAddress> {
    const known = discovered.get(url);
    if (known !== undefined && monotonicMs() < known.untilMs) return known;
    const { issuer } = await discover(send, url);
    // It becomes the audience of the operator's token, which must be of no use at the API server.
    if (!/^https?:\/\/[!-~]{1,2000}\/realms\/[!-~]{1,800}$/.test(issuer)) {
      const message = `${url} does not describe itself as a realm of Keycloak. Check url in oauthClients.registrars.`;
      throw new RegistrationFailure('ProviderUnavailable', message, 'realm');
    }
    discovered.set(url, { url, issuer, untilMs: monotonicMs() + discoveryMs });
    return { url, issuer };
  }

  /** A Keycloak without a fixed host name takes a token only where it was issued. But an admin address may serve /admin alone. */
  async function loginUrl(): Promise<string> {
    if (forAdmins === forPods) return forPods;
    try {
      return (await realmAt(forAdmins)).url;
    } catch (error) {
      if (error instanceof ProviderError && (error.status ?? 500) < 500 && error.status !== 429) return forPods;
      throw error;
    }
  }

  async function auth(url: string): Promise<ClientAuth> {
    if (registrar.credentialsSecret === '') {
      return { method: 'jwt-bearer', assertion: await own.accountToken((await realmAt(url)).issuer) };
    }
    const files = await own.readCredentials('client-id.txt', 'client-secret.txt');
    registrarId = files['client-id.txt'];
    return { method: 'client_secret_basic', id: registrarId, secret: files['client-secret.txt'] };
  }

  const request = createAdminSession({
    baseUrl: `${adminUrl}/admin/realms/${registrar.realm}`,
    monotonicMs,
    send: async (operation, question) => {
      const answer = await send(operation, question);
      // Keycloak may have been given another host name.
      if (operation === 'login' && answer.kind === 'answer' && answer.status === 400) discovered.clear();
      return answer;
    },
    login: async () => {
      const url = await loginUrl();
      return { ...clientLogin(await auth(url)), url: `${url}/protocol/openid-connect/token` };
    },
  });
  return { request, issuer: async () => (await realmAt(forPods)).issuer, registrarId: () => registrarId };
}
