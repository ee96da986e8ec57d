/** The operator's rights: the rendered roles are enough, nothing in them is idle, and one right that is missing stops one kind. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { install } from '../../runtime/api/names.ts';
import { runCronJob } from '../support/cron-run.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried, untilDeleted, untilGone, untilSays } from '../support/enrolments.ts';
import { untilLeading, useOperatorBed } from '../support/operator-bed.ts';
import {
  createNamespace,
  featureGates,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  workload,
} from '../support/workload-objects.ts';
import { cardLife, verifying, verifyingFlags } from './card-life.ts';
import { assertGranted, grantsIn, grantText, isNeededFor } from './grants.ts';
import { enrol, revoke, stored } from './objects.ts';

const bed = await useOperatorBed('rights', { platform: verifying });
const { client } = bed;

/** Grants that an ordinary life does not use, each with the occasion that does. */
const fight = 'another tool keeps undoing our labels: who it is stands in managedFields, which the cache does not keep';
const unreachable = 'the API server cannot call the webhooks';
const occasions: Readonly<Record<string, string>> = {
  'create /configmaps rossoctl-system rossoctl-webhook-failure': unreachable,
  'patch /configmaps rossoctl-system rossoctl-webhook-failure': unreachable,
  'delete /configmaps rossoctl-system rossoctl-webhook-failure': unreachable,
  'create /configmaps rossoctl-system rossoctl-quarantine': 'the quarantine list is lost, as in restore.test.ts',
  'patch /configmaps rossoctl-system rossoctl-quarantine': 'an agent is closed, as in restore.test.ts',
  'update /configmaps rossoctl-system rossoctl-client-removal':
    'rossoctl uninstall --oauth-clients waits for the result',
  'create authentication.k8s.io/tokenreviews *': 'a sidecar connects, as in streams.test.ts',
  'create authorization.k8s.io/subjectaccessreviews *': 'somebody opens the fleet page, as in fleet.test.ts',
  'get apps/deployments *': fight,
  'get apps/statefulsets *': fight,
  'get apps/daemonsets *': fight,
  'get batch/cronjobs *': fight,
  'get apps/controllerrevisions *':
    'a pod of a StatefulSet or DaemonSet comes with our marker, and the template it was made from is looked at',
  'get apps/replicasets *': 'a pod reaches the webhook before its ReplicaSet reaches the cache',
  'delete /pods *': 'a pod waits at the scheduling gate, as in any-order.test.ts',
  'patch batch/jobs/status *': 'a Job was created before it could be enrolled, as in any-order.test.ts',
  'get /namespaces *': 'a pod reaches the webhook before its Namespace reaches the cache',
  'delete networking.k8s.io/networkpolicies *':
    'audit mode withdraws policies, and so does a card whose workload has another',
  'get agent.rossoctl.dev/agentruntimes *': 'two controllers take their finalizers off at the same moment',
};

describe('rights of the operator process', () => {
  test('nothing forbidden is tried, and each grant is used or has its occasion', async () => {
    const operator = await bed.startWorking('all', { flags: verifyingFlags });
    await life();
    await cardLife(client, await createNamespace(client, 'cards'));
    await operator.stop();
    await onOldServer();

    const grants = grantsIn(bed.objects);
    await eventually(() => {
      const used = bed.audit.requests();
      const idle = grants.filter((grant) => !used.some((request) => isNeededFor(grant, request, grants)));
      // spire-operands.test.ts checks the grants that need OpenShift's CRDs.
      const unexplained = idle
        .filter(({ resource }) => !resource.startsWith('operator.openshift.io/'))
        .map(grantText)
        .filter((grant) => occasions[grant] === undefined);
      assert.equal(unexplained.join(), '', `never used, or a narrower grant would do: ${unexplained.join()}`);
    });
    assertGranted(bed.audit.requests(), grants);
    const texts = new Set(grants.map(grantText));
    assert.deepEqual(
      Object.keys(occasions).filter((grant) => !texts.has(grant)),
      [],
      'no longer granted',
    );
  });

  test('one missing right stops one kind, is named, and everything starts when it is given', async () => {
    const grantAgain = await revoke(bed, kinds.cronJob);
    const operator = await bed.startWorking('without');
    assert.match(
      await operator.problem('controllers'),
      /watch cronjobs: .*403 .*cannot (list|watch) resource "cronjobs"/,
    );
    assert.equal(await operator.metric('watch_synced{watch="cronjobs"}'), 0);
    assert.equal(await operator.metric('watch_synced{watch="deployments"}'), 1);

    const ns = await createNamespace(client, 'without');
    for (const kind of ['Deployment', 'StatefulSet', 'DaemonSet', 'Job'] as const) {
      await enrol(client, workload(kind, ns, kind.toLowerCase()));
    }
    const cron = workload('CronJob', ns, 'cronjob');
    const { status } = await enrol(client, cron, 'Error/TargetUnavailable');
    assert.match(status?.message ?? '', /kind CronJob cannot be read.*cannot (list|watch) resource "cronjobs"/);

    await grantAgain();
    await untilSays(client, cron, 'Active/Configured');
    await eventually(async () => assert.deepEqual((await operator.readiness())?.degraded, []));
    assert.equal(await operator.metric('watch_synced{watch="cronjobs"}'), 1);
    await untilDeleted(client, cron);
    await operator.stop();
  });
});

/** Everything an operator meets: five kinds enrolled with pods, changes of every layer, a bad layer twice, rotation, deletion. */
async function life(): Promise<void> {
  const ns = await createNamespace(client, 'life');
  const pod = { serviceAccountName: 'agents' };
  const objects = [
    workload('Deployment', ns, 'deployed', { replicas: 1, pod }),
    workload('StatefulSet', ns, 'stateful', { replicas: 1, pod }),
    workload('DaemonSet', ns, 'everywhere', { pod }),
    workload('Job', ns, 'once', { pod }),
    workload('CronJob', ns, 'often', { pod }),
  ];
  const runtimes = await Promise.all(objects.map((object) => enrol(client, object)));
  await runCronJob(bed, ns, 'often');
  await eventually(async () => {
    const { items } = await client.list(kinds.pod, { namespace: ns });
    const apps = new Set(items.map(({ metadata }) => metadata.labels?.['app']));
    assert.deepEqual(apps, new Set(['deployed', 'stateful', 'often']));
  });

  await putConfigMap(client, platformConfig('trace:\n  endpoint: collector.life:4317\n'));
  await putConfigMap(client, featureGates('skillDiscovery: true\n'));
  for (let times = 0; times < 2; times += 1) {
    await putConfigMap(client, namespaceDefaults(ns, 'trace:\n  endpiont: x:1\n'));
    for (const runtime of runtimes) await untilSays(client, runtime, 'Error/ConfigInvalid');
    await putConfigMap(client, namespaceDefaults(ns, 'trace:\n  endpoint: x:1\n'));
    for (const runtime of runtimes) await untilSays(client, runtime, 'Active/Configured');
  }

  await client.remove({ kind: kinds.secret, namespace: install.namespace, name: install.certificateSecret });
  const secret = { namespace: install.namespace, name: install.certificateSecret };
  await eventually(() => client.get(kinds.secret, secret));
  await client.replace(kinds.secret, {
    ...(await client.get(kinds.secret, secret)),
    data: { 'tls.crt': '', 'tls.key': '' },
  });
  await eventually(async () => assert.notEqual((await client.get(kinds.secret, secret)).data?.['tls.crt'], ''));

  for (const runtime of runtimes) await untilDeleted(client, runtime);
  for (const object of objects) assert.deepEqual(carriedBy(await stored(client, object)), nothingCarried);
  await untilGone(client, { kind: kinds.configMap, namespace: ns, name: 'rossoctl-authbridge-config' });
  await eventually(() =>
    bed.audit.requests().some(({ verb, objectRef }) => verb === 'patch' && objectRef?.resource === 'events'),
  );
}

/** An API server before 1.32 refuses a list that is asked for as a stream; then every watch begins with a list. This one takes the Lease. */
async function onOldServer(): Promise<void> {
  const proxy = await bed.httpProxy();
  proxy.rule(({ url }) => (url.includes('sendInitialEvents=true') ? { status: 422 } : undefined));
  const operator = await bed.startReady('old', { port: proxy.port, flags: verifyingFlags });
  await untilLeading(operator);
  await operator.stop();
}
