/** Values that are valid alone but contradict each other are refused in the layer that set them last. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentRuntimeOver, crossCheck } from '../../../runtime/config/cross-checks.ts';
import { layersOf } from '../../../runtime/config/namespace-layers.ts';
import { quantity } from '../../../runtime/config/quantity.ts';
import { compiledDefaults } from '../../../runtime/config/schema/platform.ts';
import { defaultsConfigMap, platformConfigMap, runtime } from './layer-values.ts';

/** `undefined` sets nothing; the result names the layers that are accepted and the problems of the others. */
function judged(platform: string | undefined, namespace?: string) {
  const { config, problems } = layersOf({
    operatorNamespace: 'rossoctl-system',
    namespace: 'team1',
    configMaps: [
      ...(platform === undefined ? [] : [platformConfigMap({ data: { 'config.yaml': platform } })]),
      ...(namespace === undefined ? [] : [defaultsConfigMap({ data: { 'config.yaml': namespace } })]),
    ],
  });
  return { accepted: config.map(({ source }) => source.layer), problems: problems.map(({ message }) => message) };
}

const request = (memory: string) => `resources: {envoyProxy: {requests: {memory: ${memory}}}}`;
const limit = (memory: string) => `resources: {envoyProxy: {limits: {memory: ${memory}}}}`;

test('the compiled defaults are consistent', () => {
  assert.deepEqual(crossCheck([]), { config: [], problems: [] });
  const ports = Object.entries(compiledDefaults.proxy).filter(([name]) => name.endsWith('Port'));
  assert.equal(new Set(ports.map(([, port]) => port)).size, 4);
});

test('two equal ports, in one layer or against a default', () => {
  for (const text of ['proxy: {adminPort: 15123}', 'proxy: {adminPort: 20000, healthPort: 20000}']) {
    const { accepted, problems } = judged(text);
    assert.deepEqual(accepted, []);
    assert.match(
      problems.join(),
      /proxy\.(adminPort|healthPort): \d+ is also proxy\.\w+ \(.+\); each needs a port of its own/,
    );
  }
  assert.deepEqual(judged('proxy: {adminPort: 15123, outboundPort: 9901}'), { accepted: ['platform'], problems: [] });
});

test('a request above its limit is reported for the later layer', () => {
  assert.deepEqual(judged(undefined, request('768Mi')), {
    accepted: [],
    problems: [
      'ConfigMap team1/defaults, key config.yaml: resources.envoyProxy.requests.memory: the request 768Mi is above the limit 512Mi; ' +
        'see also resources.envoyProxy.limits.memory (compiled default)',
    ],
  });
  assert.deepEqual(judged(limit('1Gi'), request('768Mi')), { accepted: ['platform', 'namespace'], problems: [] });
  const lowered = judged('resources: {envoyProxy: {requests: {memory: 2Gi}, limits: {memory: 3Gi}}}', limit('1Gi'));
  assert.deepEqual(lowered.accepted, ['platform']);
  assert.match(
    lowered.problems.join(),
    /^ConfigMap team1\/defaults.*resources.envoyProxy.limits.memory: the request 2Gi is above the limit 1Gi/,
  );
  assert.deepEqual(judged(request('512Mi')), { accepted: ['platform'], problems: [] }, 'equal is allowed');
  const cpu = 'resources: {envoyProxy: {requests: {cpu: 700m}, limits: {cpu: "0.7"}}}';
  assert.deepEqual(judged(cpu), { accepted: ['platform'], problems: [] }, 'equal in another spelling');
  assert.deepEqual(judged('resources: {proxyInit: {requests: {example.com/gpu: "3"}}}').problems, [], 'no limit');
});

test('a route that requires mutual TLS while it is off is reported for the later layer', () => {
  const routes = 'tokenExchange: {routes: [{host: a, audience: a}, {host: b, action: passthrough, mtls: required}]}';
  const off = 'mtls: {mode: disabled}';
  assert.deepEqual(judged(off, routes), {
    accepted: ['platform'],
    problems: [
      'ConfigMap team1/defaults, key config.yaml: tokenExchange.routes: tokenExchange.routes[1].mtls is required, and mtls.mode is ' +
        'disabled; see also mtls.mode (ConfigMap rossoctl-system/rossoctl-platform-config, key config.yaml)',
    ],
  });
  const { accepted, problems } = judged(routes, off);
  assert.deepEqual(accepted, ['platform']);
  assert.match(problems.join(), /team1\/defaults.*: mtls\.mode: tokenExchange\.routes\[1\]\.mtls is required/);
  assert.deepEqual(judged(routes, 'mtls: {mode: strict}').problems, []);
  assert.deepEqual(judged(off, routes.replace('required', 'none')).problems, [], 'none is what it is');
});

test('a pod cannot register a client with a secret where there is none', () => {
  const [mode, auth] = ['clientRegistration: {mode: sidecar}', 'identity: {clientAuth: spiffe}'];
  assert.match(
    judged(auth, mode).problems.join(),
    /team1\/defaults.*: clientRegistration\.mode: a pod registers a client/,
  );
  assert.match(judged(mode, auth).problems.join(), /team1\/defaults.*: identity\.clientAuth: .*mode: operator/);
  assert.deepEqual(judged(mode, 'identity: {clientAuth: client-secret}').problems, []);
});

test('a namespace cannot have ServiceAccount tokens issued for the API server', () => {
  const auth = 'identity: {clientAuth: service-account}';
  const { problems } = judged(auth, 'identity: {issuer: "https://kubernetes.default.svc.cluster.local"}');
  assert.match(problems.join(), /team1\/defaults.*: identity\.issuer: .* must end in \/realms\/NAME/);
  assert.deepEqual(judged(auth, 'identity: {issuer: "https://login.example/auth/realms/agents"}').problems, []);
});

test('provider oidc needs its URLs spelt out, a client secret and the operator', () => {
  const oidc = 'identity: {provider: oidc, jwksUrl: "https://a/keys"}\ntokenExchange: {tokenUrl: "https://a/token"}';
  assert.deepEqual(judged(oidc, '{}').problems, []);
  for (const [text, path] of [
    ['identity: {jwksUrl: ""}', 'identity.jwksUrl'],
    ['tokenExchange: {tokenUrl: ""}', 'tokenExchange.tokenUrl'],
    ['identity: {clientAuth: service-account}', 'identity.clientAuth'],
    ['clientRegistration: {mode: sidecar}', 'clientRegistration.mode'],
  ] as const) {
    assert.match(judged(oidc, text).problems.join(), new RegExp(`: ${path}: with identity.provider oidc, set ${path}`));
  }
  const layers = layersOf({ operatorNamespace: 'rossoctl-system', namespace: 'team1', configMaps: [] });
  const found = agentRuntimeOver(layers, runtime({ identity: { clientRegistration: { provider: 'oidc' } } }));
  assert.match(
    'message' in found ? found.message : '',
    /spec.identity.clientRegistration.provider: .*identity.jwksUrl/,
  );
});

test('an AgentRuntime cannot turn off mutual TLS that a route of a lower layer requires', () => {
  const routes = 'tokenExchange: {routes: [{host: b, action: passthrough, mtls: required}]}';
  const layers = layersOf({
    operatorNamespace: 'rossoctl-system',
    namespace: 'team1',
    configMaps: [defaultsConfigMap({ data: { 'config.yaml': routes } })],
  });
  const found = agentRuntimeOver(layers, runtime({ mtlsMode: 'disabled' }));
  assert.equal(
    'message' in found && found.message,
    'AgentRuntime team1/weather: spec.mtlsMode: tokenExchange.routes[0].mtls is required, and mtls.mode is disabled; ' +
      'see also tokenExchange.routes (ConfigMap team1/defaults, key config.yaml)',
  );
  for (const spec of [{ mtlsMode: 'permissive' }, {}] as const) {
    assert.ok(!('message' in agentRuntimeOver(layers, runtime(spec))));
  }
});

test('one contradiction hides no other', () => {
  const { accepted, problems } = judged('proxy: {adminPort: 15123}', request('768Mi'));
  assert.deepEqual([accepted, problems.length], [[], 2]);
});

for (const [text, expected] of [
  ['50m', 0.05],
  ['2', 2],
  ['0.5', 0.5],
  ['128Mi', 134217728],
  ['1k', 1000],
  ['2e3', 2000],
  ['1E', 1e18],
  ['1Ei', 2 ** 60],
  ['lots', undefined],
  ['', undefined],
  ['5x', undefined],
] as const) {
  test(`quantity "${text}" is ${expected}`, () => {
    assert.equal(quantity(text), expected);
  });
}
