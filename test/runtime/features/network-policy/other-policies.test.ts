/** Foreign NetworkPolicies for the same pods: the condition reports their combined effect, and what each one allows. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { NetworkPolicy } from '../../../../runtime/api/kubernetes.ts';
import { decide } from '../../../../runtime/features/network-policy/decide.ts';
import { operatorPods, verifiedAgents } from '../../../../runtime/features/network-policy/peers.ts';
import { card, foreignPolicy, now, observed } from './fixtures.ts';

type Spec = Partial<NonNullable<NetworkPolicy['spec']>>;

const other = (name: string, spec: Spec): NetworkPolicy => ({
  ...foreignPolicy(name),
  spec: { podSelector: {}, policyTypes: ['Ingress'], ...spec },
});

function condition(others: readonly NetworkPolicy[], isVerified = false): readonly string[] {
  const of = isVerified ? { card: card({ verified: 'True' }) } : {};
  const [said] = decide(observed({ ...of, others }), now).status?.conditions ?? [];
  return [`${said?.status}/${said?.reason}`, said?.message ?? ''];
}

const closed =
  'NetworkPolicy weather-signature-policy lets Deployment weather reach DNS and the operator alone, and admits no other callers: there is no verdict on its card yet.';
const opened = (by: string) => `${closed} The network is still not closed, because policies add up: ${by}.`;

const allowAll = other('allow-all', { policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] });
const web = { matchLabels: { app: 'web' } };

const opening: readonly (readonly [what: string, others: readonly NetworkPolicy[], by: string])[] = [
  ['everything', [allowAll], 'NetworkPolicy allow-all also admits everybody and lets it reach everything'],
  [
    'its namespace',
    [other('same-namespace', { ingress: [{ from: [{ podSelector: {} }] }] })],
    'NetworkPolicy same-namespace also admits all pods of its namespace',
  ],
  [
    'some pods on some ports',
    [
      other('scrape', {
        ingress: [
          { from: [{ namespaceSelector: web, podSelector: web }], ports: [{ port: 9090 }, { port: 'metrics' }] },
        ],
      }),
    ],
    'NetworkPolicy scrape also admits pods with app=web of namespaces with app=web on port 9090, metrics',
  ],
  [
    'addresses',
    [other('lb', { ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.0/8' } }, { ipBlock: { cidr: '0.0.0.0/0' } }] }] })],
    'NetworkPolicy lb also admits 10.0.0.0/8, everybody',
  ],
  [
    'several, in the order of their names',
    ['d', 'c', 'b', 'a'].map((name) => other(name, { ingress: [{}] })),
    'NetworkPolicy a also admits everybody, NetworkPolicy b also admits everybody, NetworkPolicy c also admits everybody and 1 more do',
  ],
];
for (const [what, others, by] of opening) {
  test(`closed, and another policy opens ${what}`, () => {
    assert.deepEqual(condition(others), ['False/Restrictive', opened(by)]);
  });
}

const dns = [{ ports: [{ protocol: 'UDP', port: 53 } as const] }];
const harmless: readonly (readonly [what: string, policy: NetworkPolicy])[] = [
  ['denies by default', other('default-deny', { policyTypes: ['Ingress', 'Egress'] })],
  ['opens DNS', other('dns', { policyTypes: ['Egress'], egress: dns })],
  ['admits the operator', other('operator', { ingress: [{ from: [operatorPods('rossoctl-system')] }] })],
  ['names rules of a direction that it is not about', other('odd', { policyTypes: ['Egress'], ingress: [{}] })],
];
for (const [what, policy] of harmless) {
  test(`closed, and another policy ${what}`, () => assert.deepEqual(condition([policy]), ['True/Restrictive', closed]));
}

test('open: what other policies allow in addition is reported, and changes nothing', () => {
  const own = 'NetworkPolicy weather-signature-policy opens Deployment weather to verified agents';
  assert.deepEqual(condition([], true), ['True/Permissive', `${own}.`]);
  assert.deepEqual(condition([other('agents', { ingress: [{ from: [verifiedAgents] }] })], true), [
    'True/Permissive',
    `${own}.`,
  ]);
  assert.deepEqual(condition([allowAll], true), [
    'True/Permissive',
    `${own}; NetworkPolicy allow-all also admits everybody.`,
  ]);
});
