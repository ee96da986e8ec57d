/** The configuration hash: what changes it, what must not, and that key order does not matter. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { configHash } from '../../../runtime/config/config-hash.ts';
import { layersOf } from '../../../runtime/config/namespace-layers.ts';
import { isProblem, parseConfig } from '../../../runtime/config/parse-layer.ts';
import { FeatureGates, type GateName, gateDefaults } from '../../../runtime/config/schema/feature-gates.ts';
import { type PartialConfig, sectionsNotAffectingPods } from '../../../runtime/config/schema/platform.ts';
import { expected, yaml } from './hashed-text.ts';
import { defaultsConfigMap, layers, platformConfigMap, platformSource } from './layer-values.ts';
import { schemaLeaves, setting } from './schema-leaves.ts';

const types = ['agent', 'tool'] as const;
const none = layers([{}]);

test('twenty orders of insertion, one hash: SHA-256 of the canonical JSON', () => {
  for (let order = 0; order < 20; order++) {
    const parsed = parseConfig(yaml(order), platformSource);
    if (isProblem(parsed)) assert.fail(parsed.message);
    assert.equal(configHash({ ...none, config: [parsed] }, 'agent'), expected, `order ${order}`);
  }
});

test('compiled defaults are not hashed', () => {
  const empty = createHash('sha256').update('{"config":{},"gates":{}}').digest('hex');
  assert.equal(configHash(layers([]), 'agent'), empty);
  assert.equal(configHash(layers([{}, {}, {}]), 'tool'), empty);
  assert.equal(configHash(layers([{ spiffe: {}, resources: { envoyProxy: { requests: {} } } }]), 'agent'), empty);
});

for (const { path: leaf, standard, other } of schemaLeaves()) {
  const isNeutral = sectionsNotAffectingPods.some((section) => leaf.startsWith(`${section}.`));
  test(`${leaf} ${isNeutral ? 'changes no pod and no hash' : 'counts, masked it does not'}`, () => {
    for (const type of types) {
      const base = configHash(none, type);
      const changed = configHash(layers([setting(leaf, other)]), type);
      assert.equal(changed !== base, !isNeutral);
      const explicit = configHash(layers([setting(leaf, standard ?? '0')]), type);
      assert.equal(explicit !== base, !isNeutral, 'explicitly set to the default is set');
      assert.equal(explicit !== changed, !isNeutral);
      const masked = (cluster: PartialConfig) => configHash(layers([cluster, setting(leaf, other)]), type);
      assert.equal(
        masked(setting(leaf, standard ?? '0')),
        masked({}),
        'a change beneath the namespace layer is no change',
      );
      assert.equal(masked({}), changed, 'where a value is set does not count');
    }
  });
}

test('the schema has leaves to test', () => {
  const leaves = schemaLeaves();
  assert.ok(leaves.length >= 40, `${leaves.length} leaves`);
  for (const { path: leaf, standard, other } of leaves) assert.notDeepEqual(other, standard, leaf);
});

test('adding and deleting a key changes the hash, and deleting it again restores it', () => {
  const one = configHash(layers([{ identity: { realm: 'a' } }]), 'agent');
  const two = configHash(layers([{ identity: { realm: 'a', url: 'https://b' } }]), 'agent');
  assert.notEqual(one, two);
  assert.equal(configHash(layers([{ identity: { realm: 'a' } }]), 'agent'), one);
});

test('list order changes the hash, map order does not', () => {
  const scopes = (...names: string[]) => configHash(layers([{ tokenExchange: { scopes: names } }]), 'agent');
  assert.notEqual(scopes('a', 'b'), scopes('b', 'a'));
  assert.notEqual(scopes(), configHash(none, 'agent'));
});

test('labels and annotations of a ConfigMap, its name and its other keys are not in the hash', () => {
  const data = { 'config.yaml': 'identity: {realm: team1}' };
  const hashOf = (...configMaps: Parameters<typeof layersOf>[0]['configMaps']) =>
    configHash(layersOf({ operatorNamespace: 'rossoctl-system', namespace: 'team1', configMaps }), 'agent');
  const one = hashOf(defaultsConfigMap({ data }));
  assert.equal(hashOf(defaultsConfigMap({ name: 'renamed', data: { ...data, 'README.md': 'unrelated' } })), one);
  const labelled = defaultsConfigMap({ data });
  const labels = { ...labelled.metadata.labels, team: 'blue' };
  assert.equal(hashOf({ ...labelled, metadata: { ...labelled.metadata, labels, annotations: { a: 'b' } } }), one);
  assert.equal(hashOf(platformConfigMap({ data })), one, 'the layer that says it does not count');
  assert.notEqual(hashOf(), one);
});

/** Gate → the types whose pods it can change. */
const gateEffects: Readonly<Record<GateName, readonly string[]>> = {
  globalEnabled: ['agent', 'tool'],
  envoyProxy: ['agent', 'tool'],
  spiffeHelper: ['agent', 'tool'],
  clientRegistration: ['agent', 'tool'],
  perWorkloadConfigResolution: ['agent', 'tool'],
  injectTools: ['tool'],
  skillDiscovery: [],
};

for (const gate of Object.keys(FeatureGates.properties) as GateName[]) {
  test(`gate ${gate} counts for ${gateEffects[gate].join(' and ') || 'no pod'}`, () => {
    for (const type of types) {
      const flipped = configHash(layers([{}], { [gate]: !gateDefaults[gate] }), type);
      assert.equal(flipped !== configHash(none, type), gateEffects[gate].includes(type), type);
    }
  });
}
