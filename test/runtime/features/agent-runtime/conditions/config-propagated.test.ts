/**
 * Tests the condition `ConfigPropagated` with the real ledger, and checks that `PodsInjected`, `Healthy` and the
 * `/sidecars` page agree with it.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import { conditionOf } from '../../../../../runtime/api/conditions.ts';
import { versionOf } from '../../../../../runtime/api/sidecar-stream.ts';
import { noLayers } from '../fixtures.ts';
import { createFleet, following } from '../fleet.ts';
import { layers } from '../settled.ts';
import { broken, gates } from '../situations.ts';

const skew = (clockSkewSeconds: number) => layers({ identity: { clockSkewSeconds } });
const audience = { identity: { allowedAudiences: ['weather'] } };
const refusal = { setting: 'CLOCK_SKEW_SECONDS', sentence: 'it is no number' };

test('a live change costs one write and no event, when the last pod has answered', () => {
  const fleet = following();
  fleet.configure(skew(5));
  assert.deepEqual([fleet.pass().status, fleet.pass().afterMs], [undefined, 5_000]);
  fleet.pod('a').answer();
  assert.equal(fleet.pass(1_000).status, undefined);
  fleet.pod('b').answer();
  assert.deepEqual(fleet.pass().events, []);
  assert.equal(fleet.message(), `Version ${fleet.pod('a').has()} of the settings is in force in every pod.`);
  assert.deepEqual([fleet.says('PodsInjected'), fleet.says('Healthy')], ['True AllInjected', 'True Serving']);
});

test('the condition gets the generation of an edit only with the answers, or as Propagating', () => {
  const fleet = following();
  const seen = () => [fleet.says(), conditionOf(fleet.status(), 'ConfigPropagated')?.observedGeneration];
  fleet.edit(audience, { isSent: false });
  fleet.pass();
  assert.deepEqual(seen(), ['True InForce', 1]);
  fleet.pass(5_000);
  assert.deepEqual(seen(), ['False Propagating', 2]);
  assert.equal(
    fleet.message(),
    'The current configuration is not confirmed yet by pods a, b. To see each pod, run: rossoctl proxy-status',
  );
  assert.deepEqual([fleet.says('PodsInjected'), fleet.says('Healthy')], ['True AllInjected', 'Unknown Propagating']);
});

test('Refused names the field, its layer and the pod, once as an event, and ends with a revert', () => {
  const fleet = following();
  fleet.configure(skew(5));
  fleet.pod('a').answer();
  fleet.pod('b').answer({ outcome: 'refused', fault: refusal });
  assert.deepEqual(
    fleet.pass().events?.map(({ type, reason }) => `${type} ${reason}`),
    ['Warning Refused'],
  );
  assert.equal(
    fleet.message(),
    `Version ${fleet.pod('a').has()} of the settings was refused by pod b, where the last good one stays in force: identity.clockSkewSeconds (platform): it is no number. Correct or revert the change. Until then, only changes to audiences, routes and open paths take effect.`,
  );
  assert.equal(fleet.says('Healthy'), 'False Refused');
  assert.deepEqual(fleet.pass().events, []);
  assert.deepEqual(fleet.rows(), ['a in-force current', 'b refused identity.clockSkewSeconds']);
  assert.doesNotMatch(JSON.stringify(fleet.page()), /no number/);
  fleet.configure(noLayers);
  fleet.pod('a').answer();
  fleet.pass();
  assert.equal(fleet.says(), 'True InForce');
});

test('Waiting is reported after five seconds, and blames the field that a derived variable comes from', () => {
  const fleet = createFleet();
  const pods = ['a', 'b', 'c', 'd'].map((name) => fleet.add(name).connect());
  fleet.pass();
  fleet.edit({ identity: { clientRegistration: { provider: 'keycloak', keycloak: { url: 'https://new.test' } } } });
  for (const pod of pods)
    pod.answer({ outcome: 'waiting', fault: { setting: 'JWKS_URL', sentence: 'it refuses connections.' } });
  assert.equal(fleet.pass().status, undefined);
  assert.deepEqual(
    fleet.pass(5_000).events?.map(({ reason }) => reason),
    ['Waiting'],
  );
  assert.match(
    fleet.message(),
    /yet in pods a, b, c and more, .*: a says: spec\.identity\.clientRegistration\.keycloak\.url \(AgentRuntime team1\/weather\): it refuses connections\. Fix that/,
  );
  assert.equal(fleet.says('Healthy'), 'Unknown Waiting');
});

test('every topic counts', () => {
  const fleet = following();
  fleet.wantQuarantine(versionOf({ reason: 'leaks' }));
  fleet.pass();
  fleet.pass(5_000);
  assert.equal(fleet.says(), 'False Propagating');
  fleet.pod('a').answer({ outcome: 'refused', fault: { sentence: 'no' } }, 'quarantine');
  fleet.pass();
  assert.match(fleet.message(), /^Version \w+ of the quarantine was refused by pod a, .*force: no\. /);
  fleet.wantQuarantine(undefined);
  fleet.pass();
  assert.equal(fleet.says(), 'False HeldBack');
});

test('a new pod that was created open does not count as current while the agent is closed', () => {
  const fleet = createFleet();
  fleet.add('a');
  fleet.close('leaks');
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.rows()], ['False Propagating', ['a behind']]);
});

test('a broken layer holds changes back at once, also without pods, and makes no pod outdated that took one before', () => {
  const fleet = following();
  fleet.configure(skew(5));
  for (const name of ['a', 'b']) fleet.pod(name).answer();
  fleet.pass();
  const empty = createFleet();
  for (const each of [fleet, empty]) {
    each.configure(broken('invalid'), skew(5));
    each.pass();
    assert.deepEqual(
      [each.says(), each.says('Healthy'), each.page().obstacle],
      ['False HeldBack', 'False ConfigInvalid', 'ConfigInvalid'],
    );
  }
  assert.equal(fleet.says('PodsInjected'), 'True AllInjected');
  assert.deepEqual(fleet.rows(), ['a held-back', 'b held-back']);
});

test('NewPodsOnly and PodsOutdated name only what the running pods could not take', () => {
  const fleet = following();
  fleet.edit({ ...audience, authBridgeMode: 'proxy-sidecar' });
  for (const name of ['a', 'b']) fleet.pod(name).answer();
  fleet.pass();
  const restart = 'Restart them: kubectl rollout restart deployment/weather-agent -n team1';
  assert.deepEqual(
    [fleet.says(), fleet.message()],
    ['False NewPodsOnly', `Only new pods take the change of authBridgeMode. ${restart}`],
  );
  assert.equal(
    fleet.message('PodsInjected'),
    `Pods of Deployment weather-agent are from before a change of authBridgeMode. ${restart}`,
  );
  assert.deepEqual(fleet.rows(), ['a needs-restart authBridgeMode', 'b needs-restart authBridgeMode']);
});

test('a lost stream is a warning after 30 seconds, and an error as soon as the pod lacks a change', () => {
  const fleet = following();
  fleet.pod('b').disconnect();
  assert.equal(fleet.pass().afterMs, 30_000);
  assert.equal(fleet.says(), 'True InForce');
  assert.deepEqual(
    fleet.pass(30_000).events?.map(({ reason }) => reason),
    ['Disconnected'],
  );
  assert.match(fleet.message(), /^The operator has no connection from pod b\. .* TCP 9444\./);
  assert.deepEqual([fleet.says('Healthy'), fleet.rows()[1]], ['True Disconnected', 'b disconnected current']);
  fleet.edit(audience);
  fleet.pod('a').answer();
  fleet.pass();
  fleet.pass(5_000);
  assert.deepEqual([fleet.says(), fleet.says('Healthy')], ['False Disconnected', 'False PodsOutdated']);
  assert.equal(fleet.rows()[1], 'b disconnected');
});

test('a new pod has 30 seconds to connect, and its successor does not end the report', () => {
  const fleet = createFleet();
  fleet.add('a');
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.rows()], ['True InForce', ['a starting current']]);
  fleet.pass(30_000);
  assert.match(fleet.message(), /^No pod has a connection to the operator\./);
  fleet.remove('a');
  const successor = fleet.add('b');
  assert.deepEqual([fleet.pass().events, fleet.says()], [[], 'False Disconnected']);
  successor.connect();
  fleet.pass();
  assert.equal(fleet.says(), 'True InForce');
});

test('a new pod with earlier settings counts at once, and is outdated only if no pod connects', () => {
  const fleet = createFleet();
  fleet.add('a');
  fleet.pass();
  fleet.edit(audience);
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.says('PodsInjected')], ['False Propagating', 'False PodsOutdated']);
  fleet.add('b').connect();
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.says('PodsInjected')], ['False Propagating', 'True AllInjected']);
});

test('older sidecars leave the agent healthy until they lack a change', () => {
  const fleet = following();
  fleet.add('c', { isOlder: true });
  assert.deepEqual(fleet.pass().events, []);
  assert.deepEqual(
    [fleet.says(), fleet.says('Healthy'), fleet.rows()[2]],
    ['False OlderSidecars', 'True Serving', 'c older current'],
  );
  fleet.edit(audience);
  for (const name of ['a', 'b']) fleet.pod(name).answer();
  fleet.pass();
  assert.deepEqual(
    [fleet.says('Healthy'), fleet.rows()[2]],
    ['False PodsOutdated', 'c older identity.allowedAudiences'],
  );
});

test('after a failover the condition stands while the pods return, but not for an edit, and not for ever', () => {
  const afterFailover = () => {
    const fleet = following();
    fleet.edit(audience);
    for (const name of ['a', 'b']) fleet.pod(name).answer();
    fleet.pass();
    const before = fleet.status();
    fleet.failOver();
    fleet.pass();
    assert.deepEqual(fleet.status(), before);
    assert.deepEqual(fleet.rows(), ['a unheard', 'b unheard']);
    return fleet;
  };
  const edited = afterFailover();
  edited.edit({ mtlsMode: 'strict' });
  edited.pass();
  assert.equal(edited.says(), 'False Propagating');
  const silent = afterFailover();
  silent.pod('a').connect();
  silent.pass(120_000);
  assert.deepEqual(
    [silent.says(), silent.rows()],
    ['False Disconnected', ['a in-force current', 'b disconnected identity.allowedAudiences']],
  );
});

test('during the first rollout the condition changes only together with configuredPods', () => {
  const fleet = createFleet();
  fleet.setRolling(true);
  fleet.pass();
  const before = conditionOf(fleet.status(), 'ConfigPropagated');
  fleet.add('a').connect();
  fleet.add('b', { isOlder: true });
  fleet.pass();
  assert.deepEqual([fleet.says(), conditionOf(fleet.status(), 'ConfigPropagated')], ['True NoPods', before]);
  fleet.remove('b');
  fleet.setRolling(false);
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.status()?.configuredPods], ['True InForce', 1]);
});

test('there is no condition where pods get no proxy', () => {
  const fleet = createFleet(gates({ envoyProxy: false }));
  fleet.add('a');
  fleet.pass();
  assert.deepEqual([fleet.says(), fleet.rows()], ['absent', ['a no-proxy current']]);
});
