/** Running pods stay as they are while a move to another realm cannot work. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createFleet } from '../fleet.ts';
import { layers } from '../settled.ts';

const audience = { identity: { allowedAudiences: ['weather'] } };

test('a move to a realm whose client is awaited is held back, and the pods stay outdated', () => {
  const registrars = [
    { url: 'https://idp.test', realm: 'old' },
    { url: 'https://idp.test', realm: 'new' },
  ];
  const inRealm = (realm: string) =>
    layers({ identity: { url: 'https://idp.test', realm }, oauthClients: { registrars } });
  const fleet = createFleet(inRealm('old'));
  fleet.add('a').connect();
  fleet.pass();
  fleet.configure(inRealm('new'));
  fleet.pod('a').answer();
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.says('Ready')], ['False HeldBack', 'False ClientAwaited']);
  assert.equal(fleet.says('PodsInjected'), 'False PodsOutdated');
});

const registered = { identity: { url: 'https://idp.test', realm: 'agents' } };
const misspelt = { identity: { ...registered.identity, realm: 'agnets' } };
const oauthClients = { registrars: [registered.identity] };

for (const where of ['a ConfigMap', 'the AgentRuntime']) {
  test(`a realm that is misspelt in ${where} replaces no pod, nor is that advised, also with allowedAudiences`, () => {
    const fleet = createFleet(layers({ ...registered, oauthClients }));
    fleet.edit(audience);
    fleet.add('a').connect();
    fleet.pass();
    const keycloak = { realm: 'agnets' };
    if (where === 'a ConfigMap') fleet.configure(layers({ ...misspelt, oauthClients }));
    else fleet.edit({ identity: { ...audience.identity, clientRegistration: { provider: 'keycloak', keycloak } } });
    fleet.pod('a').answer();
    fleet.pass();
    assert.deepEqual([fleet.says(), fleet.says('Ready')], ['False HeldBack', 'False ClientAwaited']);
    assert.match(fleet.message('Ready'), /no registrar serves .*\/agnets\./);
    assert.match(fleet.message('PodsInjected'), /Do not restart them yet: condition Ready says why\.$/);
    fleet.configure(layers({ ...registered, oauthClients }));
    fleet.edit(audience);
    fleet.pod('a').answer();
    fleet.pass();
    assert.notEqual(fleet.says(), 'False HeldBack');
  });
}
