/** Configuration ConfigMaps: the text the operator will read, and what is refused before it gets there. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { App, Chart } from 'cdk8s';
import {
  AgentNamespace,
  type AgentNamespaceProps,
  NamespaceDefaults,
  type NamespaceDefaultsProps,
} from '../../constructs/index.ts';
import { isProblem, parseConfig, parseGates } from '../../runtime/config/parse-layer.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { one, platform, synthesized } from './synthesized.ts';

const where = { layer: 'platform', where: 'test' } as const;

test('what is set is what the operator reads back', () => {
  const config = {
    spiffe: { trustDomain: 'x.example' },
    trace: { sampling: { rate: 0.25 } },
    identity: { allowedAudiences: [] },
  };
  const objects = platform({ config, featureGates: { injectTools: true } });
  const read = parseConfig(one(objects, 'ConfigMap', 'rossoctl-platform-config')['data']['config.yaml'], where);
  assert.ok(!isProblem(read));
  assert.deepEqual(read.values, config);
  const gates = parseGates(one(objects, 'ConfigMap', 'rossoctl-feature-gates')['data']['feature-gates.yaml'], where);
  assert.ok(!isProblem(gates));
  assert.deepEqual(gates.values, { injectTools: true });
});

test('what is not set makes no ConfigMap with values', () => {
  assert.equal(
    platform({ monitoring: { dashboards: false } }).some(
      ({ kind, data }) => kind === 'ConfigMap' && data !== undefined,
    ),
    false,
  );
});

test('namespace defaults are for the namespace of the chart unless they name one', () => {
  const app = new App();
  const chart = new Chart(app, 'team1', { namespace: 'team1' });
  assert.equal(new NamespaceDefaults(chart, 'own', { config: {} }).namespace, 'team1');
  assert.equal(new NamespaceDefaults(chart, 'other', { namespace: 'team2', config: {} }).namespace, 'team2');
  const places = manifestsOf(app).map(({ metadata }) => metadata.namespace);
  assert.deepEqual(places, ['team1', 'team2']);
});

test('namespace defaults are found by their label', () => {
  const objects = synthesized(
    (chart) => new NamespaceDefaults(chart, 'd', { namespace: 'team1', config: { mtls: { mode: 'strict' } } }),
  );
  assert.deepEqual(objects, [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'rossoctl-defaults', namespace: 'team1', labels: { 'rossoctl.io/defaults': 'true' } },
      data: { 'config.yaml': 'mtls:\n  mode: strict\n' },
    },
  ]);
});

test('a namespace for agents takes part in injection, and comes with its defaults', () => {
  const make = (chart: Chart) =>
    new AgentNamespace(chart, 'n', { name: 'team1', defaults: { mtls: { mode: 'strict' } } });
  const objects = synthesized(make, { namespace: 'elsewhere' });
  assert.deepEqual(one(objects, 'Namespace').metadata, { name: 'team1', labels: { 'rossoctl-enabled': 'true' } });
  assert.equal(one(objects, 'ConfigMap').metadata.namespace, 'team1');
  assert.deepEqual(
    synthesized((chart) => new AgentNamespace(chart, 'n', { name: 'team1', create: false })),
    [],
  );
});

const defaults = (chart: Chart, config: object, id = 'd') =>
  new NamespaceDefaults(chart, id, { namespace: 'team1', config });

const refused: readonly (readonly [what: string, build: (chart: Chart) => void, says: RegExp])[] = [
  [
    'an image',
    (chart) => defaults(chart, { images: { sidecar: 'x' } }),
    /\[test\/d\] ConfigMap team1\/rossoctl-defaults, key config\.yaml: .*images.*a platform setting/,
  ],
  ['the proxy’s user', (chart) => defaults(chart, { proxy: { uid: 1 } }), /proxy\.uid.*a platform setting/],
  ['the pace of rollouts', (chart) => defaults(chart, { rollout: { paused: true } }), /rollout.*a platform setting/],
  ['a gate', (chart) => defaults(chart, { injectTools: true }), /feature gates are platform settings/],
  [
    'an unknown key',
    (chart) => defaults(chart, { mtls: { mod: 'strict' } }),
    /mtls\.mod: unknown key; did you mean mode\?/,
  ],
  [
    'a value out of bounds',
    (chart) => defaults(chart, { trace: { sampling: { rate: 2 } } }),
    /trace\.sampling\.rate: 2 is not allowed/,
  ],
  [
    'a second set of defaults for a namespace',
    (chart) => [defaults(chart, {}, 'one'), defaults(chart, {}, 'two')],
    /\[test\/two\] namespace team1 already has defaults at test\/one: merge the two/,
  ],
  [
    'an invalid namespace name',
    (chart) => new NamespaceDefaults(chart, 'd', { namespace: 'Team 1', config: {} }),
    /\[test\/d\] namespace: "Team 1" is not allowed; must .*Name of a namespace/,
  ],
  [
    'no namespace, in a chart without one',
    (chart) => new NamespaceDefaults(chart, 'd', { config: {} }),
    /\[test\/d\] namespace: is missing; set it, or give the chart one: new Chart/,
  ],
  [
    "a chart in Kubernetes' own namespace",
    (chart) => new NamespaceDefaults(new Chart(chart, 'c', { namespace: 'kube-system' }), 'd', { config: {} }),
    /\[test\/c\/d\] namespace of the chart: kube-system is Kubernetes' own/,
  ],
  [
    'an invalid name',
    (chart) => new NamespaceDefaults(chart, 'd', { namespace: 'team1', name: 'A', config: {} }),
    /\[test\/d\] name: "A" is not allowed/,
  ],
  [
    'nothing',
    (chart) => new NamespaceDefaults(chart, 'd', { namespace: 'team1' } as NamespaceDefaultsProps),
    /\[test\/d\] config: is missing; must be a section/,
  ],
  [
    'a namespace for agents without a name',
    (chart) => new AgentNamespace(chart, 'n', {} as AgentNamespaceProps),
    /\[test\/n\] name: is missing; must be text/,
  ],
  [
    'a namespace of Kubernetes for agents',
    (chart) => new AgentNamespace(chart, 'n', { name: 'kube-system' }),
    /\[test\/n\] name: kube-system is Kubernetes' own namespace, where no pod is ever injected/,
  ],
];
for (const [what, build, says] of refused) {
  test(`refused as namespace defaults: ${what}`, () => {
    assert.throws(() => synthesized(build), says);
  });
}
