/** When a new pod is ready while its issuer is down, and which keys it then checks tokens with. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, test } from 'node:test';
import { keySourceOf } from '../../runtime/api/sidecar-stream.ts';
import { until } from '../runtime/process/fixtures.ts';
import { request } from './client.ts';
import { keySetOf, provider, startLivePod, tokenOf } from './live-bed.ts';

/** In the pod's own network namespace, where nothing listens. */
const url = 'http://127.0.0.1:9/a/certs';
const identityGiven = Promise.withResolvers<void>();
const pod = await startLivePod({ env: { JWKS_URL: url, CLIENT_AUTH: 'spiffe' }, identity: identityGiven.promise });
after(() => pod.stop());

const token = await tokenOf('a');
const call = async () =>
  (await request(`http://${pod.namespace.ip}:8080/`, { headers: { authorization: `Bearer ${token}` } })).status;
const readiness = async () => (await pod.health('/readyz?serving')).body ?? '';
const handed = { source: keySourceOf(url, ''), keySet: keySetOf('a'), ageMs: 60_000 };

test('a pod that has never had keys has started, is not ready, and names their address', async () => {
  assert.equal(await call(), 503);
  assert.deepEqual([(await pod.health('/readyz')).status, (await pod.health('/readyz?serving')).status], [200, 503]);
  assert.match(await readiness(), /^issuer-keys: .* never fetched: http:\/\/127\.0\.0\.1:9\/a\/certs refuses/m);
});

test('a closed pod is ready without them, until it is opened', async () => {
  await pod.put('quarantine', { reason: 'a leak' });
  // A quarantine replaces Envoy, and the health check learns of the new process only at its next poll.
  await pod.untilReady();
  assert.equal(await readiness(), 'ok\n');
  await pod.put('quarantine', null);
  assert.match(await readiness(), /^issuer-keys/m);
});

test('a client that proves itself with an SVID waits for its first one', async () => {
  assert.match(await readiness(), /^client-identity: no SPIFFE identity yet/m);
  identityGiven.resolve();
  await until(async () => !/client-identity/.test(await readiness()));
});

test('keys of the operator serve only if they are of this address and authority, and not too old', async () => {
  const wrong = [
    { source: keySourceOf('http://127.0.0.1:9/b/certs', '') },
    { source: keySourceOf(url, 'another authority') },
    { ageMs: 3_600_000 },
    { ageMs: -1 },
    { keySet: '{"keys":[]}' },
  ];
  for (const change of wrong) {
    await pod.handKeys({ ...handed, ...change });
    assert.deepEqual(
      [await call(), (await readiness()).startsWith('issuer-keys')],
      [503, true],
      JSON.stringify(change),
    );
  }
  await pod.handKeys(handed);
  assert.deepEqual([await call(), await readiness()], [200, 'ok\n']);
});

test('a container that restarts in the outage has the keys of the issuer in force, for no longer than their hour', async () => {
  const idp = http.createServer(provider);
  await pod.put('settings', {
    JWKS_URL: `http://${pod.namespace.gateway}:${await pod.outside(idp)}/a/certs`,
    CLIENT_AUTH: 'client-secret',
  });
  idp.close().closeAllConnections();
  await pod.restart();
  assert.deepEqual([await call(), await readiness()], [200, 'ok\n']);

  const file = path.join(pod.folder, 'issuer-keys.json');
  const saved = JSON.parse(readFileSync(file, 'utf8')) as { readonly fetchedMs: number };
  writeFileSync(file, JSON.stringify({ ...saved, fetchedMs: saved.fetchedMs - 3_600_000 }));
  await pod.restart();
  assert.deepEqual([await call(), await readiness()], [503, 'ok\n']);
});
