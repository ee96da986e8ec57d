/** The same clients against a server that checks nothing and writes one document to all of them: the floor of every wall time. */

import { once } from 'node:events';
import tls from 'node:tls';
import { versionOf } from '../../runtime/api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../runtime/config/injection/settings-document.ts';
import { lineOf } from '../../runtime/encoding/line-stream.ts';
import { makeAuthority, makeLeaf } from '../../runtime/engine/certificates/authority.ts';
import { portOf } from '../../runtime/process/listen.ts';
import { writeAccess } from '../support/followers.ts';
import { startSidecars } from './live-fleet.ts';
import { percentile } from './statistics.ts';

/** Seconds until `count` clients are connected, and the median for a change. */
export async function measureBare(dir: string, count: number, env: Readonly<Record<string, string>>) {
  const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 3_600_000) };
  const authority = await makeAuthority('bare', validity);
  const { certificate: cert, key } = await makeLeaf({
    authority,
    dnsNames: [],
    ipAddresses: ['127.0.0.1'],
    ...validity,
  });
  const sockets = new Set<tls.TLSSocket>();
  const server = tls.createServer({ cert, key, noDelay: true }, (socket) => {
    socket.on('error', () => {}).once('close', () => sockets.delete(socket));
    sockets.add(socket.resume());
    socket.write(lineOf({ accepted: true }));
  });
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 2_048 }), 'listening');
  const toAll = (line: Uint8Array | string): void => sockets.forEach((socket) => socket.write(line));
  const beat = setInterval(() => toAll('\n'), 8_000);
  const sidecars = startSidecars(Array<string>(count).fill(writeAccess(dir, 'token', authority.certificate)));
  try {
    const connecting = await sidecars.connect(portOf(server), env);
    const changes: number[] = [];
    for (const value of ['a', 'b', 'c']) {
      const body = { ...documentOfEnvironment(env), TARGET_AUDIENCE: value };
      const send = () => setImmediate(toAll, lineOf({ topic: 'settings', version: versionOf(body), body }));
      changes.push(await sidecars.untilInForce('TARGET_AUDIENCE', value, () => Promise.resolve(send())));
    }
    return { connecting, change: percentile(changes, 0.5) };
  } finally {
    clearInterval(beat);
    await sidecars.stop();
    server.close();
  }
}
