/** What no Keycloak can be made to answer: pages, floods of bytes, drops by the second, silence; by a server that does. */

import assert from 'node:assert/strict';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import test, { type TestContext } from 'node:test';
import { jwksOf, nowSeconds, signed, testKey } from '../runtime/sidecar/inbound/fixtures.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';
import { bearer, inbound, outbound, patientClient, type Realm } from './bed.ts';

const key = await testKey('k1');

type Fault = (reply: ServerResponse) => void;

/** Until the other side has had enough. */
function endless(reply: ServerResponse): void {
  if (!reply.destroyed) reply.write('{"keys":['.padEnd(65_536), () => setImmediate(endless, reply));
}

function dripping(reply: ServerResponse): void {
  const timer = setInterval(() => reply.write(' '), 100);
  reply.once('close', () => clearInterval(timer));
}

const faults: Readonly<Record<string, Fault>> = {
  'a page': (reply) => void reply.setHeader('content-type', 'text/html').end('<html>sign in</html>'),
  'bytes without end': endless,
  'a byte now and then': dripping,
  silence: () => undefined,
  'a connection that is cut': (reply) => void reply.socket?.destroy(),
  'an empty object': (reply) => void reply.end('{}'),
  'half an answer': (reply) => void reply.writeHead(200, { 'content-length': '100' }).write('{"keys":'),
};

async function provider(t: TestContext) {
  let fault: Fault | undefined;
  let calls = 0;
  const listener: RequestListener = (request, reply) => {
    calls += 1;
    if (fault !== undefined) fault(reply);
    else if (request.method === 'GET') reply.end(jwksOf(key));
    else reply.end(JSON.stringify({ ...granted, access_token: `token-${calls}` }));
  };
  const server = createServer({ keepAliveTimeout: waitTimeoutMs }, listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = { id: 'agent-a', secret: 'secret' };
  const realm: Realm = {
    name: 'fault',
    issuer,
    tokenUrl: `${issuer}/token`,
    jwksUrl: `${issuer}/certs`,
    caller: client,
    agent: client,
    stranger: client,
  };
  return { realm, show: (next: Fault | undefined) => void (fault = next) };
}

const granted = {
  token_type: 'Bearer',
  issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
  expires_in: 300,
};

const lasting = (issuer: string) => signed(key, { claims: { iss: issuer, iat: undefined, exp: nowSeconds + 1e9 } });

for (const [what, fault] of Object.entries(faults)) {
  test(`${what} instead of keys: 503 until there are some, and those stay`, async (t) => {
    const { realm, show } = await provider(t);
    show(fault);
    const client = patientClient(t);
    client.timeouts.appliedMs = 400;
    const { ask, jwksCache, time } = inbound(t, realm, { client });
    const token = await lasting(realm.issuer);
    assert.equal(await ask(token), '503 keys_unavailable keys-unavailable');
    assert.notEqual(jwksCache.outage(), undefined);
    show(undefined);
    client.timeouts.appliedMs = waitTimeoutMs;
    await time.advance(30_000);
    assert.equal(await ask(token), 'token');
    show(fault);
    client.timeouts.appliedMs = 400;
    await time.advance(300_000);
    await eventually(() => jwksCache.degraded() !== undefined);
    assert.equal(await ask(token), 'token');
  });

  test(`${what} instead of a token: 503 in time, once for a crowd`, async (t) => {
    const { realm, show } = await provider(t);
    show(fault);
    const { ask, decision, time, timeouts } = outbound(t, realm, { route: { audience: 'tool-x' } });
    timeouts.appliedMs = 400;
    const token = await lasting(realm.issuer);
    const crowd = await Promise.all(Array.from({ length: 200 }, () => ask(token)));
    assert.deepEqual(new Set(crowd), new Set(['503 idp_unavailable unavailable']));
    assert.match(timeouts.requestedMs.join(), /^5000(,5000)?$/, 'one request with a timeout, and at most one retry');
    show(undefined);
    timeouts.appliedMs = waitTimeoutMs;
    await time.advance(15_000);
    const passed = await decision(bearer(token));
    assert.ok(passed.kind === 'pass' && passed.set?.['authorization']?.startsWith('Bearer token-') === true);
  });
}
