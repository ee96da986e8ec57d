/** The agent's own client at a real Keycloak: the audiences of its own token, and a rotation of its secret. */

import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { credentialFiles } from '../../runtime/api/names.ts';
import { createLog } from '../../runtime/process/log.ts';
import { createOwnAuth } from '../../runtime/sidecar/outbound/credentials.ts';
import { openCredentials } from '../../runtime/sidecar/outbound/files.ts';
import { tempDir } from '../runtime/process/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import { outbound, sentClaims } from './bed.ts';
import { keycloak, realm } from './server.ts';

const { admin } = keycloak;

test("the agent's own token is narrowed to the route's audience, or sent as it is with one warning", async (t) => {
  await admin.createAudienceScope(realm.name, 'other-aud', 'tool-y');
  const sent = async (id: string, mayExchange: boolean, defaultScopes: string[]) => {
    const own = await admin.createClient(realm.name, { id, mayExchange, defaultScopes });
    const lines: string[] = [];
    const { decision, time, timeouts } = outbound(t, realm, {
      route: { audience: 'tool-x', noToken: 'client-credentials' },
      auth: () => ({ method: 'client_secret_basic', ...own }),
      log: createLog({ name: 'test', level: 'warn', write: (line) => void lines.push(line) }),
    });
    await decision({});
    await time.advance(3_600_000);
    const aud = [sentClaims(await decision({}))['aud']].flat().filter((each) => each !== 'account');
    return { aud: new Set(aud), requests: timeouts.requestedMs.length, lines };
  };
  const [one, both] = [new Set(['tool-x']), ['tool-aud', 'other-aud']];
  assert.deepEqual(await sent('narrow', true, ['tool-aud']), { aud: one, requests: 2, lines: [] });
  assert.deepEqual(await sent('wide', true, both), { aud: one, requests: 4, lines: [] });
  const { aud, lines } = await sent('unable', false, both);
  assert.deepEqual(aud, new Set(['tool-x', 'tool-y']));
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /tool-y.*exchange is not enabled.*further audiences/);
});

test('no exchange is refused during a rotation, and only the first with the new secret costs two requests', async (t) => {
  const old = await admin.createClient(realm.name, { id: 'rotated', mayExchange: true, optionalScopes: ['tool-aud'] });
  const [made] = (await admin.request('GET', `/realms/${realm.name}/clients?clientId=rotated`)) as { id: string }[];
  const setAtKeycloak = (secret: string) =>
    admin.request('PUT', `/realms/${realm.name}/clients/${made?.id}`, { clientId: old.id, secret });
  await admin.createAudienceScope(realm.name, 'rotated-aud', old.id);
  const caller = await admin.createClient(realm.name, { id: 'caller-4', defaultScopes: ['rotated-aud'] });

  const directory = tempDir(t);
  const file = (name: keyof typeof credentialFiles) => path.join(directory, credentialFiles[name]);
  const lines: string[] = [];
  const log = createLog({ name: 'test', level: 'warn', write: (line) => void lines.push(line) });
  const live = await openCredentials({ directory, log });
  t.after(() => live.stop());
  const mount = async (secrets: { secret: string; nextSecret?: string }) => {
    writeFileSync(file('id'), old.id);
    writeFileSync(file('secret'), secrets.secret);
    if (secrets.nextSecret === undefined) rmSync(file('nextSecret'), { force: true });
    else writeFileSync(file('nextSecret'), secrets.nextSecret);
    await eventually(async () => assert.deepEqual(live.current, { kind: 'held', id: old.id, ...secrets }));
  };
  const assertion = () => assert.fail('a secret needs no assertion');
  const auth = createOwnAuth({ method: 'client_secret_basic', credentials: () => live.current, assertion, issuer: '' });
  const { ask, timeouts } = outbound(t, realm, { route: { audience: 'tool-x', scopes: ['tool-aud'] }, auth, log });
  const call = async () =>
    `${await ask(await admin.token(realm.name, caller))} ${timeouts.requestedMs.splice(0).length}`;

  await mount({ secret: old.secret });
  assert.equal(await call(), 'exchange 1');
  await mount({ secret: old.secret, nextSecret: 'the-new-secret' });
  assert.equal(await call(), 'exchange 1');
  await setAtKeycloak('the-new-secret');
  assert.deepEqual([await call(), await call()], ['exchange 2', 'exchange 1']);
  await mount({ secret: 'the-new-secret' });
  assert.equal(await call(), 'exchange 1');
  assert.deepEqual(lines, []);

  await mount({ secret: 'wrong-one', nextSecret: 'wrong-two' });
  assert.equal(await call(), '503 not_configured misconfigured 2');
  assert.equal(lines.length, 1);
});
