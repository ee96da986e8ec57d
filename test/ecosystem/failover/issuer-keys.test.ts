/** Two operator processes keep an issuer's keys, and hand them to pods while the issuer is down: before a failover and after it. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, test } from 'node:test';
import { kinds } from '../../../runtime/api/kinds.ts';
import { type HandedKeys, keySourceOf } from '../../../runtime/api/sidecar-stream.ts';
import { portOf } from '../../../runtime/process/listen.ts';
import { enrol } from '../../operator-cluster/objects.ts';
import { eventually } from '../../support/engine-bed.ts';
import { followAsPod, startStreamService } from '../../support/followers.ts';
import { createIssuer } from '../../support/issuer.ts';
import { useOperatorBed } from '../../support/operator-bed.ts';
import { untilFound } from '../../support/until.ts';
import { createNamespace, platformConfig, putConfigMap, workload } from '../../support/workload-objects.ts';

const bed = await useOperatorBed('issuer-keys');
const { client } = bed;
const service = await startStreamService();
after(() => service.close());

async function agentPod() {
  const key = { namespace: 'team', name: 'agent' };
  await createNamespace(client, key.namespace);
  await eventually(() => client.get(kinds.serviceAccount, { ...key, name: 'default' }));
  await enrol(client, workload('StatefulSet', key.namespace, key.name));
  await client.mergePatch({ kind: kinds.statefulSet, ...key }, { spec: { replicas: 1 } });
  return untilFound(async () => (await client.list(kinds.pod, { namespace: key.namespace })).items[0]);
}

test('a pod is handed the keys and their rotation, and a new holder of the Lease has them though the issuer is gone', async (t) => {
  const [first, rotated] = [(await createIssuer('a')).jwks, (await createIssuer('a')).jwks];
  let published = first;
  const issuer = http.createServer((_, response) => response.end(JSON.stringify(published)));
  await once(issuer.listen(0, '127.0.0.1'), 'listening');
  t.after(() => issuer.close());
  const url = `http://127.0.0.1:${portOf(issuer)}`;
  await putConfigMap(client, platformConfig(`identity: { url: "${url}", realm: agents }\n`));
  const lease = { 'leader-elect': 'true', 'lease-renew-deadline-seconds': 100, 'lease-duration-seconds': 120 };
  const holder = await bed.startWorking('first', { flags: { ...(await service.newReplica()), ...lease } });
  const standby = await bed.startReady('second', { flags: { ...(await service.newReplica()), ...lease } });

  const handed: HandedKeys[] = [];
  const follower = await followAsPod(bed, await agentPod(), {
    port: service.port,
    onKeys: (keys) => handed.push(keys),
  });
  t.after(follower.stop);
  const untilHanded = (keys: object) =>
    eventually(() => assert.deepEqual(JSON.parse(handed.at(-1)?.keySet ?? '{}'), keys));
  await untilHanded(first);
  assert.equal(handed[0]?.source, keySourceOf(`${url}/realms/agents/protocol/openid-connect/certs`, ''));

  const setsOfStandby = () => standby.lines.filter(({ isNew }) => isNew === true).length;
  await eventually(() => setsOfStandby() === 1);
  published = rotated;
  await untilHanded(rotated);
  await eventually(() => setsOfStandby() === 2);

  issuer.close().closeAllConnections();
  handed.length = 0;
  assert.equal((await holder.stop()).code, 0);
  await untilHanded(rotated);
  assert.ok((handed[0]?.ageMs ?? 0) > 0);
});
