/**
 * How users see that a change has reached the pods, with the whole operator running: the condition `ConfigPropagated`,
 * `rossoctl proxy-status`, `rossoctl config diff` and the official Kubernetes client.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, operatorPodLabels } from '../../runtime/api/names.ts';
import type { ApplyOutcome } from '../../runtime/api/sidecar-stream.ts';
import { findFreePort } from '../lab/ports.ts';
import { assertUsageError, cli } from '../runtime/cli/run-cli.ts';
import { scratch } from '../runtime/cli/scratch.ts';
import { eventually } from '../support/engine-bed.ts';
import { eventsOf } from '../support/events.ts';
import { type Follower, followAsPod } from '../support/followers.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { applyAll, tokenOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { ownAddress } from '../support/own-address.ts';
import { httpOk, startPortForwardServer } from '../support/port-forward-server.ts';
import { untilSucceeds } from '../support/until.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  workload,
} from '../support/workload-objects.ts';
import { enrol, markReady } from './objects.ts';
import { assertExampleWorks, assertOfficialClientWorks } from './official-client.ts';

const bed = await useOperatorBed('propagation');
const { client } = bed;
const namespace = 'team1';
const key = { namespace, name: 'weather' };

const rossoctl = (...argv: readonly string[]) =>
  cli([...argv, '-n', namespace, '--kubeconfig', bed.plane.kubeconfigPath]);
const configure = (text: string) => putConfigMap(client, namespaceDefaults(namespace, text));
const propagated = async () => conditionOf((await client.get(kinds.agentRuntime, key)).status, 'ConfigPropagated');
const untilSays = (says: RegExp) =>
  eventually(async () => {
    const { reason, message } = (await propagated()) ?? {};
    assert.match(`${reason}: ${message}`, says);
  });

describe('the proof that a change is in force', () => {
  let operator: OperatorProcess;
  let follower: Follower;
  let kubelet: Awaited<ReturnType<typeof standInForKubelet>>;
  let answer = (): ApplyOutcome | Promise<ApplyOutcome> => ({ outcome: 'in-force' });
  const inForce = answer;
  const untilInForce = () => untilSays(new RegExp(`^InForce: Version ${follower.settings.version()} `));

  before(async () => {
    const port = await findFreePort();
    const lease = { 'leader-elect': 'true', 'lease-renew-deadline-seconds': 100, 'lease-duration-seconds': 120 };
    operator = await bed.startWorking('holder', { flags: { ...lease, 'stream-port': port } });
    await createNamespace(client, namespace);
    await putConfigMap(client, platformConfig('{}\n'));
    // The API server's proxy finds the process by this pod. It refuses loopback addresses.
    const metadata = { namespace: install.namespace, name: operator.name, labels: operatorPodLabels };
    const containers = [
      { name: 'operator', image: 'none', ports: [{ name: 'metrics', containerPort: operator.healthPort }] },
    ];
    const own = await untilSucceeds(() =>
      client.create(kinds.pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } }),
    );
    await markReady(client, own, { podIP: ownAddress() });
    await enrol(client, workload('StatefulSet', namespace, key.name));
    await client.mergePatch({ kind: kinds.statefulSet, ...key }, { spec: { replicas: 1 } });
    const pod = await untilSucceeds(() => client.get(kinds.pod, { namespace, name: 'weather-0' }));
    follower = await followAsPod(bed, pod, { port, answer: () => answer() });
    await eventually(() => assert.equal(follower.problem(), undefined));
    kubelet = await standInForKubelet(follower);
    await markReady(client, pod);
    await untilInForce();
  });
  after(() => follower.stop());
  after(() => kubelet.close());

  test('--wait ends only with the answer of the pod, and the change costs one status write', async () => {
    await eventually(async () =>
      assert.equal(conditionOf((await client.get(kinds.agentRuntime, key)).status, 'PodsReady')?.status, 'True'),
    );
    const earlier = (await client.get(kinds.agentRuntime, key)).metadata.resourceVersion;
    const beganMs = Date.now();
    const writes = () =>
      bed
        .requestsOf(operator)
        .filter(
          ({ objectRef, requestReceivedTimestamp: at }) =>
            objectRef?.subresource === 'status' && Date.parse(at) >= beganMs,
        );
    const answered = Promise.withResolvers<ApplyOutcome>();
    answer = () => answered.promise;
    await configure('tokenExchange: { audience: hidden-value }\n');
    assert.equal((await rossoctl('proxy-status', '--exit-code')).code, 1);
    const waiting = rossoctl('proxy-status', '--wait');
    await eventually(async () =>
      assert.match((await rossoctl('proxy-status')).out, /^team1 +weather-0 +weather +behind +no /m),
    );
    const stored = await client.get(kinds.agentRuntime, key);
    answered.resolve({ outcome: 'in-force' });
    const { code, out } = await waiting;
    const version = follower.settings.version();
    assert.equal(code, 0);
    assert.match(out, new RegExp(`weather-0 +weather +in-force +yes +${version} +${version} `));
    await untilInForce();
    // If the machine has taken five seconds for all this, the operator may have reported `Propagating` in between.
    const isLate = Date.now() - beganMs >= 5_000;
    assert.ok(isLate || stored.metadata.resourceVersion === earlier);
    await eventually(() => assert.ok((isLate ? [1, 2] : [1]).includes(writes().length), `${writes().length} writes`));
    const page = await (await fetch(`http://127.0.0.1:${operator.healthPort}/sidecars`)).text();
    assert.ok(page.includes(version) && !page.includes('hidden-value'), page);
  });

  test('the official client creates an AgentRuntime and reads its status, its events and the Lease', async () => {
    await createNamespace(client, 'team2');
    await assertOfficialClientWorks(bed.plane.kubeconfigPath, 'team2', operator.name);
  });

  test('the example lists AgentRuntimes with their conditions', () => assertExampleWorks(bed.plane.kubeconfigPath));

  test('a refusal is in the condition, an event, status, explain and proxy-status, and config diff shows the value', async () => {
    answer = () => ({ outcome: 'refused', fault: { setting: 'ALLOWED_AUDIENCES', sentence: 'it is not welcome' } });
    await client.mergePatch(
      { kind: kinds.agentRuntime, ...key },
      { spec: { identity: { allowedAudiences: ['new'] } } },
    );
    const says = /spec\.identity\.allowedAudiences \(AgentRuntime team1\/weather\): it is not welcome/;
    await untilSays(says);
    assert.equal((await propagated())?.observedGeneration, 2);
    await eventually(async () =>
      (await eventsOf(client, namespace)).some(({ reason, note }) => reason === 'Refused' && says.test(note)),
    );
    const status = await rossoctl('status', '--exit-code');
    assert.deepEqual([status.code, says.test(status.out), says.test((await rossoctl('explain')).err)], [1, true, true]);
    assert.match(
      (await rossoctl('proxy-status')).out,
      /refused +no .* spec\.identity\.allowedAudiences\n! .*not welcome/,
    );

    const differing = await rossoctl('config', 'diff', 'pod/weather-0');
    assert.deepEqual([differing.code, differing.err], [1, '']);
    assert.match(
      differing.out,
      /^\+ identity\.allowedAudiences .* = \["new"\] .*AgentRuntime team1\/weather\)\n(.*\n)*1 setting differs/m,
    );
    assert.deepEqual(
      kubelet.requests.map(({ url }) => url),
      ['/portForward/team1/weather-0?port=9901'],
    );
    answer = inForce;
    await client.mergePatch(
      { kind: kinds.agentRuntime, ...key },
      { spec: { identity: { allowedAudiences: ['newer'] } } },
    );
    assert.equal((await rossoctl('proxy-status', '--wait')).code, 0);
    assert.equal((await rossoctl('config', 'diff', 'weather-0')).code, 0);
    await untilInForce();
    assert.match((await rossoctl('status')).out, /StatefulSet\/weather +Active +True +1 +0 +0 /);
    kubelet.failWith('pod is not running');
    assertUsageError(
      await rossoctl('config', 'diff', 'weather-0'),
      /port 9901 of pod team1\/weather-0: pod is not running/,
    );
    kubelet.failWith(undefined);
  });

  test('a typo is held back, and no wait takes it for a success', async () => {
    await configure('tokenExchange: { audiense: x }\n');
    assert.equal((await rossoctl('proxy-status', '--exit-code')).code, 1);
    await untilSays(/^HeldBack/);
    const { code, out } = await rossoctl('proxy-status', '--exit-code');
    assert.deepEqual([code, /held-back.*\n.*ConfigInvalid: .*audiense/.test(out)], [1, true], out);
    await client.remove({ kind: kinds.configMap, namespace, name: 'defaults' });
    assert.equal((await rossoctl('proxy-status', '--wait')).code, 0);
    assert.notEqual(follower.settings.inForce()['TARGET_AUDIENCE'], 'hidden-value');
  });

  test('a user without the pod proxy is told what to read instead, and the rules of the manual suffice', async () => {
    const kubeconfig = bed.kubeconfigOf(await tokenOf(bed.transport, { namespace, name: 'default' }));
    const ask = () => cli(['proxy-status', '--exit-code', '-n', namespace, '--kubeconfig', kubeconfig]);
    assertUsageError(await ask(), /pods\/proxy.*kubectl wait --for=condition=ConfigPropagated/);
    await grant(install.namespace, [
      { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get'] },
      { apiGroups: [''], resources: ['pods'], verbs: ['list'] },
      { apiGroups: [''], resources: ['pods/proxy', 'configmaps'], verbs: ['get'] },
    ]);
    await grant(namespace, [
      { apiGroups: ['', 'agent.rossoctl.dev'], resources: ['configmaps', 'agentruntimes'], verbs: ['list'] },
    ]);
    await eventually(async () => assert.equal((await ask()).code, 0));
  });

  test('without kubectl, config diff names the permissions for port forwarding, and those suffice', async (t) => {
    const { PATH } = process.env;
    process.env['PATH'] = scratch().directory;
    t.after(() => void (process.env['PATH'] = PATH));
    const kubeconfig = bed.kubeconfigOf(await tokenOf(bed.transport, { namespace, name: 'default' }));
    const ask = () => cli(['config', 'diff', 'weather-0', '-n', namespace, '--kubeconfig', kubeconfig]);
    const reading = {
      apiGroups: ['', 'agent.rossoctl.dev'],
      resources: ['pods', 'configmaps', 'agentruntimes'],
      verbs: ['get', 'list'],
    };
    const forwarding = (verbs: readonly string[]) => ({ apiGroups: [''], resources: ['pods/portforward'], verbs });
    await grant(namespace, [reading, forwarding(['create'])]);
    await eventually(async () => assertUsageError(await ask(), /is forbidden.*get and create on pods\/portforward/));
    await grant(namespace, [reading, forwarding(['get', 'create'])]);
    await eventually(async () => assert.equal((await ask()).code, 0));
  });

  test('with the port for sidecars turned off, --wait still learns that a change is read', async () => {
    await operator.stop();
    operator = await bed.startWorking('holder', { flags: { 'health-port': operator.healthPort } });
    await client.mergePatch({ kind: kinds.statefulSet, ...key }, { spec: { replicas: 0 } });
    await configure('tokenExchange: { audience: restarted }\n');
    assert.equal((await rossoctl('proxy-status', '--wait')).code, 0);
  });
});

function grant(place: string, rules: readonly object[]): Promise<unknown> {
  const apiGroup = 'rbac.authorization.k8s.io';
  const common = { apiVersion: `${apiGroup}/v1`, metadata: { namespace: place, name: 'reader' } };
  const subjects = [{ kind: 'ServiceAccount', namespace, name: 'default' }];
  return applyAll(client, [
    { ...common, kind: 'Role', rules },
    { ...common, kind: 'RoleBinding', roleRef: { apiGroup, kind: 'Role', name: 'reader' }, subjects },
  ]);
}

/** Binds the pod to a node whose kubelet is a stand-in. It answers forwarded requests with the follower's settings page. */
async function standInForKubelet({ settings }: Follower) {
  const [cert, key] = ['crt', 'key'].map((end) =>
    readFileSync(path.join(bed.plane.certificatesDir, `kube-apiserver.${end}`)),
  );
  const page = () => JSON.stringify({ version: settings.version(), settings: settings.inForce(), quarantine: null });
  let error: string | undefined;
  const server = await startPortForwardServer({ cert, key }, () =>
    error === undefined ? { response: httpOk(page()) } : { error },
  );
  const target = { apiVersion: 'v1', kind: 'Node', name: 'stand-in' };
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: server.port } },
  };
  const post = (path: string, body: object) => bed.transport.request({ method: 'POST', path, body });
  await post('/api/v1/nodes', { metadata: { name: target.name }, status });
  await post(`/api/v1/namespaces/${namespace}/pods/weather-0/binding`, { metadata: { name: 'weather-0' }, target });
  return { ...server, failWith: (message: string | undefined) => (error = message) };
}
