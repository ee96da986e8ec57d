/** Decisions while a layer is invalid and its last good values are used. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Layers } from '../../../../runtime/config/layers.ts';
import { configurationOf } from '../../../../runtime/features/agent-runtime/configuration.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { noLayers, observed, planOf, pod, runtime } from './fixtures.ts';
import { edited, layers, reconciled, reconfigured, restarts, settled } from './settled.ts';
import { layerSource } from './situations.ts';

/** An invalid layer with its last good values. */
function broken(of: Observed['runtime'], lastGood: Layers): Observed['configuration'] {
  const message = 'ConfigMap team1/defaults, key config.yaml: line 3: bad';
  const problems = [{ source: layerSource, kind: 'invalid', message }] as const;
  const fallbacks = [`${message}; until this is fixed, new pods are built from its last good values`];
  return configurationOf({ ...noLayers, problems }, of, { ...lastGood, fallbacks });
}

test('with a typo: hashes are unchanged, an edit is still reported, and changes of other layers wait for the fix', () => {
  const good = layers({ mtls: { mode: 'strict' } });
  const first = settled({ layers: good, pods: [pod('a')] });
  const typo = reconciled({ ...first, configuration: broken(first.runtime, good) });
  assert.match(
    typo.runtime.status?.message ?? '',
    /line 3: bad; until this is fixed, new pods are built from its last good values\.$/,
  );
  assert.equal(typo.runtime.status?.phase, 'Error');
  assert.deepEqual(typo.runtime.status?.podSettings, first.runtime.status?.podSettings);
  const edit = edited(typo, { mtlsMode: 'permissive' }, good);
  const reported = reconciled({ ...edit, configuration: broken(edit.runtime, good) });
  assert.deepEqual(reported.runtime.status?.podSettings, {}, 'an edit reaches new pods at once');
  const other = layers({ mtls: { mode: 'strict' }, identity: { realm: 'new' } });
  const changed = {
    ...reported,
    configuration: broken(reported.runtime, other),
    slot: { kind: 'held', leftMs: 1 },
  } as const;
  assert.equal(restarts(changed), false);
  assert.equal(restarts(reconfigured(reconciled(changed), other)), true);
  assert.equal(restarts(reconfigured(reconciled(changed), good)), false, 'fixed, with nothing else changed');
});

test('with a typo a new workload is enrolled with the last good values, and gets the ConfigMap that its pods refer to', () => {
  const of = runtime();
  const plan = planOf(
    observed({ authBridge: undefined, configuration: broken(of, layers({ identity: { realm: 'x' } })) }),
  );
  assert.deepEqual(
    plan.apply?.map(({ body }) => body.kind),
    ['ConfigMap', 'Deployment'],
  );
  const [settings] = plan.apply ?? [];
  assert.match(JSON.stringify(settings?.body['data']), /"KEYCLOAK_REALM":"x"/);
  assert.equal(plan.status?.phase, 'Error');
});
