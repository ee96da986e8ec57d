/** Fetching a card: paths, versions, ETags, redirects. What hostile agents do is in `hostile-agents.test.ts`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createFetcher } from '../../../runtime/features/agent-card/fetching/fetch.ts';
import type { FetchOnce, FetchResult, KnownEtag } from '../../../runtime/polling/types.ts';
import { type Agent, agent, json, status } from '../../runtime/features/agent-card/agents.ts';

const newPath = '/.well-known/agent-card.json';
const oldPath = '/.well-known/agent.json';
const card = { name: 'Weather' };

/** A timeout long enough that machine load cannot affect the result. */
const timeoutMs = 600_000;
const ask: FetchOnce = createFetcher({ timeoutMs, reach: ({ address, port }) => ({ address, port }) });

function fetched({ endpoint }: Agent, known?: KnownEtag): Promise<FetchResult> {
  return ask(endpoint, known, new AbortController().signal);
}

/** The card's text and path, or the reason. */
function summary(result: FetchResult): string {
  if (result.kind === 'document') return `${result.path} ${Buffer.from(result.body).toString()}`;
  return result.kind === 'failed' ? result.reason : result.kind;
}

const paths = ({ requests }: Agent): readonly string[] => requests.map(({ path }) => path);

test('an agent with only the new path gets one request', async (t) => {
  const one = await agent(t, { [newPath]: json(card) });
  assert.equal(summary(await fetched(one)), `${newPath} {"name":"Weather"}`);
  assert.deepEqual(paths(one), [newPath]);
});

test('an agent with only the old path is found there, and the new path is tried first each time', async (t) => {
  const one = await agent(t, { [oldPath]: json(card) });
  assert.equal(summary(await fetched(one)), `${oldPath} {"name":"Weather"}`);
  assert.equal(summary(await fetched(one)), `${oldPath} {"name":"Weather"}`);
  assert.deepEqual(paths(one), [newPath, oldPath, newPath, oldPath]);
});

test('a given path is the only one that is asked for, with its query', async (t) => {
  const path = '/a2a/weather/card.json?assistant_id=1';
  const one = await agent(t, { [path]: json(card), [newPath]: json({}), '/closed': status(401) });
  const at = (given: string) => fetched({ ...one, endpoint: { ...one.endpoint, path: given } });
  assert.equal(summary(await at(path)), `${path} {"name":"Weather"}`);
  assert.match(JSON.stringify(await at('/gone')), /\/gone answered 404; .* rossoctl\.io\/card-path/);
  assert.match(JSON.stringify(await at('/closed')), /answered 401; the sidecar opens the path only if/);
  assert.deepEqual(paths(one), [path, '/gone', '/closed']);
});

test('a 500 on the new path is an error, whatever the old one has', async (t) => {
  const one = await agent(t, { [newPath]: status(500), [oldPath]: json(card) });
  assert.deepEqual(await fetched(one), {
    kind: 'failed',
    reason: 'HTTPStatus',
    message: `http://127.0.0.1:${one.endpoint.port}${newPath} (pod weather-1, Service weather, port a2a) answered 500`,
  });
  assert.deepEqual(paths(one), [newPath]);
});

for (const code of [404, 405, 410, 501])
  test(`${code} on the new path counts as not found`, async (t) => {
    const one = await agent(t, { [newPath]: status(code), [oldPath]: json(card) });
    assert.equal(summary(await fetched(one)), `${oldPath} {"name":"Weather"}`);
  });

for (const code of [200, 204, 206, 304, 400, 401, 403, 429, 500, 502, 503])
  test(`${code} without a card on the new path does not fall back to the old path, unless the body is a web page`, async (t) => {
    const isPage = code === 200;
    const one = await agent(t, { [newPath]: status(code, {}, isPage ? '<html>' : ''), [oldPath]: json(card) });
    assert.equal(summary(await fetched(one)), isPage ? `${oldPath} {"name":"Weather"}` : 'HTTPStatus');
  });

test('where neither path has a card, both are named', async (t) => {
  const one = await agent(t, { [newPath]: status(404), [oldPath]: status(405) });
  const { port } = one.endpoint;
  assert.deepEqual(await fetched(one), {
    kind: 'failed',
    reason: 'HTTPStatus',
    message: `http://127.0.0.1:${port} (pod weather-1, Service weather, port a2a) serves no card: ${newPath} answered 404, ${oldPath} answered 405; if it is elsewhere, set annotation rossoctl.io/card-path on the pod template`,
  });
});

test('an invalid card is reported with its error location, not with the old path’s response', async (t) => {
  const one = await agent(t, { [newPath]: status(200, {}, '{\n  "name": "x",\n  bad }'), [oldPath]: status(404) });
  const { port } = one.endpoint;
  assert.deepEqual(await fetched(one), {
    kind: 'failed',
    reason: 'NotJSON',
    message: `http://127.0.0.1:${port} (pod weather-1, Service weather, port a2a) serves no card: ${newPath} sends no JSON: "b" is unexpected (line 3, column 3), ${oldPath} answered 404`,
  });
});

test('a request carries the host and the accepted formats, and no credentials', async (t) => {
  const one = await agent(t, { [newPath]: json(card) });
  await fetched(one);
  assert.deepEqual(one.requests[0]?.headers, {
    host: one.endpoint.host,
    accept: 'application/json, application/a2a+json',
    'accept-encoding': 'identity',
    'a2a-version': '1.0',
    'user-agent': 'rossoctl-operator',
    connection: 'close',
  });
});

test('if an agent rejects the version header, both paths are retried without it', async (t) => {
  const one = await agent(t, {
    [newPath]: (response, { headers }) => response.writeHead('a2a-version' in headers ? 400 : 404).end(),
    [oldPath]: json(card),
  });
  assert.equal(summary(await fetched(one)), `${oldPath} {"name":"Weather"}`);
  assert.deepEqual(
    one.requests.map(({ path, headers }) => [path, headers['a2a-version']]),
    [
      [newPath, '1.0'],
      [newPath, undefined],
      [oldPath, undefined],
    ],
  );
});

test('an agent that rejects every request gets exactly two', async (t) => {
  const one = await agent(t, { '*': status(400) });
  assert.equal(summary(await fetched(one)), 'HTTPStatus');
  assert.deepEqual(paths(one), [newPath, newPath]);
});

test('an ETag is cached with its path, and 304 means unchanged', async (t) => {
  const one = await agent(t, {
    [newPath]: (response, { headers }) =>
      headers['if-none-match'] === '"v1"'
        ? response.writeHead(304).end()
        : json(card, { etag: '"v1"' })(response, {} as never),
  });
  const first = await fetched(one);
  assert.equal(first.kind === 'document' ? first.etag : undefined, '"v1"');
  assert.deepEqual(await fetched(one, { path: newPath, etag: '"v1"' }), { kind: 'unchanged' });
});

test('the ETag of one path is not sent to the other', async (t) => {
  const one = await agent(t, { [oldPath]: json(card, { etag: 'W/"old"' }) });
  const known = { path: oldPath, etag: 'W/"old"' };
  await fetched(one, known);
  assert.deepEqual(
    one.requests.map(({ headers }) => headers['if-none-match']),
    [undefined, 'W/"old"'],
  );
});

for (const etag of ['v1', '"with space "', '"ü"', `"${'x'.repeat(600)}"`])
  test(`an ETag that could not be sent back is forgotten: ${etag.slice(0, 20)}`, async (t) => {
    const one = await agent(t, { [newPath]: json(card, { etag: Buffer.from(etag).toString('latin1') }) });
    const result = await fetched(one);
    assert.equal(result.kind === 'document' ? result.etag : 'no card', undefined);
  });

test('a redirect on the same host is followed: relative, by host name, and by address', async (t) => {
  const one = await agent(t, {
    [newPath]: (response) => response.writeHead(301, { location: '../v1/card?x=1' }).end(),
    '/v1/card?x=1': (response) => response.writeHead(302, { location: `http://${one.endpoint.host}/v2` }).end(),
    '/v2': (response) => response.writeHead(307, { location: `http://127.0.0.1:${one.endpoint.port}/v3` }).end(),
    '/v3': json(card, { etag: '"elsewhere"' }),
  });
  const result = await fetched(one);
  assert.deepEqual(paths(one), [newPath, '/v1/card?x=1', '/v2', '/v3']);
  assert.equal(summary(result), `${newPath} {"name":"Weather"}`);
  assert.equal(result.kind === 'document' ? result.etag : 'no card', undefined);
});

test('a redirect to another port of its own host is not followed', async (t) => {
  const other = await agent(t, { '*': json(card) });
  const one = await agent(t, { '*': status(301, { location: `http://127.0.0.1:${other.endpoint.port}/` }) });
  assert.deepEqual([summary(await fetched(one)), paths(one), paths(other)], ['Redirected', [newPath], []]);
  await one.quiet();
});

test('a redirect from the new path to a 404 counts as not found', async (t) => {
  const one = await agent(t, { [newPath]: status(302, { location: '/gone' }), [oldPath]: json(card) });
  assert.equal(summary(await fetched(one)), `${oldPath} {"name":"Weather"}`);
});

test('a failure after a redirect is reported without the query, which may vary', async (t) => {
  let count = 0;
  const one = await agent(t, {
    [newPath]: (response) => response.writeHead(302, { location: `/login?state=${(count += 1)}` }).end(),
    '/login?state=1': status(500),
    '/login?state=2': status(500),
  });
  const [first, second] = [await fetched(one), await fetched(one)];
  assert.deepEqual(first, second);
  assert.match(first.kind === 'failed' ? first.message : '', /\/login \(pod .* answered 500$/);
});

test('the content type and a byte order mark are ignored', async (t) => {
  const one = await agent(t, { [newPath]: status(200, { 'content-type': 'text/html' }, '\uFEFF{"name":"Weather"}') });
  assert.equal(summary(await fetched(one)), `${newPath} \uFEFF{"name":"Weather"}`);
});

test('a call that is aborted ends at once', async (t) => {
  const one = await agent(t, { [newPath]: () => asked.abort() });
  const asked = new AbortController();
  const result = await ask(one.endpoint, undefined, asked.signal);
  assert.equal(result.kind, 'failed');
  await one.quiet();
  assert.equal((await ask(one.endpoint, undefined, asked.signal)).kind, 'failed');
  assert.equal(one.requests.length, 1);
});

for (const address of ['127.0.0.1', '::ffff:127.0.0.1', 'localhost'])
  test(`no request is sent to ${address}`, async (t) => {
    const one = await agent(t, { '*': json(card) });
    const result = await createFetcher()({ ...one.endpoint, address }, undefined, new AbortController().signal);
    assert.equal(summary(result), 'ConnectionFailed');
    assert.match(result.kind === 'failed' ? result.message : '', /is not asked: /);
  });
