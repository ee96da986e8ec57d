/** What an uninstall does with OAuth clients, their Secrets and their conditions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { untilDeleted } from '../support/enrolments.ts';
import { applyAll } from '../support/operator-platform.ts';
import { workload } from '../support/workload-objects.ts';
import { installed, realm, routesTo, type Scenario, scenario } from './bed.ts';
import { client, plane } from './server.ts';

const uninstall = ({ namespace }: Scenario, ...argv: readonly string[]) =>
  cli(['uninstall', '--kubeconfig', plane.kubeconfigPath, '--namespaces', `${namespace},${namespace}-b`, ...argv]);
/** The command looks for it. Its process is the test's. */
const deployOperator = () => applyAll(client, [workload('Deployment', install.namespace, install.deployment)]);
const request = { namespace: install.namespace, name: configMaps.clientRemoval.name };

test('uninstall --oauth-clients removes the install’s clients and Secrets, and stops while Keycloak is down', async (t) => {
  const it = await scenario(t, 'leaving');
  await deployOperator();
  t.after(() => applyAll(client, installed()));
  await it.defaults({ oauthClients: { deletion: 'retain' } }, 'leaving-b');
  await it.enrol('kept', { namespace: 'leaving-b' });
  for (const name of ['weather', 'earlier']) await it.enrol(name);
  for (const name of ['weather', 'earlier', 'leaving-b/kept']) await it.untilRegistered(name);
  await untilDeleted(client, await it.runtime('earlier'));
  const attributes = { 'rossoctl.owner': 'other', 'rossoctl.workload': 'leaving/Deployment/theirs' };
  await realm.request('POST', '/clients', { clientId: 'leaving/theirs', attributes });
  const ids = ['leaving/weather', 'leaving/earlier', 'leaving-b/kept', 'leaving/theirs'];
  const remaining = async () => (await Promise.all(ids.map(realm.find))).flatMap((each) => each?.clientId ?? []);

  assert.match((await uninstall(it)).err, /OAuth clients of these AgentRuntimes: 2\. They stay/);
  assert.equal((await uninstall(it, '--oauth-clients')).code, 0);
  await it.untilRegistered('weather');

  it.front.fail(() => 'cut');
  const failed = await uninstall(it, '--oauth-clients', '--yes');
  assert.match(failed.out, /^failed: the remaining clients in realm agents: .* cut the connection off/);
  assert.deepEqual([failed.code, await remaining()], [1, ids]);

  it.front.fail();
  const done = await uninstall(it, '--oauth-clients', '--yes');
  assert.deepEqual(done.out.split('\n').slice(0, 3).sort(), [
    'kept: client leaving-b/kept in realm agents: oauthClients.deletion is retain',
    'removed: client leaving/earlier in realm agents',
    'removed: client leaving/weather in realm agents',
  ]);
  assert.deepEqual([done.code, await remaining(), await it.files('weather')], [0, ids.slice(2), undefined]);
  await assert.rejects(client.get(kinds.configMap, request), /not found/);

  const late = await uninstall(it, '--oauth-clients', '--yes');
  assert.deepEqual([late.code, /only the operator can remove clients/.test(late.err)], [2, true]);
});

test('uninstall --oauth-clients gives up on an operator that does not answer, which later ignores an old request', async (t) => {
  const it = await scenario(t, 'silent');
  await deployOperator();
  await it.enrol('weather');
  await it.untilRegistered('weather');
  await untilDeleted(client, await it.runtime('weather'));
  await it.stop();
  const { code, out } = await uninstall(it, '--oauth-clients', '--yes', '--within', '0.1');
  assert.deepEqual([code, out], [1, 'failed: the operator has not answered within 0.1 s\n']);

  await client.create(kinds.configMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: request });
  t.after(() => client.remove({ kind: kinds.configMap, ...request }));
  it.clock.skip(360_000);
  await it.start();
  await eventually(() => JSON.stringify(it.running().log.lines).includes('is too old'));
  await it.untilSettled();
  await realm.client('silent/weather');
});

test('an operator that is being uninstalled removes its conditions, and leaves client and Secret', async (t) => {
  const it = await scenario(t, 'released');
  await it.defaults(routesTo('elsewhere'));
  await it.enrol('weather');
  await it.until('weather', 'AudiencesGranted', 'False NotGranted');
  await it.running().manager.releaseAll(1);
  for (const type of ['ClientRegistered', 'AudiencesGranted']) await it.until('weather', type, 'absent');
  assert.equal((await it.runtime('weather')).status?.identity?.clientId, undefined);
  assert.equal((await it.files('weather'))?.['client-secret.txt'], (await realm.client('released/weather')).secret);
});
