/**
 * Fakes an identity provider and a trace collector on loopback ports, just enough for the operator's health checks. A
 * test can turn on faults.
 */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { Server, ServerCredentials, type sendUnaryData, status } from '@grpc/grpc-js';
import { portOf } from '../../runtime/process/listen.ts';
import { createIssuer } from './issuer.ts';

export interface OutsideFaults {
  /** The HTTP status of every response from the identity provider. */
  readonly status?: number;
  readonly issuer?: string;
  readonly keys?: object;
  readonly aheadMs?: number;
  readonly refusesTraces?: boolean;
  readonly hangs?: boolean;
}

/**
 * Starts the servers. The HTTP server imitates Keycloak with the realm `default`, and also accepts traces over HTTP.
 */
export async function startOutsideServers() {
  const { jwks } = await createIssuer('unused');
  let faults: OutsideFaults = {};
  const asked: string[] = [];
  const answerTo = (path: string): readonly [number, object] => {
    const [, realm, rest] = /^\/realms\/([^/]+)\/(.*)/.exec(path) ?? [];
    if (path === '/v1/traces') return [faults.refusesTraces ? 401 : 200, {}];
    if (realm !== undefined && realm !== 'default') return [404, { error: 'Realm does not exist' }];
    if (rest === 'protocol/openid-connect/certs') return [200, faults.keys ?? jwks];
    if (rest !== '.well-known/openid-configuration')
      return [404, { error: 'Unable to find matching target resource method' }];
    return [200, { issuer: faults.issuer ?? `${url}/realms/default`, jwks_uri: `${url}/never-asked` }];
  };
  const web = createServer(({ url: path = '' }, response) => {
    asked.push(path);
    if (faults.hangs) return;
    const [code, body] = faults.status === undefined ? answerTo(path) : [faults.status, {}];
    const date = new Date(Date.now() + (faults.aheadMs ?? 0)).toUTCString();
    response.writeHead(code, { date }).end(JSON.stringify(body));
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const url: string = `http://127.0.0.1:${portOf(web)}`;

  const grpc = new Server();
  const same = (bytes: Buffer) => bytes;
  const exported = (_: unknown, done: sendUnaryData<Buffer>) => {
    if (!faults.hangs) done(faults.refusesTraces ? { code: status.UNAUTHENTICATED } : null, Buffer.alloc(0));
  };
  grpc.register('/opentelemetry.proto.collector.trace.v1.TraceService/Export', exported, same, same, 'unary');
  const port = await promisify(grpc.bindAsync.bind(grpc))('127.0.0.1:0', ServerCredentials.createInsecure());
  return {
    url,
    grpcEndpoint: `127.0.0.1:${port}`,
    /** The paths that the HTTP server was asked for. */
    asked,
    set: (next: OutsideFaults) => void (faults = next),
    close: () => {
      grpc.forceShutdown();
      web.close().closeAllConnections();
    },
  };
}
