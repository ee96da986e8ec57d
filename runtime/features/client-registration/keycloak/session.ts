/**
 * Logs the registrar in to Keycloak's admin API, either with its client secret or with a token of the operator's
 * ServiceAccount.
 */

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
  /** Reads these keys from the registrar's Secret. */
  readonly readCredentials: <Key extends string>(...keys: readonly Key[]) => Promise<Readonly<Record<Key, string>>>;
  /** Requests a token for the operator's ServiceAccount. */
  readonly accountToken: (audience: string) => Promise<string>;
}

export interface Session {
  readonly request: AdminRequest;
  /** Resolves to the issuer that the realm states at the URL that pods use. */
  readonly issuer: () => Promise<string>;
  /** Returns the client ID of the last login, if that login used a secret. */
  readonly registrarId: () => string | undefined;
}

/** A URL of the realm, and the issuer that the realm states at that URL. */
interface RealmAddress {
  readonly url: string;
  readonly issuer: string;
}

/** How long a discovery document is cached. */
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
    // The issuer becomes the audience of the operator's token. Requiring a realm URL keeps a hostile server from
    // getting a token that the API server would accept.
    if (!/^https?:\/\/[!-~]{1,2000}\/realms\/[!-~]{1,800}$/.test(issuer)) {
      const message = `${url} does not describe itself as a realm of Keycloak. Check url in oauthClients.registrars.`;
      throw new RegistrationFailure('ProviderUnavailable', message, 'realm');
    }
    discovered.set(url, { url, issuer, untilMs: monotonicMs() + discoveryMs });
    return { url, issuer };
  }

  /**
   * Prefers the admin URL for the login, because a Keycloak without a fixed host name accepts a token only at the
   * address that issued it. Falls back to the pods' URL if the admin URL serves nothing but /admin.
   */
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
      // The cached issuer may be stale, because Keycloak may have been given another host name.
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
