/** The warnings at synthesis about workloads that ask for protection and would not get it. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ApiObject, App, Chart } from 'cdk8s';
import {
  Agent,
  AgentNamespace,
  AgentPlatform,
  AgentRuntime,
  ExternalPlatform,
  Tool,
  takeWarnings,
} from '../../constructs/index.ts';

const image = 'example.test/a:1';
const callers = { identity: { callers: ['front/billing'] } };
const explicit = { authBridgeMode: 'proxy-sidecar' } as const;
const tool = (props: object) => (chart: Chart) => new Tool(chart, 'ledger', { image, ...props });
const agent = (props: object) => (chart: Chart) => new Agent(chart, 'weather', { image, ...props });
const namespace = (labels: Record<string, string>) => (chart: Chart) => [
  new ApiObject(chart, 'namespace', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team1', labels } }),
  agent({})(chart),
];
const optOut = { labels: { 'rossoctl.io/inject': 'disabled' } };

const rows: readonly (readonly [
  what: string,
  platform: object | undefined,
  build: (chart: Chart) => unknown,
  says?: RegExp,
])[] = [
  ['an agent', {}, agent({ runtime: callers })],
  ['a tool that asks for nothing', {}, tool({ runtime: { identity: { toolLogin: false, loginScopes: [] } } })],
  [
    'a tool with callers',
    {},
    tool({ runtime: callers }),
    /ledger answers callers without a token, .* identity\.callers: .*injectTools: true/,
  ],
  ['a tool that nobody may call', {}, tool({ runtime: { identity: { callers: [] } } }), /identity\.callers/],
  ['a tool with strict mutual TLS', {}, tool({ runtime: { mtlsMode: 'strict' } }), /sets mtlsMode/],
  [
    'a tool with callers, where tools are injected',
    { featureGates: { injectTools: true } },
    tool({ runtime: callers }),
  ],
  ['a tool with callers that opts out', {}, tool({ runtime: callers, ...optOut })],
  ['a tool with callers on an unknown platform', undefined, tool({ runtime: callers })],
  ['an agent under the kill switch', { featureGates: { globalEnabled: false } }, agent({})],
  [
    'an agent with callers, without proxies',
    { featureGates: { envoyProxy: false } },
    agent({ runtime: callers }),
    /gate envoyProxy/,
  ],
  [
    'a tool that is defined elsewhere',
    {},
    (chart) =>
      new AgentRuntime(chart, 'r', {
        type: 'tool',
        target: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' },
        ...callers,
      }),
    /Deployment x answers/,
  ],
  ['a namespace without the required label', { requireNamespaceLabel: true }, namespace({}), /label rossoctl-enabled/],
  ['a namespace that opts out', { requireNamespaceLabel: true }, namespace({ 'rossoctl-enabled': 'false' })],
  [
    'an AgentNamespace',
    { requireNamespaceLabel: true },
    (chart) => [new AgentNamespace(chart, 'n', { name: 'team1' }), agent({})(chart)],
  ],
  ['the mode proxy-sidecar', {}, agent({ runtime: explicit })],
  [
    'a targetPort past the proxy',
    { config: { authBridge: { mode: 'proxy-sidecar' } } },
    agent({ targetPort: 8080 }),
    /Service weather leads to port 8080/,
  ],
  ['the port of an unknown platform', undefined, agent({ runtime: explicit, targetPort: 16_000 })],
  [
    'a tool in that mode on an unknown platform',
    undefined,
    tool({ runtime: explicit }),
    /Service ledger leads to port 8080/,
  ],
  [
    'a second Service past the proxy',
    {},
    (chart) => [
      agent({ runtime: explicit })(chart),
      new ApiObject(chart, 'second', {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'second' },
        spec: { selector: { 'app.kubernetes.io/name': 'weather' }, ports: [{ port: 80, targetPort: 8080 }] },
      }),
    ],
    /Service second leads to port 8080/,
  ],
];

for (const [what, platform, build, says] of rows) {
  test(`synthesis ${says === undefined ? 'is silent' : 'warns'} about ${what}`, () => {
    const app = new App();
    build(new Chart(app, 'team1', { namespace: 'team1' }));
    if (platform !== undefined)
      new AgentPlatform(new Chart(app, 'platform'), 'rossoctl', { images: { registry: 'example.test' }, ...platform });
    const messages = takeWarnings(app).map(({ message }) => message);
    assert.equal(messages.length, says === undefined ? 0 : 1, messages.join('\n'));
    if (says !== undefined) assert.match(messages.join(), says);
  });
}

test("sidecar resources are held to the bounds of the app's platform, if it states them", () => {
  const synthesize = (platform: (chart: Chart) => unknown) => () => {
    const app = new App();
    agent({ runtime: { sidecarResources: { limits: { memory: '3Gi' } } } })(new Chart(app, 'team1'));
    platform(new Chart(app, 'platform'));
    app.synthYaml();
  };
  const installed = (config: object) => (chart: Chart) =>
    new AgentPlatform(chart, 'rossoctl', { images: { registry: 'example.test' }, config });
  assert.throws(synthesize(installed({})), /sidecarResources\.limits\.memory: 3Gi is more than the platform allows/);
  assert.doesNotThrow(synthesize(installed({ sidecarResources: { max: { memory: '4Gi' } } })));
  assert.doesNotThrow(synthesize((chart) => new ExternalPlatform(chart, 'platform')));
});

test('the gates of an ExternalPlatform count too', () => {
  const app = new App();
  tool({ runtime: callers })(new Chart(app, 'team1'));
  new ExternalPlatform(app, 'platform');
  assert.deepEqual(
    takeWarnings(app).map(({ path }) => path),
    ['team1/ledger/runtime'],
  );
});
