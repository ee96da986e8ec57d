/** This checkout's operator takes over the Keycloak clients of a release. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restore } from '../compatibility/cluster/restore.ts';
import { breaks, type Entry, fixture, leaves, read, releasesWith } from '../compatibility/facts.ts';
import { assertCallsWork, type Registered, registeredIn, scenarioOf } from '../compatibility/keycloak/clients.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm } from './bed.ts';
import { client } from './server.ts';

/** What callers and running pods rely on. The operator may add to it. */
function entries({ scopes, clients, objects }: Registered): Entry[] {
  const kept = /^(data\.client-|spec\.template|metadata\.uid)/;
  return [
    ...scopes.map(({ name, id }): Entry => [`stored scope ${name}`, id]),
    ...clients.map(({ clientId, id, secret }): Entry => [`stored client ${clientId}`, ...leaves({ id, secret })]),
    ...objects.map(
      (one): Entry => [`stored ${one.kind} ${one.metadata.name}`, ...leaves(one).filter((leaf) => kept.test(leaf))],
    ),
  ];
}

for (const release of releasesWith('keycloak.json')) {
  test(`the clients of ${release} go on working, without a new secret or a restart`, async (t) => {
    const it = await scenarioOf(t, release);
    // All times become the present, or the secrets would one day be due for rotation.
    const text = read(fixture(release, 'keycloak.json'))
      .replaceAll('@URL@', it.address.url)
      .replaceAll(/\d{4}-\d\d-\d\dT[\d:]{8}/g, new Date().toISOString().slice(0, 19));
    const { scopes, clients, objects } = JSON.parse(text) as Registered;
    for (const scope of scopes) await realm.request('POST', '/client-scopes', scope);
    for (const each of clients) await realm.request('POST', '/clients', each);
    await restore(client, objects);
    await assertCallsWork(it);
    const before = await registeredIn(it);

    await it.start();
    await eventually(() => it.front.requests().length > 0);
    await it.resync();
    await it.untilRegistered('weather');
    await it.until('weather', 'AudiencesGranted', 'True Granted');
    await assertCallsWork(it);
    assert.deepEqual(breaks(entries(before), entries(await registeredIn(it))), []);

    // They are its own: it takes an audience back.
    await it.edit(`${it.namespace}-b/vault`, { spec: { identity: { callers: [] } } });
    await it.until('weather', 'AudiencesGranted', 'False NotGranted');
    await assert.rejects(assertCallsWork(it), /audience not available/);
  });
}
