/** Whom the dashboard's server lets in, and what it passes on. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, type TestContext, test } from 'node:test';
import { pageHeaders } from '../../../runtime/api/fleet-page.ts';
import { type FetchFromOperator, serveDashboard } from '../../../runtime/cli/dashboard/server.ts';

const fine: FetchFromOperator = () => Promise.resolve({ status: 200, headers: {}, body: 'fine' });

async function start(t: TestContext, ask = fine) {
  const asked: Parameters<FetchFromOperator>[] = [];
  const dashboard = await serveDashboard(0, (...args) => {
    asked.push(args);
    return ask(...args);
  });
  t.after(() => dashboard.close());
  const { port, search } = new URL(dashboard.url);
  /** The path goes out as it is written. */
  async function send(path: string, headers: Record<string, string> = {}, method = 'GET') {
    const sent = request({ host: '127.0.0.1', port, path, method, headers, agent: false }).end();
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  }
  const entry = await send(`/${search}`);
  const cookie = entry.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  return { dashboard, port, search, asked, send, entry, cookie };
}

describe('the server of rossoctl dashboard', () => {
  test('turns the key into a cookie that scripts cannot read, and takes it out of the address', async (t) => {
    const { entry, send, cookie, port, search } = await start(t);
    assert.deepEqual([entry.status, entry.headers.location], [303, './']);
    assert.deepEqual(entry.headers['set-cookie'], [`${cookie}; HttpOnly; SameSite=Lax`]);
    assert.ok(cookie.startsWith(`rossoctl-${port}=`) && !cookie.includes(search.slice('?key='.length)));
    assert.equal((await send('/', { cookie: `other=1; ${cookie}` })).body, 'fine');
  });

  test('takes the printed key again, and the key of the command line once', async (t) => {
    const { dashboard, send, search } = await start(t);
    const singleUse = new URL(dashboard.singleUseUrl).search;
    const statuses = [];
    for (const key of [search, singleUse, singleUse]) statuses.push((await send(`/${key}`)).status);
    assert.deepEqual(statuses, [303, 303, 401]);
  });

  test('passes on nothing without the cookie, under another host name, or by another method', async (t) => {
    const { send, cookie, port, search, asked } = await start(t);
    const answers = await Promise.all([
      send('/api/v1/agents'),
      send('/?key=guess'),
      send('/api/v1/agents', { cookie: `${cookie}x` }),
      send('/api/v1/agents', { cookie, host: `rebound.example:${port}` }),
      send(`/${search}`, { host: `127.0.0.1.example:${port}` }),
      send('/api/v1/agents', { cookie }, 'DELETE'),
    ]);
    assert.deepEqual(
      answers.map(({ status }) => status),
      [401, 401, 401, 403, 403, 405],
    );
    assert.deepEqual(asked, []);
    assert.equal((await send('/', { cookie, host: 'localhost:8000' })).status, 200, 'as through ssh -L');
  });

  test("passes on the fleet's paths alone", async (t) => {
    const { send, cookie, asked } = await start(t);
    const outside = ['/mutate', '/api/v1', '/api/v1/../../x', '/api/v1/%2e%2e/%2e%2e/x', '/api/v1/a%2f..%2f..%2fb'];
    for (const path of [...outside, '/api/v1/a%252f', '/api/v1//a', '/constructor'])
      assert.equal((await send(path, { cookie })).status, 404, path);
    for (const path of ['/?x=1', '/page.js', '/api/v1/agents?namespace=a', '/api/v1/requests/a%3Ab.c'])
      await send(path, { cookie });
    assert.deepEqual(
      asked.map(([path]) => path),
      ['', 'page.js', 'api/v1/agents?namespace=a', 'api/v1/requests/a%3Ab.c'],
    );
  });

  test("keeps the browser's credentials from the operator, and the operator from loosening the page's policy", async (t) => {
    const headers = { etag: '"2"', 'set-cookie': 'a=b', location: '/x', 'content-security-policy': 'default-src *' };
    const { send, cookie, asked } = await start(t, () => Promise.resolve({ status: 200, headers, body: '' }));
    const answer = await send('/', {
      cookie,
      authorization: 'Bearer x',
      'impersonate-user': 'x',
      'if-none-match': '"1"',
    });
    assert.deepEqual(asked, [['', { 'if-none-match': '"1"' }]]);
    assert.deepEqual(
      Object.keys(headers).map((name) => answer.headers[name]),
      ['"2"', undefined, undefined, pageHeaders['content-security-policy']],
    );
  });

  test('says why the operator is not reached, and has the browser try again', async (t) => {
    const { send, cookie } = await start(t, () => Promise.reject(new Error('no endpoints')));
    const { status, body, headers } = await send('/', { cookie });
    assert.deepEqual([status, body, headers['refresh']], [502, 'no endpoints\n', '5']);
  });
});
