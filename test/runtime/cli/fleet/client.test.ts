/** The client of the fleet's routes: when it gets a new token, and which paths it does not send. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { fleet } from '../../../../runtime/api/fleet-access.ts';
import { openFleet } from '../../../../runtime/cli/fleet/client.ts';
import { createClient } from '../../../../runtime/engine/client/client.ts';
import type { Transport } from '../../../../runtime/engine/client/transport.ts';
import { scriptedTransport } from '../../../support/scripted-transport.ts';

/** Tokens are numbered. `sent` has the token of each request to the operator. */
async function clientOf(statusFor: (token: string) => number) {
  let tokens = 0;
  const sent: string[] = [];
  const transport: Transport = {
    ...scriptedTransport(() => ({ status: { token: String(++tokens) } })),
    proxied: ({ headers = {} }) => {
      const { [fleet.tokenHeader]: token = '' } = headers;
      sent.push(token);
      return Promise.resolve({ status: statusFor(token), headers: {}, body: Buffer.alloc(0) });
    },
  };
  const client = await openFleet({ client: createClient(transport), transport }, { operatorNamespace: 'system' });
  return { client, sent };
}

test('a token is renewed after five minutes by the wall clock', async (t) => {
  let nowMs = 0;
  t.mock.method(Date, 'now', () => nowMs);
  const { client, sent } = await clientOf(() => 200);
  for (nowMs of [0, 299_999, 300_000, 300_001]) await client.get('');
  assert.deepEqual(sent, ['1', '1', '2', '2']);
});

test('a token that the operator refuses is replaced once, and the answer to the second counts', async () => {
  const [mended, broken] = [await clientOf((token) => (token === '1' ? 401 : 200)), await clientOf(() => 401)];
  assert.deepEqual([(await mended.client.get('')).status, mended.sent], [200, ['1', '2']]);
  assert.deepEqual([(await broken.client.get('')).status, broken.sent], [401, ['1', '2']]);
});

test('a path that leads out of the page is not sent', async () => {
  const { client, sent } = await clientOf(() => 200);
  for (const path of ['../x', 'api/../../x', 'api/%2E%2e/x', 'api%2f../x', 'a\\b', 'a b']) {
    await assert.rejects(client.get(path), /is not a path of the fleet page/, path);
  }
  assert.deepEqual(sent, []);
});
