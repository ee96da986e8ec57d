/** Connects `prepare-realm` to Keycloak, and gives its steps a small client for the admin API. */

import { member } from '../../encoding/json.ts';
import {
  clientLogin,
  createAdminSession,
  type Login,
  ProviderError,
  type Send,
  successOf,
} from '../../oauth/admin-session.ts';
import { discover, discoveryPath } from '../../oauth/discovery.ts';
import { type IdpClient, type IdpRequest, untrustedCertificate } from '../../oauth/fetch.ts';
import type { ClientAuth } from '../../oauth/token-request.ts';
import { CliError } from '../cli-error.ts';
import type { RealmOptions } from './options.ts';

/** A failed request throws `ProviderError`. For the admin API, the error's operation is the method and the path. */
export interface Keycloak {
  /** Whether requests use the same scheme, host and path as pods do, so that Keycloak responds as it would to a pod. */
  readonly isAskedAsByPods: boolean;
  /** The path is relative to `/admin`. */
  server(method: IdpRequest['method'], path: string, body?: unknown): Promise<unknown>;
  /** The path is relative to the realm. */
  realm(method: IdpRequest['method'], path: string, body?: unknown): Promise<unknown>;
  list(path: string): Promise<readonly unknown[]>;
  /** Resolves to the issuer that the realm states. */
  issuer(): Promise<string>;
  /** Logs in to the realm as a client. */
  logIn(auth: ClientAuth): Promise<unknown>;
  /** Logs in as a client, and uses that token to list one client. */
  listAs(auth: ClientAuth): Promise<unknown>;
}

const tokenPath = '/protocol/openid-connect/token';

/** Throws `CliError` if no Keycloak responds at the address. No password has been sent at that point. */
export async function reachKeycloak(http: IdpClient, options: RealmOptions): Promise<Keycloak> {
  const { adminUrl, url, admin } = options;
  const { send, isForwarded } = await findRoute(http, options);
  const realmPath = `/realms/${encodeURIComponent(options.realm)}`;
  const session = (path: string, login: Login) =>
    createAdminSession({
      send,
      baseUrl: `${adminUrl}/admin`,
      login: () => Promise.resolve({ ...login, url: `${adminUrl}${path}${tokenPath}` }),
      monotonicMs: () => performance.now(),
    });
  const request = session('/realms/master', adminLogin(admin));
  const server: Keycloak['server'] = (method, path, body) => request(`${method} /admin${path}`, method, path, body);
  return {
    isAskedAsByPods: isForwarded || adminUrl === url,
    server,
    realm: (method, path, body) => server(method, `${realmPath}${path}`, body),
    list: async (path) => listOf(await server('GET', `${realmPath}${path}`)),
    issuer: () => fetchIssuer(send, `${adminUrl}${realmPath}`),
    logIn: async (auth) => {
      const { secret, ...login } = clientLogin(auth);
      const answer = await send('login', { method: 'POST', url: `${adminUrl}${realmPath}${tokenPath}`, ...login });
      return successOf('login', answer, [secret]);
    },
    listAs: (auth) => session(realmPath, clientLogin(auth))('GET /clients', 'GET', `${realmPath}/clients?max=1`),
  };
}

export const isLoopback = (url: string): boolean => /^(localhost|127\.[\d.]+|\[::1\])$/.test(new URL(url).hostname);

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Returns the string at a path of keys, or an empty string if there is none. */
export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = member(value, ...path);
  return typeof found === 'string' ? found : '';
}

/**
 * Finds out which Host header to send. Through a port-forward, the name that pods use is tried first, because
 * Keycloak's certificate is for that name and its issuer may depend on it.
 */
async function findRoute(http: IdpClient, { url, adminUrl }: RealmOptions) {
  const sendWith =
    (headers: Readonly<Record<string, string>>): Send =>
    (_, request) =>
      http.ask({ ...request, headers: { ...request.headers, ...headers }, timeoutMs: 60_000 });
  const [pods, own] = [new URL(url), new URL(adminUrl)];
  const mayBeForwarded = isLoopback(adminUrl) && own.protocol === pods.protocol && own.pathname === pods.pathname;
  const problems: string[] = [];
  for (const isForwarded of mayBeForwarded ? [true, false] : [false]) {
    const send = sendWith(isForwarded ? { host: pods.host } : {});
    try {
      await fetchIssuer(send, `${adminUrl}/realms/master`);
      return { send, isForwarded };
    } catch (error) {
      if (!(error instanceof ProviderError)) throw error;
      problems.push(withRemedy(error));
    }
  }
  throw new CliError(`Keycloak at ${adminUrl} ${problems[0]}`);
}

function withRemedy({ message, status, reason }: ProviderError): string {
  if (reason === 'untrusted') {
    return `${untrustedCertificate}: put the certificate of its authority into a file, and name it with --ca`;
  }
  const elsewhere =
    'name an address that serves its admin API to this machine, such as a port-forward, with --admin-url';
  return status === undefined
    ? `${message}; ${elsewhere}`
    : `${message} for /realms/master; check the scheme and a path such as /auth, or ${elsewhere}`;
}

async function fetchIssuer(send: Send, realmUrl: string): Promise<string> {
  const operation = `GET ${discoveryPath}`;
  const { issuer, answer } = await discover(send, realmUrl, operation);
  if (issuer === '') throw new ProviderError(operation, answer, 'answers without an issuer');
  return issuer;
}

function adminLogin({ kind, name, password }: RealmOptions['admin']): Login {
  if (kind === 'client') return clientLogin({ method: 'client_secret_basic', id: name, secret: password });
  return {
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: new URLSearchParams({ grant_type: 'password', client_id: 'admin-cli', username: name, password }).toString(),
    secret: password,
  };
}
