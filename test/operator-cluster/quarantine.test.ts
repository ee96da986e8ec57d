/** Closing and opening agents with the real commands, by somebody with the documented rights alone, against the whole operator. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { apiGroup, configMaps, install, labels } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import { yamlText } from '../../runtime/encoding/yaml-text.ts';
import { findFreePort } from '../lab/ports.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { assertUsageError, cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, untilDeleted, untilSays } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { type Answering, environmentOf, type Follower, followAsPod } from '../support/followers.ts';
import { dryRunPod, untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { heldClock, type OperatorProcess } from '../support/operator-process.ts';
import { grant, isAllowed, makeServiceAccount } from '../support/service-account.ts';
import { untilFound } from '../support/until.ts';
import { platformConfig, putConfigMap, runtimeFor, type Written, workload } from '../support/workload-objects.ts';
import { enrol, markReady, stored, untilForbidden } from './objects.ts';

// In cluster mode the roles of the release before can read the list too.
const bed = await useOperatorBed('quarantine', { platform: { mode: 'namespaced', namespaces: [{ name: 'team1' }] } });
const { client } = bed;
const port = await findFreePort();
const namespace = 'team1';
const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };

const followers: Follower[] = [];
after(() => followers.forEach((follower) => follower.stop()));

async function follow(pod: Pod, answer?: Answering): Promise<Follower> {
  const follower = await followAsPod(bed, pod, { port, answer });
  followers.push(follower);
  await eventually(() => assert.equal(follower.problem(), undefined));
  return follower;
}

const podsOf = async (name: string) => (await client.list(kinds.pod, { namespace, labels: `app=${name}` })).items;

/** An enrolled Deployment with one running pod. */
async function agent(name: string) {
  const made = workload('Deployment', namespace, name);
  await enrol(client, made);
  await client.mergePatch({ kind: kinds.deployment, namespace, name }, { spec: { replicas: 1 } });
  const pod = await untilFound(async () => (await podsOf(name))[0]);
  await markReady(client, pod);
  const hashOf = async () => carriedBy(await stored(client, made)).hash;
  return { made, pod, hashOf, hash: await hashOf() };
}

/** Returns the token of an account with the Role of the install, and the right to read AgentRuntimes. */
async function onCall(): Promise<string> {
  const name = 'on-call';
  const token = await makeServiceAccount(client, install.namespace, name);
  const rules = [{ apiGroups: [apiGroup], resources: ['agentruntimes'], verbs: ['get', 'list'] }];
  await grant(client, `${install.namespace}/${name}`, { namespace, name, rules });
  const binding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace: install.namespace, name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: list.name },
    subjects: [{ kind: 'ServiceAccount', namespace: install.namespace, name }],
  };
  await applyAll(client, [binding]);
  await eventually(() =>
    isAllowed(client, name, { namespace: list.namespace, name: list.name, resource: 'configmaps', verb: 'patch' }),
  );
  return token;
}

describe('quarantine', () => {
  let operator: OperatorProcess;
  let kubeconfig: string;
  const run = (...argv: readonly string[]) => cli([...argv, '-n', namespace, '--kubeconfig', kubeconfig]);
  const close = (name: string, ...more: readonly string[]) => run('quarantine', name, '--reason', 'leaks $1', ...more);
  const variableOfNewPod = async (name: string) =>
    (await environmentOf(client, await dryRunPod(client, namespace, name)))['QUARANTINE'];
  const conditionOfRuntime = async (name: string) =>
    conditionOf((await client.get(kinds.agentRuntime, { namespace, name })).status, 'Quarantined');

  before(async () => {
    await putConfigMap(client, platformConfig('rollout: { paused: true }\n'));
    operator = await bed.startWorking('first', {
      flags: { namespaces: namespace, 'stream-port': port },
      env: heldClock,
    });
    await eventually(() => client.get(kinds.serviceAccount, { namespace, name: 'default' }));
    kubeconfig = bed.kubeconfigOf(await onCall());
  });

  test('each command ends with 0 only when the pod has confirmed, and nothing is restarted', async () => {
    const { pod, hash, hashOf } = await agent('weather');
    let answered = Promise.withResolvers<void>();
    const sidecar = await follow(pod, () => answered.promise.then(() => ({ outcome: 'in-force' })));

    assert.equal((await close('weather', '--wait', '300ms')).code, 1);
    answered.resolve();
    const closed = await close('weather');
    assert.equal(closed.code, 0, closed.err);
    assert.match(closed.out, /^team1\/weather is closed\. 1 of 1 pods confirmed: leaks \$1 \(since 20\S+Z\)\.\n$/);
    assert.equal(sidecar.quarantine.offered.length, 1, 'the second command changed nothing');
    assert.equal(await variableOfNewPod('weather'), sidecar.quarantine.inForce()?.reason);
    const status = await cli(['status', 'weather', '--exit-code', '--kubeconfig', bed.plane.kubeconfigPath]);
    assert.equal(status.code, 1);
    assert.match(status.out, /Quarantined \(Closed\): 1 of 1 pods confirmed/);

    answered = Promise.withResolvers<void>();
    assert.equal((await run('release', 'weather', '--wait', '300ms')).code, 1);
    answered.resolve();
    assert.equal((await run('release', 'weather')).code, 0);
    assert.deepEqual([sidecar.quarantine.inForce(), await variableOfNewPod('weather')], [null, undefined]);
    assert.equal(await hashOf(), hash);
    await eventually(async () => {
      const reasons = (await eventsOf(client, namespace, 'weather')).map(({ reason }) => reason);
      assert.ok(reasons.includes('Quarantined') && reasons.includes('Released'), reasons.join());
    });
  });

  test('its owner does not open it by a label, or by deleting or renaming the AgentRuntime', async () => {
    const { made, pod, hash, hashOf } = await agent('sly');
    const sidecar = await follow(pod);
    assert.equal((await close('sly')).code, 0);
    const optOut = { spec: { template: { metadata: { labels: { [labels.inject]: 'disabled' } } } } };
    await assert.rejects(client.mergePatch({ kind: kinds.deployment, ...keyOf(made) }, optOut), /is in quarantine/);

    await untilDeleted(client, runtimeFor(made));
    await client.remove({ kind: kinds.pod, ...keyOf(pod) });
    await eventually(async () => {
      const { items } = await client.list(kinds.replicaSet, { namespace, labels: 'app=sly' });
      assert.match(JSON.stringify(items), /the agent is in quarantine/);
    });
    assert.deepEqual([await hashOf(), await podsOf('sly')], [hash, []]);
    assert.notEqual(sidecar.quarantine.inForce(), null);

    const renamed = { ...runtimeFor(made), metadata: { namespace, name: 'harmless' } };
    await client.create(kinds.agentRuntime, renamed);
    await eventually(async () => assert.equal((await conditionOfRuntime('harmless'))?.reason, 'Closed'));
    assert.match((await variableOfNewPod('sly')) ?? '', /^leaks \$1/);

    await untilDeleted(client, renamed);
    const released = await run('release', 'sly');
    assert.deepEqual([released.code, /no AgentRuntime is left to confirm/.test(released.err)], [1, true]);
    await eventually(async () => assert.equal(await hashOf(), undefined));
  });

  test('a silent pod is replaced although rollouts are paused, and counts until it is gone', async () => {
    const { pod, hash, hashOf } = await agent('silent');
    const ref = { kind: kinds.pod, ...keyOf(pod) };
    await client.mergePatch(ref, { metadata: { finalizers: ['example.test/held'] } });
    const closing = close('silent');
    await eventually(async () => assert.match((await conditionOfRuntime('silent'))?.message ?? '', /^0 of 1 pods/));
    operator.signal('SIGUSR2');
    const successor = await untilFound(async () =>
      (await podsOf('silent')).find(({ metadata }) => metadata.uid !== pod.metadata.uid),
    );
    const replaced = await hashOf();
    assert.notEqual(replaced, hash);
    const sidecar = await follow(successor);
    assert.deepEqual([sidecar.quarantine.inForce() === null, sidecar.quarantine.offered], [false, []]);
    await markReady(client, successor);
    await eventually(async () => (await stored(client, pod)).metadata.deletionTimestamp !== undefined);
    await untilIdle(operator);
    await eventually(async () => assert.match((await conditionOfRuntime('silent'))?.message ?? '', /^1 of 2 pods/));

    await client.mergePatch(ref, { metadata: { finalizers: null } });
    const { code, err } = await closing;
    assert.equal(code, 0, err);
    assert.ok(err.includes(`kubectl -n team1 delete pod ${pod.metadata.name} --grace-period=1\n`), err);
    assert.equal((await run('release', 'silent')).code, 0);
    await untilIdle(operator);
    await untilSays(client, runtimeFor(workload('Deployment', namespace, 'silent')), 'Active/Configured');
    assert.equal(await hashOf(), replaced);
  });

  test('a mistake changes nothing, and names the next step', async () => {
    assertUsageError(await close('wether'), 'namespace team1 has no AgentRuntime wether; did you mean weather?');
    assertUsageError(await run('release', 'nobody'), /neither an AgentRuntime nor on the quarantine list/);
    assertUsageError(
      await close('weather', '--operator-namespace', 'default'),
      /you need the Role rossoctl-quarantine/,
    );
    const elsewhere = ['release', 'weather', '-n', namespace, '--operator-namespace', 'default'];
    assertUsageError(await cli([...elsewhere, '--kubeconfig', bed.plane.kubeconfigPath]), /does not exist: apply/);
    assert.deepEqual((await client.get(kinds.configMap, list)).data ?? {}, {});
  });

  test('the list outlasts kubectl apply and holds an uninstall back; the operator may not delete it', async () => {
    const admin = ['--kubeconfig', bed.plane.kubeconfigPath];
    assert.equal((await cli(['quarantine', 'weather', '-n', namespace, '--reason', 'again', ...admin])).code, 0);
    const file = path.join(bed.dir, 'list.yaml');
    writeFileSync(
      file,
      yamlText(bed.objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === list.name)),
    );
    for (const flags of [[], ['--server-side', '--force-conflicts']])
      await kubectl(bed.plane, ['apply', '-f', file, ...flags]);
    const { code, err } = await cli(['uninstall', '--yes', ...admin]);
    assert.deepEqual([code, /in quarantine.*: team1\.weather\./.test(err)], [1, true], err);
    for (const verb of ['update', 'delete']) {
      const attributes = { namespace: list.namespace, name: list.name, resource: 'configmaps', verb };
      assert.equal(await isAllowed(client, install.serviceAccount, attributes), false);
    }
  });

  test('an operator that may not read the list admits pods, keeps closed what was closed, and says so', async () => {
    await operator.stop();
    const roles = bed.objects.filter(({ kind }) => kind.endsWith('Role'));
    await applyAll(client, roles.map(asReleased));
    await untilForbidden(bed, { namespace: list.namespace, name: list.name, resource: 'configmaps', verb: 'watch' });
    const older = await bed.startWorking('older-roles', { flags: { namespaces: namespace } });
    assert.equal(await variableOfNewPod('silent'), undefined);
    assert.notEqual(await variableOfNewPod('weather'), undefined);
    assert.match(await older.problem('quarantine'), /cannot be read.*Apply the roles of this release/);
    await untilIdle(older);
    assert.equal((await conditionOfRuntime('weather'))?.reason, 'Closed');
  });
});

/** The role without the rule on the list. */
function asReleased(role: Written): Written {
  const rules = role['rules'] as readonly { readonly resourceNames?: readonly string[] }[];
  return { ...role, rules: rules.filter(({ resourceNames }) => resourceNames?.join() !== list.name) };
}
