/** A new pod of a closed agent starts closed, or not at all. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { labels } from '../../../../runtime/api/names.ts';
import { agentPod, containerOf, envOf, injectedPod, judged, proxySidecar, type SnapshotParts } from './fixtures.ts';

const quarantine = 'leaks $(POD_NAME)';
const variableOf = (parts: SnapshotParts) => envOf(containerOf(injectedPod(parts), 'envoy-proxy'))['QUARANTINE'];

test('the proxy gets the reason as a literal, whatever the application sets; that of an open agent gets none', () => {
  const pod = agentPod({ container: { env: [{ name: 'QUARANTINE', value: '' }] } });
  assert.equal(variableOf({ pod, quarantine }), 'leaks $$(POD_NAME)');
  assert.equal(variableOf({ pod }), undefined);
});

test('only a closed proxy gets a second argument, with which the image of an earlier release does not start', () => {
  const argsOf = (parts: SnapshotParts) => containerOf(injectedPod(parts), 'envoy-proxy').args;
  assert.deepEqual(argsOf({ quarantine }), ['envoy-proxy', '--require-quarantine-support']);
  assert.deepEqual(argsOf({}), ['envoy-proxy']);
});

for (const isAddedAtAdmission of [true, false]) {
  test(`a second call lets the closed pod pass, ${isAddedAtAdmission ? 'unchecked' : 'checked'}`, () => {
    const { decision } = judged({ pod: injectedPod({ quarantine }), isAddedAtAdmission, quarantine });
    assert.deepEqual([decision.kind, decision.reason], ['allow', 'AlreadyInjected']);
  });
}

test('a template that has the variable is no proof with another tag of the image, nor does an open agent keep it', () => {
  const older = { images: { envoyProxy: 'example.test/proxy:1' } };
  const pod = injectedPod({ quarantine, config: older });
  const config = { images: { envoyProxy: 'example.test/proxy:2' } };
  assert.equal(judged({ pod, config, quarantine }).decision.reason, 'Quarantined');
  assert.equal(judged({ pod, config }).decision.reason, 'MarkerForged');
});

const refused: readonly (readonly [string, SnapshotParts])[] = [
  ['whose template has our containers', { pod: injectedPod() }],
  ['whose template has them, and no AgentRuntime', { pod: injectedPod({ quarantine }), runtime: undefined }],
  ['that was injected as an open one earlier in the request', { pod: injectedPod(), isAddedAtAdmission: true }],
  ['that switches the proxy off', { pod: agentPod({ labels: { [labels.envoyProxyInject]: 'false' } }) }],
  ['that opts out', { pod: agentPod({ labels: { [labels.inject]: 'disabled' } }) }],
  ['in mode proxy-sidecar', { runtime: proxySidecar }],
  ['without an AgentRuntime', { runtime: undefined }],
  ['where the gate of the proxy is off', { gates: { envoyProxy: false } }],
];

for (const [sentence, parts] of refused) {
  test(`a pod ${sentence} is refused while its agent is closed, and only then`, () => {
    const { decision } = judged({ ...parts, quarantine });
    assert.deepEqual([decision.kind, decision.reason], ['deny', 'Quarantined']);
    assert.notEqual(judged(parts).decision.kind, 'deny');
  });
}
