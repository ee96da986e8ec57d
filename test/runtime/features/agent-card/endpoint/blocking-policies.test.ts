/** When a fetch times out, the NetworkPolicies that block the operator are named, unless that is uncertain. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { NetworkPolicy, NetworkPolicyRule } from '../../../../../runtime/api/kubernetes.ts';
import { decide } from '../../../../../runtime/features/agent-card/decide.ts';
import { blockingAdvice } from '../../../../../runtime/features/agent-card/endpoint/blocking-policies.ts';
import { fetchStatus, now, observed } from '../card-fixtures.ts';

type Spec = Partial<NonNullable<NetworkPolicy['spec']>>;

const policy = (name: string, spec: Spec = {}): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { namespace: 'team1', name },
  spec: { podSelector: {}, policyTypes: ['Ingress'], ...spec },
});
const asked = { namespace: 'team1', labels: { app: 'weather' }, port: 8080, operatorNamespace: 'rossoctl-system' };
const advice = (...policies: readonly NetworkPolicy[]) => blockingAdvice(policies, asked);

const remedy =
  'add one that admits pods with app.kubernetes.io/name=rossoctl-operator,app.kubernetes.io/component=operator of namespace rossoctl-system to port 8080.';

test('policies that block the operator are named, with the rule to add', () => {
  assert.equal(advice(policy('default-deny')), `NetworkPolicy default-deny does not let the operator in: ${remedy}`);
  const kompose = policy('default', {
    podSelector: { matchLabels: { app: 'weather' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { app: 'weather' } } }] }],
  });
  assert.equal(advice(policy('deny'), kompose), `NetworkPolicies default, deny do not let the operator in: ${remedy}`);
});

const operator = { matchLabels: { 'app.kubernetes.io/name': 'rossoctl-operator' } };
const named = (name: string) => ({ matchLabels: { 'kubernetes.io/metadata.name': name } });
const rules: readonly (readonly [what: string, rule: NetworkPolicyRule, isKeptOut: boolean])[] = [
  ['everybody', {}, false],
  ['everybody on its port', { ports: [{ port: 8080 }] }, false],
  ['everybody on ports around it', { ports: [{ port: 8000, endPort: 9000 }] }, false],
  ['everybody on another port', { ports: [{ port: 9090 }] }, true],
  ['everybody by UDP', { ports: [{ protocol: 'UDP', port: 8080 }] }, true],
  ['a port by its name, which may be this one', { ports: [{ port: 'http' }] }, false],
  ['pods of its own namespace', { from: [{ podSelector: {} }] }, true],
  ['pods of all namespaces', { from: [{ namespaceSelector: {} }] }, false],
  ['the operator’s namespace', { from: [{ namespaceSelector: named('rossoctl-system') }] }, false],
  ['another namespace', { from: [{ namespaceSelector: named('ingress') }] }, true],
  [
    'namespaces by labels that are not known here',
    { from: [{ namespaceSelector: { matchLabels: { team: 'a' } } }] },
    false,
  ],
  ['the operator', { from: [{ namespaceSelector: named('rossoctl-system'), podSelector: operator }] }, false],
  ['others of its namespace', { from: [{ namespaceSelector: {}, podSelector: { matchLabels: { app: 'x' } } }] }, true],
  ['addresses, which may be its own', { from: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }, false],
];
for (const [what, rule, isKeptOut] of rules) {
  test(`a policy that admits ${what}: ${isKeptOut ? 'named' : 'nothing is reported'}`, () => {
    assert.equal(advice(policy('deny'), policy('some', { ingress: [rule] })) !== undefined, isKeptOut);
  });
}

test('policies for other pods, and egress policies, block nothing', () => {
  assert.equal(advice(), undefined);
  assert.equal(advice(policy('other', { podSelector: { matchLabels: { app: 'storm' } } })), undefined);
  assert.equal(advice(policy('egress', { policyTypes: ['Egress'] })), undefined);
});

test('the hint follows the fetch error in the Synced condition', () => {
  const failure = { reason: 'Timeout', message: 'http://10.0.0.1:8080/ gave no complete answer within 10 s' } as const;
  const plan = decide(
    observed({
      fetchStatus: { ...fetchStatus, isAnswered: false, failure },
      blockingAdvice: advice(policy('default-deny')),
    }),
    now,
  );
  const synced = plan.status?.conditions?.find(({ type }) => type === 'Synced');
  assert.deepEqual(
    [synced?.reason, synced?.message],
    ['Timeout', `${failure.message}. NetworkPolicy default-deny does not let the operator in: ${remedy}`],
  );
});
