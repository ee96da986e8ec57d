/** Which identity may sign a card, according to the card and the install. */

import assert from 'node:assert/strict';
import test from 'node:test';
import {
  type BindingPolicy,
  bindingPolicyOf,
  expectedIdentity,
} from '../../../../../runtime/features/agent-card/verification/identity-binding.ts';
import { bindingOf as verdictOn } from '../../../../../runtime/signature/binding.ts';
import { parseSpiffeId } from '../../../../../runtime/signature/x509/spiffe-id.ts';
import { card, workload } from '../card-fixtures.ts';

function admits(binding: BindingPolicy, text: string): boolean {
  const id = parseSpiffeId(text);
  assert.ok(id !== undefined);
  return verdictOn(id, expectedIdentity(binding)).reason === 'Bound';
}

test('an identity is admitted as the card’s binding says', () => {
  const install = { trustDomain: { name: 'cluster.local' }, scope: 'trustDomain' } as const;
  const tight = { ...install, scope: 'workload' } as const;
  const own = 'spiffe://cluster.local/ns/team1/sa/default';
  const rows: readonly (readonly [ReturnType<typeof bindingPolicyOf>, string, boolean])[] = [
    [bindingPolicyOf(card(), workload(), install), 'spiffe://cluster.local/anybody', true],
    [bindingPolicyOf(card(), workload(), install), 'spiffe://cluster.local.evil/anybody', false],
    [bindingPolicyOf(card({ identityBinding: { scope: 'workload' } }), workload(), install), own, true],
    [bindingPolicyOf(card({ identityBinding: { scope: 'workload' } }), workload(), install), `${own}2`, false],
    [
      bindingPolicyOf(card({ identityBinding: { scope: 'workload' } }), workload(undefined, 'robot'), install),
      own,
      false,
    ],
    [bindingPolicyOf(card({ identityBinding: { trustDomain: 'other.test' } }), workload(), install), own, false],
    [bindingPolicyOf(card(), workload(), { ...install, trustDomain: { unknown: 'why' } }), own, false],
    [bindingPolicyOf(card(), workload(), tight), own, true],
    [bindingPolicyOf(card(), workload(), tight), `${own}2`, false],
    [bindingPolicyOf(card({ identityBinding: { strict: false } }), workload(), tight), `${own}2`, false],
    [bindingPolicyOf(card({ identityBinding: { scope: 'trustDomain' } }), workload(), tight), `${own}2`, true],
  ];
  for (const [binding, id, is] of rows) assert.equal(admits(binding, id), is, `${id} ${JSON.stringify(binding)}`);
});
