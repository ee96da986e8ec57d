/** From where the operator fetches keys, and which pods it hands them to. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { keySourceOf } from '../../../runtime/api/sidecar-stream.ts';
import type { Layers } from '../../../runtime/config/layers.ts';
import { configWatches } from '../../../runtime/config/read.ts';
import type { PartialConfig } from '../../../runtime/config/schema/platform.ts';
import type { Reader } from '../../../runtime/engine/types.ts';
import { type Observing, observe } from '../../../runtime/features/sidecar-stream/observe.ts';
import { keyAddressesOf } from '../../../runtime/operator/issuer-keys.ts';
import { enrolledPods } from '../../../runtime/workload/watches.ts';
import { runtimeFor, workload } from '../../support/workload-objects.ts';

const platform: PartialConfig = {
  identity: { url: 'https://idp.example', realm: 'main' },
  oauthClients: { registrars: [{ url: 'https://idp.example', realm: 'team' }] },
};
const certs = (realm: string) => `https://idp.example/realms/${realm}/protocol/openid-connect/certs`;

const layersWith = (namespace: PartialConfig): Layers => ({
  config: [
    { source: { layer: 'platform', where: 'platform' }, values: platform },
    { source: { layer: 'namespace', where: 'namespace' }, values: namespace },
  ],
  gates: [],
  problems: [],
  warnings: [],
});

test("the operator fetches the keys of the platform's realm and of its registrars, whatever a namespace sets", () => {
  const addresses = keyAddressesOf(layersWith({ identity: { jwksUrl: 'https://own.example/keys', ca: 'own' } }));
  assert.deepEqual(
    [...addresses.values()],
    ['main', 'team'].map((realm) => ({ url: certs(realm), authorities: '' })),
  );
});

function keysFor(namespace: PartialConfig, takesKeys = true): string | undefined {
  const runtime = runtimeFor(workload('StatefulSet', 'team1', 'weather'));
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'weather', uid: 'set', controller: true };
  const who = { namespace: 'team1', name: 'weather-0', uid: 'pod' };
  const pod = { metadata: { ...who, ownerReferences: [owner] } };
  const reader = { get: (watch: unknown) => (watch === enrolledPods ? pod : undefined), list: () => [runtime] };
  const fetched = ['main', 'team'].map((realm) => ({
    source: keySourceOf(certs(realm), ''),
    keySet: realm,
    fetchedMs: 0,
  }));
  const layers = layersWith(namespace);
  const broken = { source: { layer: 'platform', where: 'platform' }, kind: 'invalid', message: 'a typo' } as const;
  const by: Observing = {
    layers: { read: () => ({ ...layers, problems: [broken] }), lastGood: () => layers },
    watches: configWatches('rossoctl-system'),
    issuerKeys: { current: new Map(fetched.map((keys) => [keys.source, keys])), subscribe: () => () => {} },
  };
  const observed = observe({ ...who, level: 2, takesKeys }, reader as unknown as Reader, by);
  assert.ok('runtime' in observed);
  return observed.keys?.keySet;
}

test('a pod is handed only the keys of its own address and authorities, also while a layer is invalid', () => {
  assert.deepEqual([keysFor({}), keysFor({ identity: { realm: 'team' } })], ['main', 'team']);
  for (const identity of [{ realm: 'other' }, { jwksUrl: 'https://own.example/keys' }, { ca: 'own' }]) {
    assert.equal(keysFor({ identity }), undefined, JSON.stringify(identity));
  }
});

test('a sidecar of an earlier release is handed no keys', () => {
  assert.equal(keysFor({}, false), undefined);
});
