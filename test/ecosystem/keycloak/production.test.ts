/** The production form of the bundled Keycloak on a node: PostgreSQL, TLS and a host name, for a named install in namespaced mode. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import type { KeycloakProps } from '../../../constructs/index.ts';
import { conditionOf } from '../../../runtime/api/conditions.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { writeCertificates } from '../../lab/certificates.ts';
import { applyTo, nodeLab, serviceOutside } from '../../lab/outside-service.ts';
import { startPostgres } from '../../lab/postgres.ts';
import { reportToStderr } from '../../lab/progress.ts';
import { setUp } from '../../node-cluster/node-bed.ts';
import { eventually } from '../../support/engine-bed.ts';
import { namespace, objectsWith, startBed, startMs } from './bed.ts';

const own = 'blue-system';
/** The name of a Service at port 443, which stands for the user's load balancer. */
const hostname = `login.${own}.svc`;
const password = 'pa$$word ${not.a.variable} $(HOME)';

const bed = await startBed();
after(() => bed.stop());
const it = (name: string, body: Parameters<typeof bed.explained>[1]) => void test(name, bed.explained(own, body));

// A private CA, and one certificate for both servers.
const pki = path.join(bed.folder, 'pki');
await writeCertificates(pki, { apiServerHosts: [hostname, `rossoctl-keycloak.${own}.svc`, 'postgres.database.svc'] });
const [caFile, certificate, key] = ['ca.crt', 'kube-apiserver.crt', 'kube-apiserver.key'].map((name) =>
  path.join(pki, name),
) as [string, string, string];
const { hostAddress } = nodeLab(bed.name, 'PostgreSQL');
const postgres = await setUp(bed, () => startPostgres({ host: hostAddress, certificate, key }, reportToStderr));
after(() => postgres.stop());

function platformWith(more: KeycloakProps) {
  const database = { secret: 'database', caSecret: 'database-ca' };
  const keycloak = { database, hostname, tlsSecret: 'tls', ca: readFileSync(caFile, 'utf8'), ...more };
  return objectsWith({
    namespace: own,
    instance: 'blue',
    watch: { kind: 'namespaced', namespaces: [namespace] },
    keycloak,
  });
}

const createSecret = (...words: readonly string[]) => bed.kubectl('create', 'secret', '-n', own, ...words);
const problem = async () =>
  (await bed.client.get(kinds.configMap, { namespace: own, name: 'rossoctl-keycloak-status' })).data?.['problem'];
const clients = () =>
  postgres.sql(
    "select client_id from client where client_id like '%rossoctl-%' or client_id like 'system:%' order by 1",
    'keycloak',
  );
const untilRolledOut = (replicas: number) =>
  eventually(async () => {
    const { metadata, status } = await bed.client.get(kinds.deployment, { namespace: own, name: 'rossoctl-keycloak' });
    const counts = [status?.observedGeneration, status?.replicas, status?.updatedReplicas, status?.readyReplicas];
    assert.deepEqual(counts, [metadata.generation, replicas, replicas, replicas]);
  }, startMs);

it('two replicas start together on an empty database, and the operator registers the agent over TLS', async () => {
  await postgres.sql(`create role keycloak login password '${password}'`);
  await postgres.sql('create database keycloak owner keycloak');
  const service = { namespace: 'database', name: 'postgres', port: 5432 };
  await applyTo(bed.name, bed.folder, serviceOutside(service, { address: hostAddress, port: postgres.port }));
  await bed.install(platformWith({ replicas: 2, reachedBy: 'service' }).objects);
  const values = { host: 'postgres.database.svc', port: '5432', dbname: 'keycloak', username: 'keycloak', password };
  await createSecret(
    'generic',
    'database',
    ...Object.entries(values).map(([name, value]) => `--from-literal=${name}=${value}`),
  );
  await createSecret('generic', 'database-ca', `--from-file=${caFile}`);
  await createSecret('tls', 'tls', `--cert=${certificate}`, `--key=${key}`);
  await untilRolledOut(2);
  await eventually(async () => {
    const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'hello' });
    assert.deepEqual(
      [conditionOf(status, 'ClientRegistered')?.reason, conditionOf(status, 'TokensReady')?.reason],
      ['Registered', 'TokensChecked'],
    );
    assert.equal(await problem(), '');
  });
  await eventually(async () =>
    assert.deepEqual((await clients()).trim().split('\n'), [
      // Keycloak's own, in the realm master.
      'rossoctl-realm',
      'rossoctl-realm-setup',
      'system:serviceaccount:agents:hello',
      'system:serviceaccount:blue-system:rossoctl-operator-blue',
    ]),
  );
});

it('there is no caller unless it is asked for', async () => {
  const { code, err } = await bed.rossoctl(['call', 'hello']);
  assert.match(err, /has no caller.*keycloak\.caller: true/);
  assert.equal(code, 2);
});

it('with a caller, and pods that use the host name, call gets a token of that issuer', async () => {
  const selector = { 'app.kubernetes.io/name': 'rossoctl-keycloak' };
  await bed.apply([
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace: own, name: 'login' },
      spec: { selector, ports: [{ port: 443, targetPort: 'https' }] },
    },
  ]);
  const { platform, objects } = platformWith({ caller: true });
  await bed.install(objects);
  await untilRolledOut(1);
  const { claims } = await bed.echoed(['hello']);
  assert.deepEqual([claims.iss, platform.issuer], Array(2).fill(`https://${hostname}/realms/rossoctl`));
});

it('while the database refuses connections, Keycloak is unready but is not restarted', async () => {
  const server = async () => {
    const { items } = await bed.client.list(kinds.pod, {
      namespace: own,
      labels: 'app.kubernetes.io/name=rossoctl-keycloak',
    });
    const [pod] = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const { ready, restartCount } = pod?.status?.containerStatuses?.find(({ name }) => name === 'keycloak') ?? {};
    return { ready, restartCount };
  };
  const { restartCount } = await server();
  await postgres.sql('alter database keycloak allow_connections false');
  try {
    await postgres.sql("select pg_terminate_backend(pid) from pg_stat_activity where datname = 'keycloak'");
    await eventually(async () => assert.equal((await server()).ready, false));
  } finally {
    await postgres.sql('alter database keycloak allow_connections true');
  }
  await bed.echoed(['hello']);
  assert.deepEqual(await server(), { ready: true, restartCount });
  assert.doesNotMatch(
    await bed.kubectl('logs', '-n', own, 'deployment/rossoctl-keycloak', '-c', 'realm'),
    /so it is restarted/,
  );
});

it('when the database is replaced by an empty one, the realm and the clients come back without anybody’s help', async () => {
  const [before, registered] = [await bed.echoed(['hello']), await clients()];
  await postgres.sql('drop database keycloak with (force)');
  await postgres.sql('create database keycloak owner keycloak');
  await eventually(async () => assert.equal(await clients(), registered), startMs);
  assert.notEqual((await bed.echoed(['hello'])).keyId, before.keyId);
});

it('a certificate that pods would not accept keeps the pod unready, and call says why', async () => {
  await bed.kubectl('delete', 'deployment', '-n', own, 'rossoctl-keycloak', '--cascade=foreground');
  await bed.install(platformWith({ caller: true, hostname: `other.${own}.svc` }).objects);
  const { code, err } = await bed.rossoctl(['call', 'hello', '--wait', '15m']);
  assert.match(err, /certificate for another name.*keycloak\.tlsSecret must be valid for other\.blue-system\.svc/);
  assert.equal(code, 1);
});
