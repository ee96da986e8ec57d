/** Mutual TLS of what arrives, with a real Envoy: who is let in, what the rule sees, and that certificates change under open connections. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { after, test } from 'node:test';
import tls from 'node:tls';
import { closed } from '../runtime/process/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import { type Svid } from '../support/svid.ts';
import { startBed, until } from './bed.ts';
import { request } from './client.ts';
import { expired, home, identity, partner, stranger } from './identities.ts';

const own = 'spiffe://example.org/ns/team1/sa/agent';
const peer = 'spiffe://example.org/ns/team2/sa/caller';

const bed = await startBed({ intent: { mtls: 'permissive' }, identity: await identity(home, own) });
after(() => bed.stop());

/** A request over mutual TLS; the answer's status, and the ID of the server's certificate. */
async function call(svid: Svid | undefined, { address } = bed) {
  const client = svid === undefined ? {} : { key: svid.key, cert: svid.chain };
  const sent = https.get({ ...address, ...client, agent: false, ca: home.pem, checkServerIdentity: () => undefined });
  const [response] = (await once(
    sent.on('error', () => undefined),
    'response',
  )) as [IncomingMessage];
  const server = (response.socket as tls.TLSSocket).getPeerX509Certificate()?.subjectAltName;
  return { status: response.resume().statusCode, server };
}

async function assertServes(socket: net.Socket): Promise<void> {
  socket.write('HEAD / HTTP/1.1\r\nhost: agent\r\n\r\n');
  assert.match(String(await Promise.race([once(socket, 'data'), closed(socket)])), /^HTTP\/1\.1 200 OK/);
}

test('a peer with an identity is let in, and its SPIFFE ID is logged', async () => {
  assert.deepEqual(await call(await home.issue(peer)), { status: 200, server: `URI:${own}` });
  const head = bed.heads.at(-1);
  assert.equal(head?.isTls, true);
  assert.equal(head?.peer, peer);
  assert.equal(await bed.peerOf('/'), peer);
});

test('a peer of a federated domain is let in', async () => {
  assert.equal((await call(await partner.issue('spiffe://partner.test/caller'))).status, 200);
  await until(() => bed.access.some((line) => line['peer'] === 'spiffe://partner.test/caller'));
});

const refused: readonly (readonly [string, () => Promise<Svid | undefined>])[] = [
  ['without a certificate', async () => undefined],
  ['of an authority that nobody trusts', () => stranger.issue(peer)],
  ["of a trusted authority that speaks for another's domain", () => partner.issue(peer)],
  ['of a domain without a bundle', () => home.issue('spiffe://elsewhere.test/caller')],
  ['whose certificate has ended', () => home.issue(peer, expired)],
];
for (const [who, svid] of refused) {
  test(`a peer ${who} is refused before any request`, async () => {
    const count = bed.heads.length;
    const given = await svid();
    await assert.rejects(call(given), /alert|ECONNRESET|socket hang up|EPIPE/);
    assert.equal(bed.heads.length, count);
  });
}

test('plain HTTP is let in as such: what it may ask for is for the rule', async () => {
  const answer = await request(bed.url());
  assert.equal(answer.status, 200);
  assert.equal(bed.heads.at(-1)?.isTls, false);
});

test('a client that offers only HTTP/2 gets it, and one that offers both gets HTTP/1.1', async () => {
  const caller = await home.issue(peer);
  const offered = async (ALPNProtocols: string[]) => {
    const socket = await connected(caller, { ALPNProtocols });
    socket.destroy();
    return socket.alpnProtocol;
  };
  assert.equal(await offered(['h2']), 'h2');
  assert.equal(await offered(['h2', 'http/1.1']), 'http/1.1');
});

test('a new certificate and a new bundle are used from the next handshake on, and open connections live', async () => {
  const caller = await home.issue(peer);
  const socket = await connected(caller);
  await assertServes(socket);
  const next = await identity(home, own);
  const bundles = new Map([['example.org', `${home.pem}${stranger.pem}`]]);
  await bed.setIdentity({ ...next, bundles });
  const serial = new X509Certificate(next.chain).serialNumber;
  await until(async () => (await shown(caller)) === serial);
  await assertServes(socket);
  await assert.rejects(call(await partner.issue('spiffe://partner.test/caller')));
  assert.equal((await call(await stranger.issue(peer))).status, 200);
  socket.destroy();
  await bed.setIdentity(await identity(home, own));
});

async function connected({ key, chain }: Svid, options: tls.ConnectionOptions = {}): Promise<tls.TLSSocket> {
  const target = { host: bed.namespace.ip, port: bed.agent.port, rejectUnauthorized: false };
  const socket = tls.connect({ ...target, key, cert: chain, ...options });
  await once(socket, 'secureConnect');
  return socket;
}

async function shown(svid: Svid): Promise<string | undefined> {
  const socket = await connected(svid);
  const { serialNumber } = socket.getPeerX509Certificate() ?? {};
  socket.destroy();
  return serialNumber;
}

test('no admin page shows a private key', async () => {
  const { body } = await bed.admin.get('/config_dump');
  assert.match(body, /spiffe:\/\/example\.org|example\.org/);
  assert.doesNotMatch(body, /PRIVATE KEY/);
});

for (const mtls of ['permissive', 'strict'] as const) {
  test(`without an identity Envoy serves at once, and takes one up without ending a connection: ${mtls}`, async () => {
    await using late = await startBed({ intent: { mtls }, drainSeconds: 1 });
    assert.equal((await late.admin.stats('^sds')).size, 0, 'no listener has waited for a certificate');
    const plain = net.connect(late.address);
    await assertServes(plain);
    const caller = await home.issue(peer);
    await assert.rejects(call(caller, late));
    await late.setIdentity(await identity(home, own));
    await until(async () => (await call(caller, late).catch(() => undefined))?.status === 200);
    // Envoy closes the connections of what it replaces when that has drained.
    for (const replaced of ['listeners', 'filter_chains']) {
      await until(async () => (await late.stat(`listener_manager.total_${replaced}_draining`)) === 0);
    }
    await assertServes(plain);
    plain.destroy();
  });
}

test('a withdrawn identity is shown to no caller, until it is given again', async () => {
  const [caller, held] = [await home.issue(peer), await identity(home, own)];
  await bed.setIdentity(held);
  await bed.setIdentity(undefined, false);
  await eventually(() => assert.rejects(call(caller)));
  assert.equal((await request(bed.url())).status, 200);
  await bed.setIdentity(held);
  await eventually(async () => assert.equal((await call(caller)).status, 200));
});

test('callers learn that an identity has ended: their TLS is still taken, with its certificate', async () => {
  const caller = await home.issue(peer);
  const before = await shown(caller);
  await bed.setIdentity(undefined, true);
  assert.equal(await shown(caller), before);
  await bed.setIdentity(await identity(home, own));
});
