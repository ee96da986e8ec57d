/** When clients that no workload uses are removed. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { ClientProvider, OwnClient } from '../../../../runtime/features/client-registration/provider.ts';
import { createMembers } from '../../../../runtime/features/client-registration/realm/members.ts';
import { createOrphans } from '../../../../runtime/features/client-registration/realm/orphans.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { clientOf, logOfLevels, registrationOf } from './fixtures.ts';

const removalMs = 600_000;

function bed({ isReleasedInCache = true, isReleasedLive = true, undeletable = '' } = {}) {
  const [clock, members] = [fakeClock(), createMembers()];
  const [removed, revoked] = [[] as string[], [] as string[]];
  const releases = { isReleased: () => isReleasedInCache, release: async () => isReleasedLive };
  const provider: Pick<ClientProvider, 'remove' | 'revoke'> = {
    remove: async ({ clientId }) => (clientId === undeletable ? 'No.' : void removed.push(clientId)),
    revoke: async (_, audiences) => void revoked.push(...audiences),
  };
  const orphans = createOrphans({ members, releases, removalMs, clock, log: logOfLevels([]) });
  const sweepAfter = async (ms: number, clients: readonly OwnClient[]) => {
    await clock.advance(ms);
    await orphans.sweep(clients, provider as ClientProvider);
  };
  return { members, orphans, removed, revoked, sweepAfter };
}

for (const [what, fields, options, waitMs, isRemoved] of [
  ['after the grace period', {}, {}, removalMs, true],
  ['before the grace period is over', {}, {}, removalMs - 1, false],
  ['if it is retained', { isRetained: true }, {}, removalMs, false],
  ['if it is disabled', { isDisabled: true }, {}, removalMs, false],
  ['if the cache still has its AgentRuntime', {}, { isReleasedInCache: false }, removalMs, false],
  ['if the API server still has its AgentRuntime', {}, { isReleasedLive: false }, removalMs, false],
] as const) {
  test(`an unused client is ${isRemoved ? 'removed' : 'kept'} ${what}`, async () => {
    const { sweepAfter, removed, orphans } = bed(options);
    for (const ms of [0, waitMs]) await sweepAfter(ms, [clientOf('a/x', fields)]);
    assert.deepEqual([removed, orphans.count], isRemoved ? [['a/x'], 0] : [[], 1]);
  });
}

test('a client in use is kept, and the grace period starts again after each use', async () => {
  const { sweepAfter, removed, members, orphans } = bed();
  const clients = [clientOf('a/used'), clientOf('a/spared')];
  members.add(registrationOf('a/used'));
  await sweepAfter(0, clients);
  orphans.spare('a/spared');
  await sweepAfter(removalMs, clients);
  assert.equal(removed.length, 0);
  await sweepAfter(removalMs, clients);
  assert.deepEqual(removed, ['a/spared']);
});

test('a sweep removes at most 20 clients, not counting those that the provider will not delete', async () => {
  const { sweepAfter, removed, orphans } = bed({ undeletable: 'a/0' });
  const clients = Array.from({ length: 25 }, (_, i) => clientOf(`a/${i}`));
  for (const ms of [0, removalMs]) await sweepAfter(ms, clients);
  assert.deepEqual([removed.length, removed[0], orphans.count], [20, 'a/1', 5]);
});

test('a retained client loses an audience that no longer allows it', async () => {
  const { sweepAfter, revoked } = bed();
  await sweepAfter(0, [clientOf('a/x', { isRetained: true, audiences: ['a/x', 'b/tool'] })]);
  assert.deepEqual(revoked, ['b/tool']);
});
