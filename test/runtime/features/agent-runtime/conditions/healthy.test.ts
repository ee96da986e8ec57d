/** The condition Healthy: which other condition determines it, and its status. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { agentRuntimeReasons, type DesiredCondition } from '../../../../../runtime/api/conditions.ts';
import { healthy } from '../../../../../runtime/features/agent-runtime/conditions/healthy.ts';

/** Each written as `type status reason`. */
function health(texts: readonly string[], isScaledToZero = false): string {
  const conditions = texts.map((text) => {
    const [type, status, reason] = text.split(' ');
    return { type, status, reason, message: text } as DesiredCondition;
  });
  const { status, reason } = healthy(conditions, isScaledToZero);
  return `${status} ${reason}`;
}

const rows: readonly (readonly [what: string, conditions: readonly string[], says: string])[] = [
  ['all is well', ['Ready True Configured', 'PodsReady True AllReady'], 'True Serving'],
  ['no proxy', ['PodsReady True AllReady', 'TrafficCaptured False ProxyOff'], 'True ProxyOff'],
  ['no sidecar has reported', ['TokensReady Unknown SidecarsSilent'], 'Unknown SidecarsSilent'],
  ['the workload does not exist yet', ['Ready False TargetNotFound'], 'Unknown TargetNotFound'],
  ['a withdrawn audience is still let in', ['PodsInjected False PodsOutdated'], 'False PodsOutdated'],
  ['it answers without an identity', ['SpiffeReady False IdentityMissing'], 'True IdentityMissing'],
  ['strict mutual TLS has no SPIRE', ['Ready False SpiffeUnavailable'], 'False SpiffeUnavailable'],
  ['injection is turned off', ['PodsInjected False InjectionOff'], 'True InjectionOff'],
  [
    'a closed network is why the keys are missing',
    ['TokensReady False IssuerKeysMissing', 'NetworkOpen False CardNotVerified'],
    'False CardNotVerified',
  ],
  [
    'a new pod that fails is why the old ones stay',
    ['PodsInjected False PodsOutdated', 'PodsReady False ImagePullFailed'],
    'False ImagePullFailed',
  ],
  [
    'a warning does not hide that pods are starting',
    ['SpiffeReady False SpiffeUnavailable', 'PodsReady Unknown PodsStarting'],
    'Unknown PodsStarting',
  ],
];
for (const [what, conditions, says] of rows) {
  test(`Healthy: ${what}`, () => assert.equal(health(conditions), says));
}

test('Healthy: a workload scaled to zero is not reported as serving, and its errors are still reported', () => {
  assert.equal(health(['PodsReady True AllReady'], true), 'Unknown NoPods');
  assert.equal(health(['Ready False ConfigInvalid'], true), 'False ConfigInvalid');
});

test('Healthy is never True while Ready or PodsReady is False', () => {
  const all = (['Ready', 'PodsReady'] as const).flatMap((type) =>
    agentRuntimeReasons[type].map((reason) => `${type} False ${reason}`),
  );
  assert.deepEqual(
    all.filter((condition) => health([condition]).startsWith('True')),
    [],
  );
});
