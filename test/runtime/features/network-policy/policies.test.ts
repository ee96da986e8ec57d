/** The rendered policies, one golden file per variant. `UPDATE_GOLDEN=1` updates them. */

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { labels, networkPolicyName } from '../../../../runtime/api/names.ts';
import { permissiveRules, restrictiveRules } from '../../../../runtime/features/network-policy/policies.ts';
import { card, permissive, policySettings, selector } from './fixtures.ts';
import { variants } from './variants.ts';

const folder = path.resolve(import.meta.dirname, '../../../golden/network-policy');

for (const [name, policy] of Object.entries(variants)) {
  test(`golden: ${name}`, () => {
    const file = path.join(folder, `${name}.yaml`);
    const actual = stringify(policy, { aliasDuplicateObjects: false });
    if (process.env['UPDATE_GOLDEN'] === '1') {
      mkdirSync(folder, { recursive: true });
      writeFileSync(file, actual);
    }
    assert.equal(actual, readFileSync(file, 'utf8'), `${name} differs; accept with: npm run test:update`);
  });
}

test('every golden file belongs to a variant', () => {
  assert.deepEqual(
    readdirSync(folder).sort(),
    Object.keys(variants)
      .map((name) => `${name}.yaml`)
      .sort(),
  );
});

test('a card name that is too long for a label is truncated, and the owner reference has the full name', () => {
  const name = `${'a'.repeat(200)}-card`;
  const { metadata } = permissive({ card: card({ name }) });
  assert.equal(metadata.labels?.[labels.agentCard]?.length, 63);
  assert.equal(metadata.ownerReferences?.[0]?.name, name);
});

test('names stay within the API server’s limit, and two long ones stay distinct', () => {
  const long = 'w'.repeat(253);
  const names = [
    networkPolicyName(long),
    networkPolicyName(long, 'StatefulSet'),
    networkPolicyName(`${long.slice(1)}x`),
  ];
  assert.equal(new Set(names).size, 3);
  assert.ok(names.every((name) => name.length <= 253));
  assert.equal(networkPolicyName('weather'), 'weather-signature-policy');
  assert.equal(networkPolicyName('weather', 'StatefulSet'), 'weather-signature-policy-statefulset');
});

test('the apply of an existing policy carries its uid', () => {
  assert.equal(permissive({ uid: 'known' }).metadata.uid, 'known');
  assert.deepEqual(permissive({ podSelector: selector }).spec?.podSelector, selector);
  assert.deepEqual(permissiveRules(policySettings()).egress, [{}]);
});

test('in Istio’s ambient mode both policies also admit the kubelet’s probes', () => {
  const cidrs = ['169.254.7.127/32', 'fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128'];
  const probes = { from: cidrs.map((cidr) => ({ ipBlock: { cidr } })) };
  for (const rules of [permissiveRules, restrictiveRules]) {
    const { ingress, egress } = rules(policySettings());
    assert.deepEqual(rules({ ...policySettings(), admitsAmbientProbes: true }), {
      ingress: [...ingress, probes],
      egress,
    });
  }
});

test('both policies admit scrapers, to the port of the metrics alone', () => {
  const scrapers = [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }];
  const ports = [15125, 'rossoctl-health'].map((port) => ({ protocol: 'TCP', port }));
  for (const rules of [permissiveRules, restrictiveRules]) {
    const { ingress, egress } = rules(policySettings());
    assert.deepEqual(rules(policySettings({ scrapers })), { ingress: [...ingress, { ports, from: scrapers }], egress });
  }
});
