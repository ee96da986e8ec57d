/** Mode proxy-sidecar: the proxy variables of the application, the port that the proxy forwards to, and the warnings. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Container } from '../../../../../runtime/api/kubernetes.ts';
import {
  agentPod,
  containerOf,
  envOf,
  injectedPod,
  judged,
  type PodParts,
  proxySidecar,
  type SnapshotParts,
} from '../fixtures.ts';

const runtime = proxySidecar;
const config = { trace: { application: false } };
const injected = (parts: PodParts = {}, more: SnapshotParts = {}) =>
  injectedPod({ runtime, config, pod: agentPod(parts), ...more });
const applicationOf = (parts: PodParts = {}) => envOf(containerOf(injected(parts), 'agent'));
const proxyOf = (parts: PodParts = {}) => envOf(containerOf(injected(parts), 'envoy-proxy'));
const proxy = 'http://127.0.0.1:15123';

test('the application gets the proxy variables in each spelling, with the exceptions', () => {
  const { NO_PROXY, no_proxy, ...rest } = applicationOf();
  const { HTTP_PROXY, http_proxy, HTTPS_PROXY, https_proxy, NODE_USE_ENV_PROXY } = rest;
  assert.deepEqual([HTTP_PROXY, http_proxy, HTTPS_PROXY, https_proxy], [proxy, proxy, proxy, proxy]);
  assert.equal(NODE_USE_ENV_PROXY, '1');
  assert.equal(NO_PROXY, no_proxy);
  assert.doesNotMatch(NO_PROXY ?? '', /\s/);
  assert.deepEqual(NO_PROXY?.split(','), [
    'localhost',
    '127.0.0.1',
    '::1',
    'kubernetes.default.svc',
    'kubernetes.default.svc.cluster.local',
    '$(KUBERNETES_SERVICE_HOST)',
  ]);
});

test('where traffic is redirected, or nothing is injected, or a mesh has its container, no proxy variables are set', () => {
  assert.deepEqual(envOf(containerOf(injectedPod({ config }), 'agent')), {});
  assert.deepEqual(envOf(containerOf(injected({}, { gates: { envoyProxy: false } }), 'agent')), {});
  const mesh = { name: 'istio-proxy', image: 'x' };
  const pod = agentPod();
  const both = injected({ spec: { containers: [...pod.spec.containers, mesh] } });
  assert.deepEqual(containerOf(both, 'istio-proxy'), mesh);
});

test('the variables name the chosen port, where the first choice is taken', () => {
  const ports = [{ containerPort: 15123 }];
  assert.equal(applicationOf({ container: { ports } })['HTTP_PROXY'], 'http://127.0.0.1:15126');
});

test('init containers get the variables only where the proxy runs before them', () => {
  const initContainers = [{ name: 'fetch', image: 'x' }];
  assert.equal(envOf(containerOf(injected({ spec: { initContainers } }), 'fetch'))['HTTP_PROXY'], proxy);
  const old = injected({ spec: { initContainers } }, { nativeSidecars: false });
  assert.deepEqual(envOf(containerOf(old, 'fetch')), {});
  assert.equal(envOf(containerOf(old, 'agent'))['HTTP_PROXY'], proxy);
});

const own: readonly (readonly [
  says: string,
  env: Container['env'],
  kept: Readonly<Record<string, string>>,
  warned?: RegExp,
])[] = [
  [
    'its own proxy',
    [{ name: 'http_proxy', value: 'http://corp:3128' }],
    { http_proxy: 'http://corp:3128' },
    /agent sets http_proxy/,
  ],
  ['no proxy at all', [{ name: 'HTTP_PROXY', value: '' }], { HTTP_PROXY: '' }, /agent sets HTTP_PROXY/],
  [
    'its own proxy for https',
    [{ name: 'HTTPS_PROXY', value: 'http://corp:3128' }],
    { HTTPS_PROXY: 'http://corp:3128', HTTP_PROXY: proxy, NODE_USE_ENV_PROXY: '1' },
  ],
  [
    'that Node’s own clients use no proxy, which some programs need',
    [{ name: 'NODE_USE_ENV_PROXY', value: '0' }],
    { NODE_USE_ENV_PROXY: '0', HTTP_PROXY: proxy },
  ],
  [
    'exceptions that do no harm',
    [{ name: 'NO_PROXY', value: 'a.corp,10.0.0.0/8' }],
    { NO_PROXY: 'a.corp,10.0.0.0/8', HTTP_PROXY: proxy },
  ],
  ['exceptions for everything', [{ name: 'NO_PROXY', value: 'a, *' }], { NO_PROXY: 'a, *' }, /NO_PROXY itself.*"\*"/],
  ['exceptions for Services', [{ name: 'no_proxy', value: '.svc' }], { no_proxy: '.svc' }, /no_proxy itself.*"\.svc"/],
  ['exceptions for the cluster', [{ name: 'no_proxy', value: 'x,.cluster.local' }], {}, /"\.cluster\.local"/],
];
for (const [says, env, kept, warned] of own) {
  test(`an application that has set ${says} keeps it`, () => {
    const { decision } = judged({ runtime, pod: agentPod({ container: { env } }) });
    assert.ok(decision.kind === 'mutate');
    const variables = envOf(containerOf(decision.object, 'agent'));
    for (const [name, value] of Object.entries(kept)) assert.equal(variables[name], value, name);
    assert.equal(variables['HTTP_PROXY'] === proxy, !/sets http_proxy|sets HTTP_PROXY/i.test(warned?.source ?? ''));
    // Only the owner's spelling is set: with two values, the client would pick one arbitrarily.
    for (const name of env?.map((variable) => variable.name) ?? []) {
      const twin = name === name.toUpperCase() ? name.toLowerCase() : name.toUpperCase();
      assert.equal(variables[twin], undefined, twin);
    }
    assert.match((decision.warnings ?? []).join('\n'), warned ?? /^$/);
  });
}

const ports: readonly (readonly [says: string, ports: Container['ports'], port: string])[] = [
  [
    'the first TCP port',
    [{ containerPort: 53, protocol: 'UDP' }, { containerPort: 8000 }, { containerPort: 1 }],
    '8000',
  ],
  ['the one named http', [{ containerPort: 9000 }, { name: 'http', containerPort: 8000 }], '8000'],
  [
    'the one named a2a',
    [
      { name: 'http', containerPort: 8000 },
      { name: 'a2a', containerPort: 8001 },
    ],
    '8001',
  ],
  ['none', [], ''],
];
for (const [says, declared, port] of ports) {
  test(`the proxy passes callers on to ${says}`, () => {
    assert.equal(proxyOf({ container: { ports: declared } })['APPLICATION_PORT'], port);
  });
}

test('without a declared port the owner is warned; a mesh’s port is not the application’s', () => {
  const mesh = { name: 'istio-proxy', image: 'x', ports: [{ containerPort: 15090 }] };
  const { decision } = judged({
    runtime,
    pod: agentPod({ spec: { containers: [mesh, { name: 'agent', image: 'x' }] } }),
  });
  assert.match(decision.kind === 'mutate' ? (decision.warnings ?? []).join() : '', /declares a TCP port.*rossoctl-in/);
});

test('on the host network there is no outbound proxy, and a warning says so', () => {
  const { decision } = judged({ runtime, config, pod: agentPod({ spec: { hostNetwork: true } }) });
  assert.ok(decision.kind === 'mutate');
  assert.deepEqual(envOf(containerOf(decision.object, 'agent')), {});
  const { OUTBOUND_PROXY, APPLICATION_PORT } = envOf(containerOf(decision.object, 'envoy-proxy'));
  assert.deepEqual([OUTBOUND_PROXY, APPLICATION_PORT], ['off', '8080']);
  assert.match((decision.warnings ?? []).join(), /host's network.*no HTTP_PROXY/);
});
