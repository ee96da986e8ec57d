/** What `Agent` and `Tool` take from the platform and the namespace of their app, in every order of construction. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { ApiObject, App, Chart, JsonPatch } from 'cdk8s';
import { Agent, AgentNamespace, AgentPlatform, ExternalPlatform, Tool } from '../../constructs/index.ts';
import { addWarnings, takeWarnings } from '../../constructs/warnings.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { one, synthesized } from './synthesized.ts';

const image = 'example.test/a:1';
const explicit = { authBridge: { mode: 'proxy-sidecar' } } as const;
const byAccount = { identity: { clientAuth: 'service-account' } } as const;
const inTeam = (build: (chart: Chart) => void) => synthesized(build, { namespace: 'team1' });

type Step = (chart: Chart) => unknown;
const orders = (steps: readonly Step[]): readonly (readonly Step[])[] =>
  steps.length === 0
    ? [[]]
    : steps.flatMap((step) => orders(steps.filter((other) => other !== step)).map((rest) => [step, ...rest]));

const platforms = {
  AgentPlatform: (chart: Chart, props: object) =>
    new AgentPlatform(chart, 'platform', { images: { registry: 'example.test' }, ...props }),
  ExternalPlatform: (chart: Chart, props: object) => new ExternalPlatform(chart, 'platform', props),
};

for (const [kind, platform] of Object.entries(platforms)) {
  for (const [where, config, defaults] of [
    ['the platform', explicit, {}],
    ['the namespace', {}, explicit],
  ] as const) {
    test(`Services lead to the proxy if ${where} sets proxy-sidecar, with ${kind}`, () => {
      for (const order of orders([
        (chart) =>
          platform(chart, {
            config: { ...config, proxy: { inboundPort: 16_000 } },
            featureGates: { injectTools: true },
          }),
        (chart) => new AgentNamespace(chart, 'team1', { name: 'team1', defaults }),
        (chart) => [new Agent(chart, 'a', { image }), new Tool(chart, 't', { image })],
      ])) {
        const objects = inTeam((chart) => order.map((step) => step(chart)));
        assert.deepEqual(
          ['a', 't'].map((name) => one(objects, 'Service', name)['spec'].ports[0].targetPort),
          [16_000, 16_000],
        );
      }
    });
  }

  test(`clientId reaches variables and routes whether ${kind} comes first or last`, () => {
    for (const order of orders([
      (chart) => platform(chart, { config: byAccount }),
      (chart) => {
        const { clientId, url } = new Tool(chart, 'search', { image, port: 8000, serviceAccountName: 'finder' });
        new Agent(chart, 'a', { image, env: { TOOL: `${clientId} at ${url}` } });
        const routes = [{ host: 'search.team1.svc', audience: clientId }];
        new AgentNamespace(chart, 'team1', { name: 'team1', defaults: { tokenExchange: { routes } } });
      },
    ])) {
      const objects = inTeam((chart) => order.map((step) => step(chart)));
      const [, variable] = one(objects, 'Deployment', 'a')['spec'].template.spec.containers[0].env;
      assert.equal(variable.value, 'system:serviceaccount:team1:finder at http://search.team1.svc:8000');
      const text = one(objects, 'ConfigMap', 'rossoctl-defaults')['data']['config.yaml'];
      assert.match(text, /audience: "?system:serviceaccount:team1:finder"?\n/);
    }
  });
}

test('an agent follows its namespace without a platform, unless its pods opt out', () => {
  const objects = inTeam((chart) => {
    new Agent(chart, 'a', { image });
    new Agent(chart, 'b', { image, podTemplate: { metadata: { labels: { 'rossoctl.io/inject': 'disabled' } } } });
    new AgentNamespace(chart, 'team1', { name: 'team1', defaults: explicit });
  });
  assert.deepEqual(
    ['a', 'b'].map((name) => one(objects, 'Service', name)['spec'].ports[0].targetPort),
    [15_124, 'a2a'],
  );
});

test('clientId has the form that the platform, the namespace and the workload set', () => {
  inTeam((chart) => {
    new ExternalPlatform(chart, 'platform', { namespaceDefaults: { team2: { identity: { clientAuth: 'spiffe' } } } });
    assert.equal(new Agent(chart, 'a', { image }).clientId, 'team1/a');
    const runtime = { identity: { spiffe: { trustDomain: 'b.example' } } };
    assert.equal(
      new Agent(chart, 'b', { image, namespace: 'team2', runtime }).clientId,
      'spiffe://b.example/ns/team2/sa/b',
    );
  });
});

test('a clientId that cannot be right fails synthesis and says what to do', () => {
  assert.throws(
    () => inTeam((chart) => new Agent(chart, 'a', { image }).clientId),
    /\[test\/a\] clientId .* new ExternalPlatform\(/,
  );
  assert.throws(
    () => synthesized((chart) => new Agent(chart, 'a', { image }).clientId),
    /clientId: contains the namespace/,
  );
  const changedLater = (chart: Chart) => {
    new ExternalPlatform(chart, 'platform');
    assert.equal(new Agent(chart, 'a', { image }).clientId, 'team1/a');
    new AgentNamespace(chart, 'team1', { name: 'team1', defaults: byAccount });
  };
  assert.throws(() => inTeam(changedLater), /was read as team1\/a, but .* make it system:serviceaccount:team1:a/);
  const inPatch = (chart: Chart) => {
    const map = new ApiObject(chart, 'map', { apiVersion: 'v1', kind: 'ConfigMap' });
    map.addJsonPatch(JsonPatch.add('/data', { id: new Agent(chart, 'a', { image }).clientId }));
    new ExternalPlatform(chart, 'platform');
  };
  assert.throws(() => inTeam(inPatch), /test\/map has a clientId in a JSON patch/);
});

test('ExternalPlatform refuses a misspelt setting', () => {
  const props = { featureGates: { injectTool: true } } as object;
  assert.throws(() => new ExternalPlatform(new App(), 'platform', props), /featureGates\.injectTool: .*injectTools/);
});

test('a warning is printed once however often the app is synthesized, and not at all once it was taken', (t) => {
  const write = t.mock.method(process.stderr, 'write', () => true);
  const app = new App();
  const [first, second] = [new Chart(app, 'first'), new Chart(app, 'second')];
  addWarnings(first, () => ['printed']);
  addWarnings(second, () => ['taken']);
  assert.deepEqual(takeWarnings(second), [{ path: 'second', message: 'taken' }]);
  manifestsOf(app);
  assert.equal(write.mock.callCount(), 1);
  app.synthYaml();
  assert.deepEqual(
    write.mock.calls.map((call) => call.arguments[0]),
    ['warning: [first] printed\n'],
  );
});
