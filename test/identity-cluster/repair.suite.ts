/** A client is repaired as soon as a sidecar reports a refusal. No resync takes place in these tests. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations } from '../../runtime/api/names.ts';
import { eventually } from '../support/engine-bed.ts';
import { realm, routesTo, type Scenario, scenario } from './bed.ts';
import { audiencesOf, tokenFrom } from './realm.ts';
import { client, keycloak } from './server.ts';

/** No pod runs here, so the test writes the condition that the enrolment controller makes of a sidecar's report. */
async function report(it: Scenario, name: string, reason: string): Promise<void> {
  const { status } = await it.runtime(name);
  const others = (status?.conditions ?? []).filter(({ type }) => type !== 'TokensReady');
  const own = { type: 'TokensReady', status: 'False', reason, message: 'Refused.' };
  const conditions = [...others, { ...own, lastTransitionTime: '2026-01-01T00:00:00Z' }];
  await client.mergePatch(
    { kind: kinds.agentRuntime, namespace: it.namespace, name },
    { status: { conditions } },
    { subresource: 'status' },
  );
}

const remove = async (id: string) => realm.request('DELETE', `/clients/${(await realm.client(id)).id}`);

test('a refused client is created again, a second fault is found too, and the pods are told of a new secret', async (t) => {
  const it = await scenario(t, 'repair');
  const id = 'repair/weather';
  await it.enrol('weather', { replicas: 1 });
  await it.until('weather', 'Ready', 'True Configured');
  const pods = async () => (await client.list(kinds.pod, { namespace: 'repair', labels: 'rossoctl.io/type' })).items;
  await eventually(async () => (await pods()).length === 1);
  await it.start(undefined, ['clientregistration']);
  await it.resync();
  const listings = it.listings();
  const auth = await it.secretAuth('weather');
  await remove(id);
  await report(it, 'weather', 'OAuthClientRefused');
  await eventually(async () => {
    await tokenFrom(it.issuer, auth);
  });
  await it.untilSettled();

  const { secret } = await keycloak.admin.renewSecret(realm.name, id);
  it.clock.skip(30_000);
  await eventually(async () => (await it.files('weather'))?.['client-secret.txt'] === secret);
  await eventually(async () => assert.ok((await pods())[0]?.metadata.annotations?.[annotations.credentialsWrittenAt]));
  assert.equal(it.listings(), listings);
});

test('a refused audience has the caller’s grant and the called client put back', async (t) => {
  const it = await scenario(t, 'callee');
  await it.defaults(routesTo('callee/tool'));
  await it.enrol('tool', { spec: { type: 'tool' } });
  await it.enrol('weather');
  await it.until('weather', 'AudiencesGranted', 'True Granted');
  await it.start(undefined, ['clientregistration']);
  await it.resync();
  const listings = it.listings();
  const { id, protocolMappers = [] } = await realm.client('callee/weather');
  await realm.request('DELETE', `/clients/${id}/protocol-mappers/models/${protocolMappers[0]?.id}`);
  await remove('callee/tool');
  await report(it, 'weather', 'TokenRefused');
  await eventually(() => realm.client('callee/tool'));
  await eventually(async () =>
    assert.deepEqual(audiencesOf(await tokenFrom(it.issuer, await it.secretAuth('weather'))), ['callee/tool']),
  );
  assert.equal(it.listings(), listings);
});
