/** A whole sidecar with a real Envoy closes and opens; and what it does when Envoy refuses a change. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { after, before, describe, test } from 'node:test';
import tls from 'node:tls';
import { versionOf } from '../../runtime/api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../runtime/config/injection/settings-document.ts';
import { closed } from '../runtime/process/fixtures.ts';
import { keyPem, leaf } from '../runtime/sidecar/spiffe/answers.ts';
import { ports } from './bed.ts';
import { open, request } from './client.ts';
import { type LivePod, startLivePod, tokenOf } from './live-bed.ts';

const headers = { authorization: `Bearer ${await tokenOf('a')}` };
/** Makes Envoy refuse the listener of mutual TLS. */
const withoutInboundTls = '--disable-extensions envoy.transport_sockets.downstream/envoy.transport_sockets.tls';
const leak = { reason: 'leaks data' };
const tlsOptions = { key: keyPem(leaf), cert: leaf.pem };
const errorOf = ({ status, body = '' }: { status?: number | undefined; body?: string }) =>
  status === 200 ? 'passes' : `${status} ${/"error":"(\w+)"/.exec(body)?.[1]}`;

/** Has the agent connect to a server that never answers, and returns the server's end once the agent's bytes have come. */
async function held(pod: LivePod, server: net.Server, connect: (port: number) => Promise<unknown>) {
  const accepted = once(server, server instanceof tls.Server ? 'secureConnection' : 'connection');
  void connect(await pod.outside(server));
  const [socket] = (await accepted) as [net.Socket];
  await once(
    socket.on('error', () => undefined),
    'data',
  );
  return socket;
}

describe('a pod whose traffic is captured', () => {
  let pod: LivePod;
  let servers: { http: number; tls: number; tcp: number };
  before(async () => {
    pod = await startLivePod({ identity: Promise.resolve(), envoyFlags: withoutInboundTls });
    const pong = (socket: net.Socket) => socket.on('error', () => undefined).once('data', () => socket.end('pong'));
    servers = {
      http: await pod.outside(http.createServer((_request, response) => response.end())),
      tls: await pod.outside(tls.createServer(tlsOptions, pong)),
      tcp: await pod.outside(net.createServer(pong)),
    };
  });
  after(() => pod.stop());

  async function calls() {
    const { ip, gateway: host } = pod.namespace;
    const into = async (path: string, sent = {}) =>
      errorOf(await request(`http://${ip}:8080${path}`, { headers: sent }));
    const out = async (port: number, isTls: boolean) =>
      (await pod.agent.connect({ host, port, isTls, send: '\0ping' })).body ?? 'cut';
    return {
      token: await into('/', headers),
      openPath: await into('/open'),
      probe: await into('/probe'),
      http: errorOf(await pod.agent.call({ url: `http://${host}:${servers.http}/` })),
      tls: await out(servers.tls, true),
      tcp: await out(servers.tcp, false),
    };
  }
  const refusal = '403 agent_closed';
  const whenOpen = { token: 'passes', openPath: 'passes', probe: 'passes', http: 'passes', tls: 'pong', tcp: 'pong' };
  const whenClosed = { token: refusal, openPath: refusal, probe: 'passes', http: refusal, tls: 'cut', tcp: 'cut' };

  test('what Envoy refuses is refused in its words, and nothing of the change is in force', async () => {
    const first = documentOfEnvironment(pod.env);
    const offer = pod.offer('settings', { ...first, MTLS_MODE: 'strict', BYPASS_PATHS: '[]', PLAIN_TCP: '[]' });
    const { outcome, version } = await offer.first((it) => it.outcome !== 'waiting');
    assert.match(outcome.outcome === 'refused' ? outcome.fault.sentence : '', /^Listener refused by Envoy: .*inbound/);
    assert.equal(version, versionOf(first));
    await pod.untilReady();
    assert.deepEqual(await calls(), whenOpen);
  });

  test('quarantine ends streams, WebSockets, TLS and plain TCP, and lets only probes pass, in a container that stays ready', async () => {
    const { ip, gateway: host } = pod.namespace;
    const stream = await open(`http://${ip}:8080/?held=closed`, { headers });
    const upgrade = { ...headers, connection: 'upgrade', upgrade: 'websocket' };
    const [, webSocket] = await once(http.get(`http://${ip}:8080/`, { headers: upgrade }), 'upgrade');
    const sockets = [
      stream.on('error', () => undefined).resume().socket,
      (webSocket as net.Socket).on('error', () => undefined).resume(),
      await held(pod, net.createServer(), (port) => pod.agent.call({ url: `http://${host}:${port}/` })),
      await held(pod, net.createServer(), (port) => pod.agent.connect({ host, port, send: '\0ping' })),
      await held(pod, tls.createServer(tlsOptions), (port) =>
        pod.agent.connect({ host, port, isTls: true, send: 'x' }),
      ),
    ];
    const ending = Promise.all(sockets.map(closed));
    const envoy = pod.envoyPid();
    assert.equal((await pod.put('quarantine', leak)).version, versionOf(leak));
    assert.equal(existsSync(`/proc/${envoy}`), false, 'the Envoy that carried them has ended');
    await ending;
    await pod.untilReady();
    assert.deepEqual(await calls(), whenClosed);
    assert.deepEqual((await pod.settingsPage())['quarantine'], leak);
  });

  test('neither a change of settings nor a restart of the container opens it', async () => {
    const envoy = pod.envoyPid();
    await pod.put('settings', { PLAIN_TCP: `[${servers.tcp}]` });
    await pod.put('quarantine', { reason: 'still leaks' });
    assert.deepEqual([await calls(), pod.envoyPid()], [whenClosed, envoy]);
    await pod.restart();
    assert.deepEqual(await calls(), whenClosed);
  });

  test('release opens it without another Envoy; of quick changes the last one counts', async () => {
    const envoy = pod.envoyPid();
    await pod.put('quarantine', null);
    assert.deepEqual([await calls(), pod.envoyPid()], [whenOpen, envoy]);
    for (const body of [leak, null, leak]) pod.offer('quarantine', body);
    await pod.put('quarantine', null);
    assert.deepEqual(await calls(), whenOpen);
  });
});

test('in mode proxy-sidecar: closed from birth, opened for good, and closed again with its tunnels', async (t) => {
  const pod = await startLivePod({
    env: { AUTHBRIDGE_MODE: 'proxy-sidecar', APPLICATION_PORT: '8080', QUARANTINE: leak.reason },
  });
  t.after(() => pod.stop());
  const { ip, gateway } = pod.namespace;
  const tool = `${gateway}:${await pod.outside(http.createServer((_request, response) => response.end()))}`;
  const proxy = { host: '127.0.0.1', port: ports.outbound };
  const url = `http://${proxy.host}:${proxy.port}/`;
  const calls = async () => [
    errorOf(await request(`http://${ip}:${ports.inbound}/`, { headers })),
    errorOf(await pod.agent.call({ url, headers: { host: tool } })),
    (await pod.agent.call({ url, method: 'CONNECT', headers: { host: tool } })).status,
  ];
  const whenClosed = ['403 agent_closed', '403 agent_closed', 403];
  assert.deepEqual([await calls(), (await pod.settingsPage())['quarantine']], [whenClosed, leak]);
  await pod.put('quarantine', null);
  await pod.restart();
  assert.deepEqual(await calls(), ['passes', 'passes', 200]);
  const tunnel = await held(pod, tls.createServer(tlsOptions), (port) =>
    pod.agent.connect({ ...proxy, isTls: true, tunnel: `${gateway}:${port}`, send: 'x' }),
  );
  await Promise.all([closed(tunnel), pod.put('quarantine', leak)]);
  await pod.untilReady();
  assert.deepEqual(await calls(), whenClosed);
});
