/** The last good configuration: what pods are built from after a bad edit, in the process that saw the good one and in one that starts later. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfigMap } from '../../../runtime/api/kubernetes.ts';
import { configMaps } from '../../../runtime/api/names.ts';
import { configHash } from '../../../runtime/config/config-hash.ts';
import { namespaceText, platformData } from '../../../runtime/config/last-good.ts';
import { mergeLayers } from '../../../runtime/config/merge.ts';
import type { Reader } from '../../../runtime/engine/types.ts';
import { cache, layerReader, operatorNamespace } from './config-cache.ts';
import { defaultsConfigMap, platformConfigMap } from './layer-values.ts';

const good = { 'config.yaml': 'identity: {realm: team1}' };
const bad = { 'config.yaml': 'identity: {realn: team1}' };
const platform = (text: string) => platformConfigMap({ data: { 'config.yaml': text } });
const gates = (text: string) =>
  platformConfigMap({ name: 'rossoctl-feature-gates', data: { 'feature-gates.yaml': text } });
const defaults = (text: string) => defaultsConfigMap({ data: { 'config.yaml': text } });

/** The last good values that the operator would store for these ConfigMaps and files, in its own namespace and in team1. */
function stored(configMapsThen: readonly ConfigMap[], ...files: readonly string[]): readonly ConfigMap[] {
  const reader = layerReader(...files);
  const then = cache(...configMapsThen);
  return [
    platformConfigMap({ name: configMaps.lastGood.name, data: platformData(reader.readPlatform(then)) }),
    platformConfigMap({
      namespace: 'team1',
      name: configMaps.authBridge.name,
      data: { [configMaps.authBridge.lastGood]: namespaceText(reader.read(then, 'team1')) },
    }),
  ];
}

/** A process that starts now. */
function started(now: readonly ConfigMap[], ...files: readonly string[]) {
  const layers = layerReader(...files).lastGood(cache(...now), 'team1');
  return { ...layers, effective: mergeLayers(layers), hash: configHash(layers, 'agent') };
}

test('lastGood keeps the last valid values of the same object; read reports the problem', () => {
  const reader = layerReader();
  const at = (resourceVersion: string, data: Record<string, string>, uid = 'u') =>
    cache(defaultsConfigMap({ uid, resourceVersion, data }));
  const hash = configHash(reader.read(at('1', good), 'team1'), 'agent');
  const afterEdit = reader.lastGood(at('2', bad), 'team1');
  assert.deepEqual([afterEdit.problems, configHash(afterEdit, 'agent')], [[], hash]);
  assert.equal(reader.read(at('2', bad), 'team1').problems.length, 1);
  assert.equal(reader.lastGood(at('3', {}), 'team1').problems.length, 0, 'a key that went missing');
  assert.deepEqual(reader.lastGood(cache(), 'team1').config, [], 'a ConfigMap that was deleted sets nothing');
  assert.deepEqual(
    reader.lastGood(at('4', { 'config.yaml': '' }), 'team1').config[0]?.values,
    {},
    'emptied on purpose',
  );
});

test('when layers contradict each other, lastGood keeps the last consistent values and the current gates', () => {
  const reader = layerReader();
  const at = (resourceVersion: string, text: string, gate: string) =>
    cache(
      platformConfigMap({ uid: 'p', resourceVersion, data: { 'config.yaml': text } }),
      platformConfigMap({
        name: 'rossoctl-feature-gates',
        uid: 'g',
        resourceVersion,
        data: { 'feature-gates.yaml': `globalEnabled: ${gate}` },
      }),
    );
  const before = reader.lastGood(at('1', 'proxy: {adminPort: 20000}', 'true'), 'team1');
  const conflict = at('2', 'proxy: {adminPort: 15123}', 'false');
  const after = reader.lastGood(conflict, 'team1');
  assert.deepEqual([after.config, after.problems], [before.config, []]);
  assert.deepEqual(after.gates[0]?.values, { globalEnabled: false }, 'the kill switch works at once');
  assert.equal(reader.read(conflict, 'team1').problems.length, 1);
  assert.equal(
    reader.lastGood(conflict, 'team2').problems.length,
    1,
    'never agreed in this namespace, and nothing is kept',
  );
});

test('lastGood of a file', () => {
  const reader = layerReader('mtls: {mode: strict}');
  const { path } = reader.configFile.current;
  const before = reader.lastGood(cache(), 'team1');
  reader.configFile.current = { path, text: 'mtls: {mode: [' };
  assert.deepEqual(reader.lastGood(cache(), 'team1').config, before.config);
  assert.equal(reader.read(cache(), 'team1').problems[0]?.source.where, `file ${path}`);
});

test('lastGood learns of a good value that another namespace read in between', () => {
  const reader = layerReader('mtls: {mode: [');
  const { path } = reader.configFile.current;
  assert.equal(reader.lastGood(cache(), 'team1').problems.length, 1);
  reader.configFile.current = { path, text: 'mtls: {mode: strict}' };
  reader.read(cache(), 'team2');
  reader.configFile.current = { path, text: 'mtls: {mode: [' };
  assert.equal(reader.lastGood(cache(), 'team1').problems.length, 0);
});

/** Everything set somewhere, each layer with values of its own. */
const then = [
  platform('mtls: {mode: strict}\nproxy: {uid: 1400}'),
  gates('injectTools: true'),
  defaults('identity: {realm: team1, allowedAudiences: [a]}'),
];
const files = ['trace: {endpoint: "file:4317"}', 'skillDiscovery: true'] as const;
const whole = started(then, ...files);

const typos: readonly (readonly [what: string, now: readonly ConfigMap[], files: readonly string[]])[] = [
  ['the mounted file', then, ['trace: {endpiont: x}', files[1]]],
  ['the mounted gates', then, [files[0], 'skillDiscovery: "true"']],
  ['the platform’s ConfigMap', [platform('mtls: {mode: strcit}'), ...then.slice(1)], files],
  ['its key', [platformConfigMap({ data: { 'config.yml': '' } }), ...then.slice(1)], files],
  ['a port that is taken', [platform('proxy: {adminPort: 15123}'), ...then.slice(1)], files],
  ['the feature gates', [then[0] as ConfigMap, gates('globalEnabled: "false"'), then[2] as ConfigMap], files],
  ['the defaults of the namespace', [...then.slice(0, 2), defaults('identity: {realn: x}')], files],
  [
    'defaults that contradict the platform',
    [...then.slice(0, 2), defaults('resources: {envoyProxy: {requests: {memory: 1Gi}}}')],
    files,
  ],
  ['all of them', [platform('['), gates('['), defaults('[')], ['[', '[']],
];

for (const [what, now, text] of typos) {
  test(`a typo in ${what}: a process that starts after it builds pods as before, with a warning`, () => {
    const after = started([...now, ...stored(then, ...files)], ...text);
    assert.deepEqual(after.problems, []);
    assert.deepEqual(after.effective.config, whole.effective.config);
    assert.deepEqual(after.effective.gates, whole.effective.gates);
    assert.equal(after.hash, whole.hash);
    assert.ok((after.fallbacks?.length ?? 0) > 0);
    for (const sentence of after.fallbacks ?? [])
      assert.match(sentence, /until this is fixed, new pods are built from its last good values$/);
  });
}

test('a change of the platform that contradicts the defaults of a namespace leaves that namespace as it was', () => {
  const route = 'tokenExchange: {routes: [{host: a.test, audience: a, mtls: required}]}';
  const before = [platform('identity: {realm: one}'), defaults(route)];
  const change = platform('identity: {realm: two}\nmtls: {mode: disabled}\nproxy: {uid: 1500}');
  const { effective, problems } = started([change, defaults(route), ...stored(before)]);
  assert.deepEqual(problems, []);
  const { mtls, identity, proxy, tokenExchange } = effective.config;
  assert.deepEqual([mtls.mode, identity.realm, tokenExchange.routes.length], ['permissive', 'one', 1]);
  assert.equal(proxy.uid, 1500, 'what only the platform may set is as it is now');
});

test('a layer that is invalid from its creation sets nothing', () => {
  const none = stored([]);
  for (const now of [
    platform('mtls: {mode: strcit}'),
    gates('globalEnabled: "false"'),
    defaults('mtls: {mode: strcit}'),
  ]) {
    const { problems, fallbacks = [], effective } = started([now, ...none]);
    assert.deepEqual(problems, []);
    assert.match(fallbacks.join(), /as if it were not there, because it has no earlier valid values$/);
    assert.deepEqual([effective.config.mtls.mode, effective.gates.globalEnabled], ['permissive', true]);
  }
  const first = started([defaults('mtls: {mode: strcit}')]);
  assert.deepEqual([first.problems, first.fallbacks?.length], [[], 1], 'in a namespace without agents so far');
});

test('a kill switch that was on stays on through a typo, and works at once while another layer has one', () => {
  const off = [gates('globalEnabled: false')];
  assert.equal(started([gates('globalEnabeld: false'), ...stored(off)]).effective.gates.globalEnabled, false);
  const others = [platform('['), gates('globalEnabled: false'), defaults('['), ...stored(then)];
  assert.equal(started(others).effective.gates.globalEnabled, false);
});

test('the problem remains if no values are stored or the cache cannot be read', () => {
  const broken = platform('mtls: {mode: strcit}');
  assert.equal(started([broken]).problems.length, 1);
  const settings = platformConfigMap({ namespace: 'team1', name: configMaps.authBridge.name, data: { ISSUER: 'x' } });
  assert.equal(started([defaults('['), settings]).problems.length, 1, 'as an earlier release, or a person, made it');
  const all = cache(defaults('['), ...stored(then));
  const isKept = (name: string | undefined) => name === configMaps.authBridge.name || name === configMaps.lastGood.name;
  const unsynced: Reader = {
    ...all,
    get: (watch, key) => {
      if (isKept(watch.name)) throw Object.assign(new Error('its first list is not complete'), { code: 'NOT_SYNCED' });
      return all.get(watch, key);
    },
  };
  assert.equal(layerReader().lastGood(unsynced, 'team1').problems.length, 1);
});

test('a tenant who edits the stored values of its namespace gains nothing beyond namespace defaults', () => {
  const forged = (text: string) =>
    platformConfigMap({
      namespace: 'team1',
      name: configMaps.authBridge.name,
      data: { [configMaps.authBridge.lastGood]: text },
    });
  const [own] = stored([platform('proxy: {uid: 1400}')]);
  const at = (text: string) => started([platform('proxy: {uid: 1400}'), defaults('['), own as ConfigMap, forged(text)]);
  assert.equal(at('{"mtls":{"mode":"disabled"}}').effective.config.mtls.mode, 'disabled');
  for (const text of [
    '{"proxy":{"uid":0}}',
    '{"images":{"proxyInit":"evil/image:1"}}',
    '{"globalEnabled":false}',
    '[',
  ]) {
    const { problems, effective } = at(text);
    assert.equal(problems.length, 1, text);
    assert.equal(effective.config.proxy.uid, 1400);
  }
});

test('the stored values of a layer stay while it is invalid, and are deleted with it', () => {
  const data = (now: readonly ConfigMap[], before?: Readonly<Record<string, string>>) =>
    platformData(layerReader().readPlatform(cache(...now)), before);
  const first = data([platform('mtls: {mode: strict}'), gates('injectTools: true')]);
  assert.deepEqual(Object.values(first).sort(), ['{"injectTools":true}', '{"mtls":{"mode":"strict"}}']);
  for (const key of Object.keys(first)) assert.match(key, /^[-._A-Za-z0-9]{1,253}$/);
  const second = data([platform('['), gates('injectTools: false')], first);
  assert.deepEqual(Object.values(second).sort(), ['{"injectTools":false}', '{"mtls":{"mode":"strict"}}']);
  assert.deepEqual(data([], second), {});
  assert.ok(Object.keys(first)[0]?.includes(operatorNamespace));
});
