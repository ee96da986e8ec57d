/** Requests to misbehaving identity providers. */

import assert from 'node:assert/strict';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import test, { type TestContext } from 'node:test';
import { makeAuthority, makeLeaf } from '../../../runtime/engine/certificates/authority.ts';
import { createIdpClient, type IdpClientOptions } from '../../../runtime/oauth/fetch.ts';
import { hourMs, listening } from '../../runtime/process/fixtures.ts';
import { serverBelowIntermediate } from '../../runtime/signature/pki.ts';

async function asked(t: TestContext, listener: RequestListener, options: IdpClientOptions = {}, timeoutMs = hourMs) {
  const port = await listening(t, createServer(listener));
  const client = createIdpClient(options);
  t.after(() => client.close());
  return client.ask({ method: 'POST', url: `http://127.0.0.1:${port}/token`, body: 'a=b', timeoutMs });
}

test('a response is returned whatever its status; redirects are not followed', async (t) => {
  const found = await asked(t, (_, reply) => {
    reply.writeHead(302, { location: '/moved', 'retry-after': '7', date: new Date(5_000).toUTCString() }).end('moved');
  });
  const body = Buffer.from('moved');
  assert.deepEqual(found, { kind: 'answer', status: 302, retryAfterSeconds: 7, body, dateMs: 5_000 });
});

test('a body that is too large ends the request, with or without Content-Length', async (t) => {
  const large = await asked(t, (_, reply) => void reply.end('x'.repeat(2_000)), { maxBytes: 1_000 });
  assert.deepEqual(large, { kind: 'no-answer', reason: 'too-large', why: 'answers with more than 1000 bytes' });
  const endless = await asked(
    t,
    (_, reply) => {
      const more = (): void => {
        if (!reply.destroyed) reply.write('x'.repeat(500), () => setImmediate(more));
      };
      more();
    },
    { maxBytes: 1_000 },
  );
  assert.equal(endless.kind === 'no-answer' && endless.reason, 'too-large');
});

test('the timeout covers the whole request: a silent server and a dripping one end alike', async (t) => {
  const expected = { kind: 'no-answer', reason: 'timeout', why: 'does not answer within 0.2 s' };
  assert.deepEqual(await asked(t, () => undefined, {}, 200), expected);
  const dripping: RequestListener = (_, reply) => {
    const timer = setInterval(() => reply.write('x'), 50);
    reply.once('close', () => clearInterval(timer));
  };
  assert.deepEqual(await asked(t, dripping, {}, 200), expected);
});

test('a timeout may be what is left of a deadline: a fraction, or already past', async (t) => {
  const answer = await asked(t, (_, reply) => void reply.end(), {}, hourMs + 0.25);
  assert.equal(answer.kind, 'answer');
  const late = await asked(t, () => undefined, {}, -0.25);
  assert.deepEqual(late, { kind: 'no-answer', reason: 'timeout', why: 'does not answer within 0.001 s' });
});

test('a few 1xx responses are skipped; an endless series is a failure', async (t) => {
  const after =
    (count: number): RequestListener =>
    (_, reply) => {
      for (let sent = 0; sent < count; sent += 1) reply.writeEarlyHints({ link: '</keys>; rel=preload' });
      reply.end('here');
    };
  const few = await asked(t, after(8));
  assert.equal(few.kind === 'answer' && few.body.toString(), 'here');
  const endless = await asked(t, after(9));
  assert.deepEqual(endless, {
    kind: 'no-answer',
    reason: 'too-large',
    why: 'sends one interim answer (1xx) after the other',
  });
});

test('a connection that is cut, a port nobody listens on, an invalid URL', async (t) => {
  const cut = await asked(t, (request) => void request.socket.destroy());
  assert.deepEqual(cut, { kind: 'no-answer', reason: 'unreachable', why: 'cut the connection off' });
  const client = createIdpClient();
  t.after(() => client.close());
  const stopped = createServer();
  const port = await listening(t, stopped);
  stopped.close();
  const refused = await client.ask({ method: 'GET', url: `http://127.0.0.1:${port}/`, timeoutMs: hourMs });
  assert.deepEqual(refused, { kind: 'no-answer', reason: 'unreachable', why: 'refuses connections' });
  const nonsense = await client.ask({ method: 'GET', url: 'no url', timeoutMs: hourMs });
  assert.equal(nonsense.kind === 'no-answer' && nonsense.reason, 'unreachable');
});

test('a name that cannot be looked up is reported as such', async (t) => {
  const rows = [
    ['ENOTFOUND', 'has a name that is not known here'],
    ['EAI_AGAIN', 'has a name that could not be looked up just now'],
  ] as const;
  for (const [code, why] of rows) {
    const resolve = () => Promise.reject(Object.assign(new Error('no'), { code }));
    const client = createIdpClient({ resolve });
    t.after(() => client.close());
    const found = await client.ask({ method: 'GET', url: 'http://keycloak.test/', timeoutMs: hourMs });
    assert.deepEqual(found, { kind: 'no-answer', reason: 'unreachable', why });
  }
});

test('HTTPS trusts a configured CA, and still verifies the host name', async (t) => {
  const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 600_000) };
  const [authority, stranger] = [await makeAuthority('ours', validity), await makeAuthority('another', validity)];
  const leaf = await makeLeaf({ authority, dnsNames: ['keycloak.test'], ...validity });
  const server = createSecureServer({ cert: leaf.certificate, key: leaf.key }, (_, reply) => void reply.end('here'));
  const port = await listening(t, server);
  const ask = async (host: string, authorities: string) => {
    const client = createIdpClient({ authorities, resolve: () => Promise.resolve(['127.0.0.1']) });
    t.after(() => client.close());
    const found = await client.ask({ method: 'GET', url: `https://${host}:${port}/`, timeoutMs: hourMs });
    return found.kind === 'answer' ? found.body.toString() : found.why;
  };
  const untrusted =
    'has a certificate that no trusted authority has signed: put the certificate of its authority into identity.ca';
  assert.equal(await ask('keycloak.test', `${stranger.certificate}${authority.certificate}`), 'here');
  assert.equal(await ask('keycloak.test', ''), untrusted);
  assert.equal(await ask('keycloak.test', stranger.certificate), untrusted);
  assert.equal(await ask('other.test', authority.certificate), 'has a certificate for another name');
});

test('an intermediate CA is trusted without its root', async (t) => {
  const { authority, ...tls } = serverBelowIntermediate();
  const port = await listening(
    t,
    createSecureServer(tls, (_, reply) => void reply.end()),
  );
  const client = createIdpClient({ authorities: authority });
  t.after(() => client.close());
  assert.equal(
    (await client.ask({ method: 'GET', url: `https://127.0.0.1:${port}/`, timeoutMs: hourMs })).kind,
    'answer',
  );
});

test('Retry-After is seconds or a date in any of its three forms, counted by the server’s clock', async (t) => {
  const rows: readonly (readonly [header: string, seconds: number | undefined])[] = [
    ['86400000', 86_400_000],
    ['Tue, 02 Jun 2020 10:01:30 GMT', 90],
    ['Tuesday, 02-Jun-20 10:01:30 GMT', 90],
    ['Tue Jun  2 10:01:30 2020', 90],
    ['Tue, 02 Jun 2020 09:00:00 GMT', 0],
    ['1.5', undefined],
    ['-1', undefined],
    ['Soon 3', undefined],
  ];
  for (const [header, seconds] of rows) {
    const headers = { date: 'Tue, 02 Jun 2020 10:00:00 GMT', 'retry-after': header };
    const found = await asked(t, (_, reply) => void reply.writeHead(503, headers).end());
    assert.equal(found.kind === 'answer' && found.retryAfterSeconds, seconds, header);
  }
});
