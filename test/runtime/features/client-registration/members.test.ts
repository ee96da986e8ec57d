/** Which client the registrations of one identity ask for, and which audiences the called side allows. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Listing, OwnClient } from '../../../../runtime/features/client-registration/provider.ts';
import { consents } from '../../../../runtime/features/client-registration/realm/consent.ts';
import { createMembers } from '../../../../runtime/features/client-registration/realm/members.ts';
import type { Registration } from '../../../../runtime/features/client-registration/registration.ts';
import { clientOf, registrationOf } from './fixtures.ts';

for (const [what, callersOfEach, caller, expected] of [
  ['a dot stands for the namespace of the called workload', [['./*']], 'tools/any', true],
  ['a dot stands for no other namespace', [['./*']], 'team/any', false],
  ['a glob matches the namespace and the name', [['te*/wea*']], 'team/weather', true],
  ['the name must match too', [['team/news']], 'team/weather', false],
  ['one matching glob is enough', [['x/y', 'team/*']], 'team/weather', true],
  ['an empty list allows nobody', [[]], 'tools/any', false],
  ['every workload of a shared client must consent', [['*/*'], ['./*']], 'team/weather', false],
  ['a client without workloads allows nobody', [], 'tools/any', false],
] as const) {
  test(`consent: ${what}`, () => {
    const callees = callersOfEach.map((callers) => registrationOf('tools/search', { callers }));
    assert.equal(consents(callees, registrationOf(caller).key), expected);
  });
}

function membersOf(registrations: readonly Registration[], clients: readonly OwnClient[] = []) {
  const members = createMembers();
  for (const each of registrations) members.add(each);
  members.reset({ clients, audiences: ['platform'] } as unknown as Listing);
  return members;
}

const open = registrationOf('b/tool', { callers: ['a/*'] });
const tool = clientOf('b/tool');

for (const [what, audience, others, clients, isGranted] of [
  ['its own identity', 'a/agent', [], [], true],
  ['the ID of its own adopted client', 'old', [], [clientOf('a/agent', { clientId: 'old' })], true],
  ['an audience of the registrar', 'platform', [], [], true],
  ['a workload that allows it', 'b/tool', [open], [tool], true],
  ['a workload that does not allow it', 'b/tool', [registrationOf('b/tool')], [tool], false],
  ['a workload whose client does not exist yet', 'b/tool', [open], [], false],
  ['a client that no workload uses', 'b/tool', [], [tool], false],
  ['the old client of a workload that allows it', 'b/tool', [{ ...open, identity: 'new' }], [tool], true],
] as const) {
  test(`an agent is ${isGranted ? '' : 'not '}granted ${what}`, () => {
    const members = membersOf([registrationOf('a/agent', { audiences: [audience] }), ...others], clients);
    assert.deepEqual(members.desired('a/agent')?.audiences, isGranted ? [audience] : []);
  });
}

test('registrations that share an identity are merged into one client', () => {
  const passive = { identity: 'shared', type: 'tool', logsIn: false, allowsToolLogin: true } as const;
  const active = { identity: 'shared', hasLongTasks: true, isRetained: true, audiences: ['platform'] };
  const members = membersOf([registrationOf('a/y', active), registrationOf('a/x', passive)]);
  assert.deepEqual(members.desired('shared'), {
    identity: 'shared',
    method: 'client-secret',
    spiffeId: 'spiffe://example/ns/a/sa/x',
    logsIn: true,
    type: 'agent',
    hasLongTasks: true,
    allowsToolLogin: false,
    isRetained: true,
    workloads: ['a/Deployment/x', 'a/Deployment/y'],
    audiences: ['platform'],
    rotationRequest: '',
  });
});

test('a change of a called workload names its callers as affected', () => {
  const members = membersOf([registrationOf('a/agent', { audiences: ['b/tool'] })]);
  assert.deepEqual(members.add(open), ['b/tool']);
  assert.deepEqual(members.learn(tool), ['b/tool', 'a/agent']);
  assert.deepEqual(members.learn(tool), []);
  assert.deepEqual(members.calleesOf('a/agent'), ['b/tool']);
  assert.deepEqual(members.remove(open), ['b/tool', 'a/agent']);
  assert.deepEqual([members.desired('b/tool'), members.unused()], [undefined, [tool]]);
});

test('an unused client loses only the audiences that no longer allow it', () => {
  const unused = clientOf('c/gone', { audiences: ['platform', 'b/tool'] });
  assert.deepEqual(membersOf([open], [tool, unused]).revoked(unused), ['b/tool']);
});
