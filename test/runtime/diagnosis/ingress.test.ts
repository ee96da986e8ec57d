/** What `rossoctl status` makes of a team's own NetworkPolicies. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { NetworkPolicy, Pod } from '../../../runtime/api/kubernetes.ts';
import { labels, operatorPodLabels } from '../../../runtime/api/names.ts';
import { ingressTroubles } from '../../../runtime/diagnosis/ingress.ts';

const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { labels: { app: 'a' } }, spec: { containers: [] } };
const policy = (spec: object = {}, own: Readonly<Record<string, string>> = {}): NetworkPolicy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'p', labels: own },
  spec: { podSelector: {}, policyTypes: ['Ingress'], ...spec },
});
const admitting = (matchLabels: object) => policy({ ingress: [{ from: [{ podSelector: { matchLabels } }] }] });

const rows: readonly (readonly [what: string, policies: readonly NetworkPolicy[], severity: string | undefined])[] = [
  ['deny by default', [policy()], 'error'],
  ['the operator alone is admitted', [policy(), admitting(operatorPodLabels)], 'error'],
  ['the health port alone is open', [policy({ ingress: [{ ports: [{ port: 'rossoctl-health' }] }] })], 'error'],
  ['some callers are admitted', [policy(), admitting({ app: 'web' })], 'note'],
  ['everybody is admitted', [policy(), policy({ ingress: [{}] })], undefined],
  ['other pods are closed', [policy({ podSelector: { matchLabels: { app: 'b' } } })], undefined],
  ['egress alone is closed', [policy({ policyTypes: ['Egress'] })], undefined],
  ['the operator’s own policy', [policy({}, { [labels.policyType]: 'identity-verification' })], undefined],
];
for (const [what, policies, severity] of rows) {
  test(`ingress: ${what}`, () => assert.equal(ingressTroubles([pod], policies)[0]?.severity, severity));
}
