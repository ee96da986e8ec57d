/** When a client is removed, and everything that keeps that from happening by mistake. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { realm, type Scenario, scenario } from './bed.ts';
import { client } from './server.ts';

const withdraw = async (it: Scenario, name: string) => untilDeleted(client, await it.runtime(name));
const orphaned = (it: Scenario) => metric(it.running(), 'rossoctl_oauth_clients{realm="agents",state="orphaned"}');
const remaining = async (prefix: string) => {
  const found = await realm.request('GET', `/clients?search=true&clientId=${encodeURIComponent(prefix)}&max=100`);
  return (found as readonly { readonly clientId: string }[]).map(({ clientId }) => clientId.slice(prefix.length));
};

test('a client goes with its Secret and scope some time after its AgentRuntime, unless it is retained or back', async (t) => {
  const it = await scenario(t, 'removal', { registrar: { userClients: ['application'] } });
  await it.defaults({ oauthClients: { deletion: 'retain' } }, 'removal-b');
  await it.enrol('kept', { namespace: 'removal-b' });
  for (const name of ['gone', 'back', 'targetless']) await it.enrol(name);
  const names = ['gone', 'back', 'targetless', 'removal-b/kept'];
  for (const name of names) await it.untilRegistered(name);
  const { id } = await realm.client('removal/back');
  for (const name of names.filter((each) => each !== 'targetless')) await withdraw(it, name);
  await client.remove({ kind: kinds.deployment, namespace: 'removal', name: 'targetless' });
  await it.until('targetless', 'ClientRegistered', 'absent');
  await it.resync();
  assert.deepEqual(await remaining('removal/'), ['back', 'gone', 'targetless']);
  assert.equal(await orphaned(it), 4);

  await it.enrol('back');
  await it.untilRegistered('back');
  await it.resync();
  assert.deepEqual([await remaining('removal/'), await remaining('removal-b/')], [['back', 'targetless'], ['kept']]);
  assert.deepEqual([(await realm.client('removal/back')).id, await it.files('gone')], [id, undefined]);
  assert.doesNotMatch(JSON.stringify(await realm.request('GET', '/client-scopes')), /agent-removal-gone/);

  // The old client goes only when all pods have the new one.
  await it.defaults({ identity: { clientAuth: 'service-account' } });
  await eventually(
    async () => (await it.runtime('back')).status?.identity?.clientId === 'system:serviceaccount:removal:default',
  );
  await eventually(async () => {
    await it.resync();
    assert.deepEqual([await remaining('removal/'), await it.files('back')], [['targetless'], undefined]);
  });
});

test('at most 20 clients go in one resync, none of an unwatched namespace, and none while the CRD is gone', async (t) => {
  const it = await scenario(t, 'brakes', { isIdle: true });
  const orphan = (namespace: string, name: string) => {
    const clientId = `${namespace}/${name}`;
    const attributes = {
      'rossoctl.owner': 'brakes',
      'rossoctl.identity': clientId,
      'rossoctl.workload': `${namespace}/Deployment/${name}`,
    };
    return realm.request('POST', '/clients', { clientId, attributes });
  };
  await orphan('unwatched', 'weather');
  for (let i = 0; i < 21; i += 1) await orphan('brakes', `agent-${i}`);
  await it.start();
  await eventually(async () => (await orphaned(it)) === 22);
  await it.resync();
  assert.equal((await remaining('brakes/')).length, 1);

  // Other tests have left finalizers, so the CRD stays in deletion.
  await client.remove({ kind: kinds.customResourceDefinition, name: 'agentruntimes.agent.rossoctl.dev' });
  await it.resync();
  for (const { metadata } of (await client.list(kinds.agentRuntime)).items) {
    const target = { kind: kinds.agentRuntime, namespace: metadata.namespace, name: metadata.name ?? '' };
    await client.mergePatch(target, { metadata: { finalizers: null } }).catch(() => undefined);
  }
  await eventually(
    async () =>
      !JSON.stringify(await client.list(kinds.customResourceDefinition, { metadataOnly: true })).includes(
        '"agentruntimes.',
      ),
  );
  await it.resync();
  assert.deepEqual([(await remaining('brakes/')).length, await remaining('unwatched/')], [1, ['weather']]);
});
