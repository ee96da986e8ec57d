/** Tests two kinds of request that can pass without a token: CORS preflights and reads of the agent card. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createBypass } from '../../../../runtime/sidecar/inbound/bypass.ts';
import { noSignal } from '../../process/fixtures.ts';
import { bed } from './bed.ts';
import { bearer, type HeadSpec, head } from './fixtures.ts';

const asking = { origin: 'http://localhost:6274', 'access-control-request-method': 'POST' };
const preflight = { method: 'OPTIONS', path: '/mcp', headers: asking };

test('a preflight is refused by default, and the refusal names the setting', async () => {
  const { decide, ask } = await bed();
  assert.equal(await ask(preflight), '401 missing_token preflight');
  assert.match(JSON.stringify(await decide(head(preflight), noSignal)), /identity\.corsPreflights: allow/);
  assert.equal(await ask({ ...preflight, path: '/.well-known/agent-card.json' }), 'bypass');
});

test('where preflights are allowed, only true preflights pass', async () => {
  const { ask } = await bed({ allowsPreflights: true });
  assert.equal(await ask(preflight), 'preflight');
  assert.equal(await ask({ ...preflight, headers: { ...asking, origin: 'null' } }), 'preflight');
  const others: readonly HeadSpec[] = [
    ...['GET', 'POST', 'options'].map((method) => ({ method })),
    { hasBody: true },
    ...[
      { origin: [] },
      { origin: '' },
      { origin: ['http://a', 'http://b'] },
      { 'access-control-request-method': [] },
      { 'access-control-request-method': 'GET, POST' },
      { upgrade: 'websocket' },
      { 'x-http-method-override': 'DELETE' },
    ].map((more: object) => ({ headers: { ...asking, ...more } })),
  ];
  for (const other of others) {
    assert.equal(await ask({ ...preflight, ...other }), '401 missing_token no-token', JSON.stringify(other));
  }
  assert.equal(await ask({ ...preflight, headers: { ...asking, ...bearer('abc') } }), '401 invalid_token malformed');
  assert.equal(await ask({ ...preflight, path: '/a%2fb' }), '400 invalid_request path');
  const strict = await bed({ allowsPreflights: true, isMtlsRequired: true });
  assert.equal(await strict.ask(preflight), '403 mtls_required mtls-required');
});

test("the card's path is open for reading, with exactly its query", async () => {
  const path = '/a2a/card.json?id=1';
  const { ask } = await bed({ bypass: createBypass([], [], path) });
  assert.equal(await ask({ path }), 'bypass');
  for (const other of [{ path, method: 'POST' }, { path: '/a2a/card.json' }, { path: `${path}2` }, { path: '/a2a/' }]) {
    assert.equal(await ask(other), '401 missing_token no-token', JSON.stringify(other));
  }
});
