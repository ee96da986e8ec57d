/** Who may name a registrar, and which one serves a workload. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { configHash } from '../../../runtime/config/config-hash.ts';
import type { LayerName, Layers } from '../../../runtime/config/layers.ts';
import { mergeLayers } from '../../../runtime/config/merge.ts';
import { isProblem, parseConfig } from '../../../runtime/config/parse-layer.ts';
import { registrarFor, registrarsOf } from '../../../runtime/config/registrars.ts';

const parsed = (layer: LayerName, text: string) => parseConfig(text, { layer, where: layer });

function layers(platform: string, namespace = ''): Layers {
  const config = [parsed('platform', platform), parsed('namespace', namespace)];
  return {
    config: config.map((each) => (isProblem(each) ? assert.fail(each.message) : each)),
    gates: [],
    problems: [],
    warnings: [],
  };
}

const listed = 'oauthClients: { registrars: [{ url: "https://idp.example/", realm: agents, namespaces: [team-*] }] }';
const at = (url: string) => `identity: { url: "${url}", realm: agents, adminCredentialsSecret: theirs }`;

test('a namespace names no registrar, neither in the list nor by identity.adminCredentialsSecret', () => {
  assert.match(JSON.stringify(parsed('namespace', listed)), /oauthClients\.registrars.*is a platform setting/);
  assert.deepEqual(registrarsOf(layers('', at('https://theirs.example'))), []);
  const [implied] = registrarsOf(
    layers(at('https://idp.example').replace('theirs', 'ours'), at('https://theirs.example')),
  );
  assert.deepEqual(
    [implied?.url, implied?.credentialsSecret, implied?.isImplied],
    ['https://idp.example', 'ours', true],
  );
  assert.deepEqual(registrarsOf(layers(`${at('https://idp.example')}\nclientRegistration: { mode: sidecar }`)), []);
});

for (const [url, namespace, isServed] of [
  ['https://idp.example', 'team-a', true],
  ['https://idp.example//', 'team-a', true],
  ['https://idp.example', 'other', false],
  ['https://idp.example/auth', 'team-a', false],
  ['http://idp.example', 'team-a', false],
] as const) {
  test(`a registrar ${isServed ? 'serves' : 'does not serve'} ${url} in ${namespace}`, () => {
    const all = layers(listed, at(url));
    assert.equal(registrarFor(registrarsOf(all), mergeLayers(all).config, namespace) !== undefined, isServed);
  });
}

for (const [text, problem] of [
  ['registrars: [{ url: "https://a.example" }]', /registrars\[0\]\.realm.*is missing/],
  [
    'registrars: [{ url: "https://a.example", realm: r }, { url: "https://a.example/", realm: r }]',
    /registrars\[1\]\.realm.*has a registrar already/,
  ],
  ['callers: [weather]', /callers\[0\].*NAMESPACE\/WORKLOAD/],
] as const) {
  test(`${text} is refused`, () =>
    assert.match(JSON.stringify(parsed('platform', `oauthClients: { ${text} }`)), problem));
}

test('a registrar changes no hash, and so restarts no pod', () => {
  assert.equal(configHash(layers(listed, 'oauthClients: { callers: [] }'), 'agent'), configHash(layers(''), 'agent'));
});
