/** A server of RFC 7591 and 7592 that uses the freedoms which Keycloak does not: a new token with each answer, secrets that expire. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';

type Fields = Record<string, unknown>;

export async function startSmallProvider(t: TestContext) {
  const clients = new Map<string, Fields>();
  const seen: string[] = [];
  let serial = 0;
  /** Tests change these. `issued` and `updated` overwrite fields of a client. */
  const behaviour = {
    discovery: {} as Fields,
    issued: {} as Fields,
    updated: {} as Fields,
    redirect: '',
    isForgetful: false,
  };

  function answer(id: string, fields: Fields) {
    const client = { ...clients.get(id), registration_access_token: `token-${(serial += 1)}`, ...fields };
    if (!behaviour.isForgetful) clients.set(id, client);
    return client;
  }

  function route(method: string, path: string, bearer: string, body: Fields): readonly [number, Fields?] {
    if (path === '/.well-known/oauth-authorization-server/tenant') {
      return [
        200,
        {
          issuer,
          registration_endpoint: `${origin}/register`,
          token_endpoint: `${origin}/token`,
          ...behaviour.discovery,
        },
      ];
    }
    if (path === '/token')
      return clients.size > 0 ? [400, { error: 'invalid_scope' }] : [401, { error: 'invalid_client' }];
    if (path === '/register') {
      if (behaviour.redirect !== '') return [307];
      const id = `client-${(serial += 1)}`;
      const own = {
        client_id: id,
        client_secret: `secret-${serial}`,
        registration_client_uri: `${origin}/register/${id}`,
      };
      return [201, answer(id, { ...body, ...own, ...behaviour.issued })];
    }
    const id = /^\/register\/(.+)/.exec(path)?.[1];
    if (id === undefined) return [404];
    if (clients.get(id)?.['registration_access_token'] !== bearer) return [401];
    if (method === 'DELETE') return [clients.delete(id) ? 204 : 401];
    if ('registration_access_token' in body) return [400];
    return [200, answer(id, method === 'PUT' ? { ...body, ...behaviour.updated } : {})];
  }

  const server = createServer((request, response) => {
    const { method = '', url = '', headers } = request;
    seen.push(`${method} ${url}`);
    void text(request).then((sent) => {
      const body = sent.startsWith('{') ? (JSON.parse(sent) as Fields) : {};
      const [status, fields] = route(method, url, headers.authorization?.slice('Bearer '.length) ?? '', body);
      return response.writeHead(status, { location: behaviour.redirect }).end(JSON.stringify(fields));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const issuer = `${origin}/tenant`;
  return {
    origin,
    issuer,
    clients,
    behaviour,
    seen,
    registrations: () => seen.filter((it) => it === 'POST /register').length,
  };
}
