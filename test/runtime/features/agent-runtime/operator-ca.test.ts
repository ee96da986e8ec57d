/** Tests that the operator's CA is written to the ConfigMap that pods mount. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { KubeObject } from '../../../../runtime/engine/types.ts';
import { caBundleOf } from '../../../../runtime/features/agent-runtime/operator-ca.ts';
import { after, observed, planOf } from './fixtures.ts';

test('the CA is written before the label that causes pods, is replaced, and outlives a wiped caBundle', () => {
  const fresh = observed({ authBridge: undefined, operatorCa: 'first' });
  assert.deepEqual(
    planOf(fresh).apply?.map(({ body }) => body.kind),
    ['ConfigMap', 'Deployment'],
  );
  let state = fresh;
  const stored = ['first', 'second', undefined].map((operatorCa) => {
    state = after(state, planOf({ ...state, operatorCa }));
    return state.authBridge?.data?.['operator-ca.crt'];
  });
  assert.deepEqual(stored, ['first', 'second', 'second']);
});

test('the CA is that of the injection webhook', () => {
  const hook = (name: string, pem: string) => ({ name, clientConfig: { caBundle: btoa(pem) } });
  const of = (...webhooks: readonly object[]) => caBundleOf({ webhooks } as unknown as KubeObject);
  assert.equal(of(hook('enrol.rossoctl.io', 'other'), hook('inject.rossoctl.io', 'ours')), 'ours');
  assert.equal(of(hook('inject.rossoctl.io', '')), undefined);
});
