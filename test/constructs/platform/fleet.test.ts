/** The objects of the fleet page: what the props leave out, and how far the viewer account's rights reach. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { AgentNamespace, AgentPlatform } from '../../../constructs/index.ts';
import { one, platform, type Synthesized, synthesized, testRefusedProps } from '../synthesized.ts';

const ofFleet = (objects: readonly Synthesized[]) =>
  objects
    .filter(({ metadata }) => metadata.name.startsWith('rossoctl-fleet'))
    .map(({ kind, metadata }) => `${kind} ${metadata.namespace ?? '-'}/${metadata.name}`);

test('fleet: false leaves out its objects and the operator’s right to review rights', () => {
  const objects = platform({ fleet: false });
  assert.deepEqual(ofFleet(objects), []);
  assert.doesNotMatch(JSON.stringify(objects), /"subjectaccessreviews"/);
});

test('its Service leads where that of the webhooks does', () => {
  const objects = platform({ webhookPort: 10250 });
  const [own, webhooks] = ['rossoctl-fleet', 'rossoctl-webhook'].map((name) => one(objects, 'Service', name)['spec']);
  assert.deepEqual([own.selector, own.ports[0].targetPort], [webhooks.selector, webhooks.ports[0].targetPort]);
});

test('in namespaced mode the viewer has rights in each watched namespace, and none in the cluster', () => {
  const objects = synthesized((chart) => {
    const watch = { kind: 'namespaced', namespaces: ['a'] } as const;
    new AgentPlatform(chart, 'blue', { image: 'example.test/rossoctl:1', instance: 'blue', watch }).watchNamespace('b');
  });
  assert.deepEqual(
    ofFleet(objects).filter((name) => name.includes('Binding')),
    ['RoleBinding a/rossoctl-fleet-viewer-all-blue', 'RoleBinding b/rossoctl-fleet-viewer-all-blue'],
  );
});

test('a namespace that is managed elsewhere gets the team’s account only on request', () => {
  const count = (props: object) =>
    ofFleet(synthesized((chart) => new AgentNamespace(chart, 'a', { name: 'a', ...props }))).length;
  const rows = [{}, { fleetViewer: false }, { create: false }, { create: false, fleetViewer: true }];
  assert.deepEqual(rows.map(count), [4, 0, 0, 4]);
});

test('the kubelet expands nothing in the URL of traces', () => {
  const objects = platform({ fleet: { traceUrl: 'https://t.example/$(POD_IP)/{traceId}' } });
  assert.partialDeepStrictEqual(one(objects, 'Deployment')['spec'].template.spec.containers[0].env, [
    { name: 'ROSSOCTL_TRACE_URL', value: 'https://t.example/$$(POD_IP)/{traceId}' },
  ]);
});

testRefusedProps('AgentPlatform', platform, [
  [{ fleet: true }, /fleet: true is not allowed/],
  [{ fleet: { traceUrl: 'https://t.example/' } }, /fleet\.traceUrl: .*with \{traceId\} in it/],
  [{ fleet: { traceUrl: 'javascript:{traceId}' } }, /fleet\.traceUrl: /],
]);
