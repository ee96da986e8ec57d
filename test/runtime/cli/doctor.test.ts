/** `rossoctl doctor` against a fake API server: versions, and what an operator reports. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { installed } from '../../../runtime/cli/doctor/cluster.ts';
import { kindOf, platformObjects } from '../../support/operator-platform.ts';
import { condition, runtime } from '../diagnosis/objects.ts';
import { fakeCluster, listOf } from './api-server.ts';
import { assertUsageError, cli } from './run-cli.ts';

const replica = {
  metadata: { name: 'newer', namespace: 'rossoctl-system' },
  spec: { containers: [{ name: 'operator', ports: [{ name: 'health', containerPort: 8081 }] }] },
  status: { phase: 'Running' },
};
const report = { ok: false, checks: [{ name: 'upgrade', ok: false, reason: 'a typo' }], degraded: [] };
const answers: Readonly<Record<string, readonly [status: number, body: object]>> = {
  '/version': [200, { gitVersion: 'v1.34.3' }],
  '/api/v1/namespaces/rossoctl-system/pods': [200, listOf([replica])],
  '/api/v1/namespaces/rossoctl-system/pods/newer:8081/proxy/readyz': [503, report],
};

test('the failing check of a replica is named', async (t) => {
  const run = await fakeCluster(t, (path) => answers[path] ?? [403, { kind: 'Status', reason: 'Forbidden' }]);
  const { code, out } = await run('doctor');
  assert.equal(code, 1);
  assert.match(out, /^failed +operator-health +upgrade: a typo$/m);
});

test('an operator that no node takes is reported at once, and its webhook is not blamed on the network', async (t) => {
  const message = '0/3 nodes are available: 3 node(s) had untolerated taint.';
  const scheduled = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
  const metadata = { ...replica.metadata, creationTimestamp: new Date().toISOString() };
  const hook = { name: 'inject.rossoctl.io', failurePolicy: 'Fail', clientConfig: {} };
  const pending: typeof answers = {
    '/version': [200, { gitVersion: 'v1.34.3' }],
    '/api/v1/namespaces/rossoctl-system/pods': [
      200,
      listOf([{ ...replica, metadata, status: { phase: 'Pending', conditions: [scheduled] } }]),
    ],
    '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations': [
      200,
      listOf([{ metadata: { name: 'ours' }, webhooks: [hook] }]),
    ],
    '/api/v1/namespaces': [200, listOf([{ metadata: { name: 'team1' } }])],
    '/api/v1/namespaces/team1/pods': [
      500,
      { kind: 'Status', message: 'failed calling webhook "inject.rossoctl.io": context deadline exceeded' },
    ],
  };
  const run = await fakeCluster(t, (path) => pending[path] ?? [403, { kind: 'Status', reason: 'Forbidden' }]);
  const { out } = await run('doctor');
  assert.match(out, /^failed +operator-ready .*untolerated taint\. See tolerations/m);
  assert.match(out, /^failed +webhook-reachable .*No pod of the operator is ready\.$/m);
});

test('an operator that serves again after repeated crashes is still a warning', async (t) => {
  const ago = (seconds: number) => new Date(Date.now() - seconds * 1_000).toISOString();
  const container = {
    name: 'operator',
    ready: true,
    restartCount: 4,
    state: { running: { startedAt: ago(90) } },
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled', startedAt: ago(400), finishedAt: ago(100) } },
  };
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [container] };
  const crashed: typeof answers = {
    ...answers,
    '/api/v1/namespaces/rossoctl-system/pods': [200, listOf([{ ...replica, status }])],
  };
  const run = await fakeCluster(t, (path) => crashed[path] ?? [403, { kind: 'Status', reason: 'Forbidden' }]);
  assert.match((await run('doctor')).out, /^warning +operator-ready +1 of 1 pods are ready\. Pod newer: .*OOMKilled/m);
});

const versions: readonly (readonly [server: string, kubelets: readonly string[], says: RegExp])[] = [
  ['v1.29.15-gke.100', [], /^failed .*Upgrade the cluster to 1\.30/],
  ['v1.30.0', ['v1.29.0'], /^ok/],
  [
    'v1.31.2-eks-1',
    ['v1.31.2', 'v1.28.15-eks-2', 'v1.28.1'],
    /^warning .*Node n1 \(v1\.28\.15-eks-2\) and 1 more cannot/,
  ],
  ['v1.34.1+k3s1', [], /^ok/],
  ['', [], /^unknown/],
];
for (const [gitVersion, kubelets, says] of versions) {
  test(`Kubernetes "${gitVersion}" with the kubelets ${kubelets.join() || 'unread'}`, async (t) => {
    const nodes = kubelets.map((kubeletVersion, at) => ({
      metadata: { name: `n${at}` },
      status: { nodeInfo: { kubeletVersion } },
    }));
    const run = await fakeCluster(t, (path) => {
      if (path === '/version') return [200, { gitVersion }];
      return path === '/api/v1/nodes' && nodes.length > 0 ? [200, listOf(nodes)] : [403, {}];
    });
    assert.match((await run('doctor', '--verbose')).out, says);
  });
}

/** A cluster with this platform configuration and these lists, by resource or else by label selector. */
function clusterWith(t: TestContext, config: string, lists: Readonly<Record<string, readonly object[]>>) {
  const metadata = { namespace: 'rossoctl-system', name: 'rossoctl-platform-config' };
  return fakeCluster(t, (path, query) => {
    const last = path.split('/').at(-1) ?? '';
    if (last === 'version') return [200, { gitVersion: 'v1.34.3' }];
    if (last === metadata.name) return [200, { metadata, data: { 'config.yaml': config } }];
    const items = lists[last] ?? lists[query.get('labelSelector') ?? ''];
    return items !== undefined || path === '/api/v1/pods' ? [200, listOf(items)] : [404, { reason: 'NotFound' }];
  });
}

const dnsPod = (hostNetwork = false) => [{ metadata: { name: 'dns' }, spec: { hostNetwork } }];
const kubeDns = { 'k8s-app=kube-dns': dnsPod() };
const openShiftDns = { 'dns.operator.openshift.io/daemonset-dns=default': dnsPod() };
const resolvers: readonly (readonly [what: string, pods: object, settings: string, says: RegExp])[] = [
  ['kube-dns', kubeDns, '{}', /^ok/],
  ['kube-dns', kubeDns, '{profile: openshift}', /^warning .*profile: default/],
  ['OpenShift', openShiftDns, '{}', /^warning .*profile: openshift/],
  ['OpenShift', openShiftDns, '{profile: openshift}', /^ok/],
  ['a cache in pods', { ...kubeDns, 'k8s-app=node-local-dns': dnsPod() }, '{}', /^warning .*profile: node-local/],
  ['a cache on the host', { ...kubeDns, 'k8s-app=node-local-dns': dnsPod(true) }, '{}', /^ok/],
  ['no pods', {}, '{}', /^warning .*networkPolicy\.dns\.peers/],
  ['no pods', {}, '{peers: [{ipBlock: {cidr: 10.100.0.10/32}}]}', /^unknown/],
  ['no pods and no policies', { networkpolicies: [] }, '{}', /^ok/],
];
for (const [what, pods, settings, says] of resolvers) {
  test(`DNS by ${what}, with the settings ${settings}`, async (t) => {
    const networkpolicies = [{ metadata: { name: 'weather-signature-policy' } }];
    const run = await clusterWith(t, `networkPolicy: {dns: ${settings}}`, { networkpolicies, ...pods });
    assert.match((await run('doctor', '--verbose')).out.match(/^\w+ +dns .*/m)?.[0] ?? '', says);
  });
}

test('on OpenShift, a platform in mode proxy-sidecar is not asked for an SCC', async (t) => {
  const run = await clusterWith(t, 'authBridge: {mode: proxy-sidecar}', { securitycontextconstraints: [] });
  assert.match((await run('doctor', '--verbose')).out, /^ok +openshift +The cluster is OpenShift/m);
});

const client = (status: 'True' | 'False' | 'Unknown', reason: string) =>
  condition('ClientRegistered', status, reason, 'Why.');
const registered = client('True', 'Registered');
const clients: readonly (readonly [what: string, conditions: readonly (typeof registered)[], says: RegExp])[] = [
  ['all are registered', [registered, registered], /^ok .* 2 of 3 AgentRuntimes/],
  ['no registrar serves the realm', [client('Unknown', 'RealmNotServed')], /^unknown .*a0: RealmNotServed: Why\.$/],
  ['there is no registrar', [], /^unknown .*prepare-realm/],
  [
    'one waits for its turn',
    [registered, client('False', 'ClientPending')],
    /^unknown .*team1\/a1: ClientPending: Why\.$/,
  ],
  [
    'Keycloak does not answer',
    [client('False', 'ProviderUnavailable')],
    /^failed .*team1\/a0: ProviderUnavailable: Why\.$/,
  ],
  [
    'the worst cause is named, with how many have it',
    [client('True', 'SharedIdentity'), client('False', 'LoginRefused'), client('False', 'LoginRefused')],
    /^failed .*team1\/a1 and 1 more: LoginRefused: Why\.$/,
  ],
  [
    'a sidecar is refused with a client that counts as registered',
    [registered, condition('TokensReady', 'False', 'OAuthClientRefused', 'Why.')],
    /^failed .*team1\/a1: OAuthClientRefused: Why\.$/,
  ],
  ['a registered one cannot be checked', [client('Unknown', 'RightMissing')], /^warning .*RightMissing/],
  [
    'an audience is not granted that no call may ever need',
    [registered, condition('AudiencesGranted', 'False', 'NotGranted', 'Why.')],
    /^ok .*has registered the clients/,
  ],
];
for (const [what, conditions, says] of clients) {
  test(`OAuth clients: ${what}`, async (t) => {
    const agentruntimes = conditions.map((each, at) => runtime(`a${at}`, { conditions: [each] }));
    const run = await clusterWith(t, '{}', { agentruntimes: [...agentruntimes, runtime('new', undefined)] });
    assert.match((await run('doctor', '--verbose')).out.match(/^\w+ +oauth-clients .*/m)?.[0] ?? '', says);
  });
}

test('before an install, the right to create each kind of its manifests is asked for', () => {
  const asked = new Set(Object.values(installed).flatMap((groups) => Object.values(groups).flat()));
  const held = platformObjects({}, 443).map((object) => kindOf(object).plural);
  assert.deepEqual(asked, new Set([...held, 'deployments', 'poddisruptionbudgets']));
});

const labelled: readonly (readonly [metadata: object, says: RegExp])[] = [
  [
    { labels: { 'rossoctl.io/default': 'true' } },
    /^warning .*team1\/own has the label rossoctl\.io\/default: "true", so/,
  ],
  [{ labels: { 'rosoctl.io/defaults': 'true' } }, /^warning/],
  [{ labels: { 'rossoctl.dev/defaults': 'true' } }, /^warning/],
  [{ labels: { 'rossoctl.io/defaults': 'True' } }, /^warning .*: "True", so/],
  [{ annotations: { 'rossoctl.io/defaults': 'true' } }, /^warning .*as an annotation/],
  [{ labels: { 'rossoctl.io/defaults': 'false' } }, /^ok/],
  [{ labels: { 'rossoctl.io/instance': 'blue', 'example.io/defaults': 'true' } }, /^ok/],
];
for (const [metadata, says] of labelled) {
  test(`a ConfigMap with ${JSON.stringify(metadata)}`, async (t) => {
    const run = await clusterWith(t, '{}', {
      configmaps: [{ metadata: { namespace: 'team1', name: 'own', ...metadata } }],
    });
    assert.match((await run('doctor', '--verbose')).out.match(/^\w+ +namespace-defaults .*/m)?.[0] ?? '', says);
  });
}

test('keys that agents fetched earlier do not vouch for an issuer that nobody has asked now', async (t) => {
  const agentruntimes = [runtime('a', { conditions: [condition('TokensReady', 'True', 'TokensChecked', 'Fine.')] })];
  const { out } = await (await clusterWith(t, '{}', { agentruntimes }))('doctor');
  assert.match(out, /^unknown +.*issuer, issuer-keys.* the operator could not be asked: .*fleet: false/m);
});

test('wrong flags are refused before the cluster is read', async () => {
  assertUsageError(await cli(['doctor', '--wait', 'soon']), /--wait: "soon" is not a duration/);
  assertUsageError(await cli(['doctor', '--probe', 'Team 1']), /--probe: "Team 1" is not a valid namespace name/);
  assertUsageError(await cli(['doctor', '--probe-image', 'node']), /has no effect without --probe/);
});

test('--wait goes on while a pod is awaited, but not for a workload that needs none', async (t) => {
  const awaited = condition('PodsInjected', 'Unknown', 'PodsAwaited', 'Soon.');
  const idle = runtime('idle', { conditions: [awaited, condition('Healthy', 'Unknown', 'NoPods', 'None.')] });
  let lists = 0;
  const run = await fakeCluster(t, (path) => {
    if (path === '/version') return [200, { gitVersion: 'v1.34.3' }];
    if (!path.endsWith('/agentruntimes')) return [403, {}];
    lists += 1;
    const injected = lists <= 2 ? awaited : condition('PodsInjected', 'True', 'AllInjected', 'All.');
    return [200, listOf([idle, runtime('starting', { conditions: [injected] })])];
  });
  const { code, out } = await run('doctor', '--wait', '1h');
  assert.match(out, /^ok +workloads +pods-injected/m);
  assert.equal(code, 0);
});
