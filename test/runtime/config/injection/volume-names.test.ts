/** The names of injected volumes that are predicted are those that an injection adds, whatever is switched on. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { credentialsSecretName } from '../../../../runtime/api/names.ts';
import { volumeNamesOf } from '../../../../runtime/config/injection/volume-names.ts';
import { judged, weatherRuntime } from '../../features/injection/fixtures.ts';

/** Every combination of seven switches. */
const combinations = Array.from({ length: 128 }, (_, bits) => (bit: number) => (bits >> bit) % 2 === 1);

test('the predicted volumes are those that are added, and the cache keeps volumes of those names', () => {
  let added = 0;
  for (const isOn of combinations) {
    const { decision, components, effective } = judged({
      gates: { envoyProxy: isOn(0), spiffeHelper: isOn(1), clientRegistration: isOn(2) },
      config: {
        clientRegistration: { mode: isOn(3) ? 'sidecar' : 'operator' },
        identity: {
          adminCredentialsSecret: isOn(4) ? 'admin' : '',
          clientAuth: isOn(6) && !isOn(3) ? 'service-account' : 'client-secret',
        },
      },
      runtime: weatherRuntime({ authBridgeMode: isOn(5) ? 'envoy-sidecar' : 'proxy-sidecar' }),
    });
    if (decision.kind !== 'mutate' || components === undefined || effective === undefined) continue;
    const predicted = volumeNamesOf(components, effective.config, credentialsSecretName('team1', 'weather-agent'));
    const names = (decision.object.spec.volumes ?? []).map(({ name }) => name);
    assert.deepEqual(new Set(names), new Set(predicted));
    assert.ok(predicted.every((name) => name.startsWith('rossoctl-')));
    added += 1;
  }
  assert.ok(added > 30, String(added));
});
