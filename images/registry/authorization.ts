/**
 * Responds to a registry's `WWW-Authenticate` challenge, with a password or with a token from the registry's token
 * service.
 */

import { ImageError } from '../image-error.ts';
import type { Login } from './logins.ts';
import { isLoopback } from './repository-name.ts';
import { type HttpRequest, type HttpResponse, send, TransientError } from './transport.ts';

/**
 * Returns the `Authorization` header with which to retry the request that got the 401 response `refusal`. Returns
 * undefined if the login is not enough to get one. `scope` is the access that the caller needs to its repository.
 */
export async function authorizationFor(
  refusal: HttpResponse,
  login: Login,
  scope: string,
): Promise<string | undefined> {
  const challenge = refusal.header('www-authenticate') ?? '';
  if (!/^bearer /i.test(challenge)) return basic(login);
  const parameters = new Map(
    [...challenge.matchAll(/(\w+)=(?:"([^"]*)"|([^\s,]*))/g)].map(([, key = '', quoted, bare]) => [
      key,
      quoted ?? bare,
    ]),
  );
  const realm = tokenService(refusal.url, parameters.get('realm') ?? '');
  // Mounting a blob also needs permission to read the source repository. The challenge lists that scope.
  const resource = (text: string): string => text.slice(0, text.lastIndexOf(':'));
  const others = (parameters.get('scope') ?? '')
    .split(' ')
    .filter((each) => each !== '' && resource(each) !== resource(scope));
  const response = await send(tokenRequest(realm, parameters.get('service'), [scope, ...others], login));
  if (response.status >= 500 || response.status === 429) {
    throw new TransientError(`the token service ${realm.origin} answered ${response.status}.`);
  }
  const token = response.status === 200 ? tokenIn(response.body) : undefined;
  return token === undefined ? undefined : `Bearer ${token}`;
}

function basic(login: Login): string | undefined {
  if (login.kind !== 'password') return undefined;
  return `Basic ${Buffer.from(`${login.user}:${login.password}`).toString('base64')}`;
}

/** Parses the URL of the token service. It must use HTTPS if the registry does, unless both run on this machine. */
function tokenService(registry: URL, realm: string): URL {
  const url = URL.parse(realm);
  const mayBePlain = registry.protocol === 'http:' || (isLoopback(registry.host) && isLoopback(url?.host ?? ''));
  if (url?.protocol === 'https:' || (url?.protocol === 'http:' && mayBePlain)) return url;
  throw new ImageError(
    `${registry.host} names ${JSON.stringify(realm)} as its token service, which is not an HTTPS address. Correct the registry's configuration.`,
  );
}

function tokenRequest(realm: URL, service: string | undefined, scopes: readonly string[], login: Login): HttpRequest {
  if (login.kind === 'token') {
    const grant = { grant_type: 'refresh_token', refresh_token: login.token, client_id: 'rossoctl' };
    const body = new URLSearchParams({ ...grant, service: service ?? '', scope: scopes.join(' ') }).toString();
    return { method: 'POST', url: realm, headers: { 'content-type': 'application/x-www-form-urlencoded' }, body };
  }
  const url = new URL(realm);
  if (service !== undefined) url.searchParams.set('service', service);
  for (const scope of scopes) url.searchParams.append('scope', scope);
  return { method: 'GET', url, authorization: basic(login) };
}

function tokenIn(body: Buffer): string | undefined {
  try {
    const given = JSON.parse(body.toString()) as { readonly token?: string; readonly access_token?: string };
    return given.token || given.access_token;
  } catch {
    return undefined;
  }
}
