/** Tests which requests to an open POST path pass without a token. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { bed } from './bed.ts';
import { bearer, type HeadSpec } from './fixtures.ts';

const path = '/hooks/tasks';
const opened = await bed({ openPostPaths: [path] });
const closed = '401 missing_token no-token';

const rows: readonly (readonly [string, HeadSpec, string])[] = [
  ['the path itself', {}, 'open-post'],
  ['the path with a query', { path: `${path}?task=1` }, 'open-post'],
  ["the receiver's own credentials", { headers: bearer('made-up-by-the-receiver') }, 'open-post'],
  ...['GET', 'PUT', 'DELETE', 'post'].map((method) => [`the method ${method}`, { method }, closed] as const),
  ...['/', '/hooks', `${path}/`, `${path}/1`, `${path}2`, '/Hooks/tasks', `/${path}`, `/rpc?${path}`].map(
    (other) => [`the neighbour ${other}`, { path: other }, closed] as const,
  ),
  ...[`${path}/../../rpc`, `${path}/%2e%2e`, `${path};a=b`, '/hooks/%74asks', `/rpc/..${path}`].map(
    (other) => [`the spelling ${other}`, { path: other }, closed] as const,
  ),
  ['an escaped slash', { path: '/hooks%2Ftasks' }, '400 invalid_request path'],
  ['an escaped slash and any token', { path: '/hooks%2Ftasks', headers: bearer('a') }, '401 invalid_token malformed'],
  ['an upgrade', { headers: { upgrade: 'websocket' } }, closed],
  ['a method override', { headers: { 'x-http-method-override': 'DELETE' } }, closed],
];

for (const [name, spec, expected] of rows) {
  test(`at an open POST path, ${name} gives ${expected}`, async () => {
    assert.equal(await opened.ask({ method: 'POST', path, ...spec }), expected);
  });
}

test('no path is open for POST by default', async () => {
  assert.equal(await (await bed()).ask({ method: 'POST', path }), closed);
});

test('strict mutual TLS also applies to an open POST path', async () => {
  const strict = await bed({ openPostPaths: [path], isMtlsRequired: true });
  assert.equal(await strict.ask({ method: 'POST', path }), '403 mtls_required mtls-required');
  assert.equal(await strict.ask({ method: 'POST', path, isTls: true }), 'open-post');
});
