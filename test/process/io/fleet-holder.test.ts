/** A replica passes a request of the fleet page on to the holder, and its token to nobody else. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import test, { type TestContext } from 'node:test';
import { fleet } from '../../../runtime/api/fleet-access.ts';
import { annotations } from '../../../runtime/api/names.ts';
import { makeAuthority, makeLeaf } from '../../../runtime/engine/certificates/authority.ts';
import { createForwarder } from '../../../runtime/fleet/fetch.ts';
import { portOf } from '../../../runtime/process/listen.ts';
import { fakeClock } from '../../support/fake-clock.ts';

const host = 'rossoctl-webhook.system.svc';

/** A server at the Lease's address, whose certificate has this name. */
async function holderWith(t: TestContext, name: string, holderIdentity = 'pod_1') {
  const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 3_600_000) };
  const authority = await makeAuthority('test', validity);
  const { certificate: cert, key } = await makeLeaf({ authority, dnsNames: [name], ...validity });
  const heard: Record<string, string | string[] | undefined>[] = [];
  const server = createServer({ cert, key }, (request, response) => {
    heard.push(request.headers);
    response.writeHead(200, { etag: '"e"', connection: 'close' }).end(request.url);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const metadata = { annotations: { [annotations.address]: `127.0.0.1:${portOf(server)}` } };
  const forward = createForwarder({
    live: {
      get: () => Promise.resolve({ metadata, spec: { holderIdentity } } as never),
      list: () => Promise.resolve([]),
    },
    lease: { name: 'lease' },
    host,
    authority: () => authority.certificate,
    clock: fakeClock(),
  });
  const ask = async (headers: (typeof heard)[number] = { [fleet.tokenHeader]: 'token', cookie: 'other' }) => {
    const answer = await forward({ url: '/fleet/api/v1/agents?namespace=a', headers, address: '' });
    return 'error' in answer ? answer.message : [answer.headers, String(answer.body)];
  };
  return { ask, heard };
}

test('the holder gets the token and no other header of the client, and a request is passed on only once', async (t) => {
  const { ask, heard } = await holderWith(t, host);
  assert.deepEqual(await ask(), [{ etag: '"e"' }, '/fleet/api/v1/agents?namespace=a']);
  assert.deepEqual([heard[0]?.[fleet.tokenHeader], heard[0]?.['cookie']], ['token', undefined]);
  assert.match(JSON.stringify(await ask(heard[0])), /The operator has no known leader/);
  assert.equal(heard.length, 1);
});

test('neither a server with another certificate nor a former holder gets the token', async (t) => {
  const [stranger, former] = [await holderWith(t, 'agent.team1.svc'), await holderWith(t, host, '')];
  assert.match(
    JSON.stringify(await stranger.ask()),
    /cannot reach the operator's leader at 127\.0\.0\.1:\d+: .*altnames/,
  );
  assert.match(JSON.stringify(await former.ask()), /The operator has no known leader/);
  assert.deepEqual([stranger.heard, former.heard], [[], []]);
});
