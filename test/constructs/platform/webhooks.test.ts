/** How props change the webhook registrations. The golden files of the environments hold them whole. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentPlatformProps } from '../../../constructs/index.ts';
import { one, platform } from '../synthesized.ts';

const injector = (props: Partial<AgentPlatformProps> = {}) =>
  one(platform(props), 'MutatingWebhookConfiguration')['webhooks'];
const validator = (props: Partial<AgentPlatformProps> = {}) =>
  one(platform(props), 'ValidatingWebhookConfiguration')['webhooks'];

test('only enrolment and the two that warn fail open', () => {
  const optional = [...injector(), ...validator()].filter(({ failurePolicy }) => failurePolicy === 'Ignore');
  const [enroller, deletionWarning] = optional;
  assert.equal(optional.length, 3);
  for (const { timeoutSeconds, sideEffects } of optional) assert.deepEqual([timeoutSeconds, sideEffects], [3, 'None']);
  assert.deepEqual(enroller.namespaceSelector, injector()[0].namespaceSelector);
  assert.deepEqual(
    enroller.rules.map(({ resources, operations }: Rule) => [resources, operations]),
    [
      [
        ['deployments', 'statefulsets', 'daemonsets'],
        ['CREATE', 'UPDATE'],
      ],
      [
        ['jobs', 'cronjobs'],
        ['CREATE', 'UPDATE'],
      ],
      [['agentruntimes'], ['CREATE']],
    ],
  );
  assert.equal(enroller.clientConfig.service.path, '/mutate-workloads-enrolment');
  assert.deepEqual(deletionWarning.rules[0].operations, ['DELETE']);
  assert.deepEqual(deletionWarning.rules[0].resources, ['agentruntimes']);
});

interface Rule {
  readonly resources: readonly string[];
  readonly operations: readonly string[];
}

test('the operator’s namespace is excluded under whatever name', () => {
  const [webhook] = injector({ namespace: 'agents-op' });
  assert.ok(webhook.namespaceSelector.matchExpressions[0].values.includes('agents-op'));
});

test('a namespaced install excludes system namespaces too', () => {
  const [webhook] = injector({ watch: { kind: 'namespaced', namespaces: ['team1'] } });
  const [never, only] = webhook.namespaceSelector.matchExpressions;
  assert.equal(never.operator, 'NotIn');
  assert.ok(never.values.includes('kube-system'));
  assert.deepEqual(only, { key: 'kubernetes.io/metadata.name', operator: 'In', values: ['team1'] });
});

test('the operator’s own pods do not carry the type label', () => {
  const { labels } = one(platform(), 'Deployment')['spec'].template.metadata;
  assert.equal(labels['rossoctl.io/type'], undefined);
});

test('the namespace label is required only when the install says so', () => {
  assert.deepEqual(injector({ requireNamespaceLabel: true })[0].namespaceSelector.matchLabels, {
    'rossoctl-enabled': 'true',
  });
  assert.equal(injector()[0].namespaceSelector.matchLabels, undefined);
});

test('namespaced mode limits the webhooks and the type label’s policy, also for a namespace that is added late', () => {
  const objects = platform({ watch: { kind: 'namespaced', namespaces: ['team1'] } }, (made) =>
    made.watchNamespace('team2'),
  );
  const only = { key: 'kubernetes.io/metadata.name', operator: 'In', values: ['team1', 'team2'] };
  const [mutating] = one(objects, 'MutatingWebhookConfiguration')['webhooks'];
  assert.deepEqual(mutating.namespaceSelector.matchExpressions[1], only);
  for (const validating of one(objects, 'ValidatingWebhookConfiguration')['webhooks']) {
    const before = validating.name === 'protection.rossoctl.io' ? [mutating.namespaceSelector.matchExpressions[0]] : [];
    assert.deepEqual(validating.namespaceSelector, { matchExpressions: [...before, only] });
  }
  const policy = (name: string) => one(objects, 'ValidatingAdmissionPolicy', name)['spec'].matchConstraints;
  assert.deepEqual(policy('agent-label-protection').namespaceSelector, { matchExpressions: [only] });
  assert.deepEqual(policy('agent-card-status-protection').namespaceSelector, { matchExpressions: [only] });
  // The verified label is trusted across namespaces, so its policy must cover all of them.
  assert.deepEqual(policy('signature-label-protection').namespaceSelector, {});
});

test('no manifest carries a caBundle, a type label or a hash', () => {
  const objects = platform({ certificates: 'cert-manager', config: {}, featureGates: {} });
  for (const object of objects) {
    assert.equal(JSON.stringify(object).includes('"caBundle":'), false);
    assert.equal(object.metadata.labels?.['rossoctl.io/type'], undefined);
  }
  const template = one(objects, 'Deployment')['spec'].template.metadata;
  assert.equal(template.annotations['rossoctl.io/config-hash'], undefined);
});
