/** The rules of AgentCards alone: generated cards, and the sync period. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { AgentCard } from '../../../../runtime/api/agent-card.ts';
import { labels, managedBy } from '../../../../runtime/api/names.ts';
import { withoutUndefined } from '../../../../runtime/encoding/json.ts';
import type { LiveReader } from '../../../../runtime/engine/types.ts';
import { createAgentCardValidator } from '../../../../runtime/features/validation/webhook.ts';
import { expectRows, type Row, reader, request, resource, type Shape } from './fixtures.ts';

function card({ syncPeriod, ...shape }: Shape & { readonly syncPeriod?: string } = {}): AgentCard {
  return resource('AgentCard', { ...shape, spec: withoutUndefined({ syncPeriod }) });
}

const generated = card({ name: 'weather-agent-deployment-card', labels: { [labels.managedBy]: managedBy } });

const validatorOf = (live: LiveReader) => createAgentCardValidator({ live, operatorNamespace: 'rossoctl-system' });

const other = card({ name: 'other' });
const rows: readonly Row<AgentCard>[] = [
  {
    reason: 'a hand-made one beside the generated one, which will be withdrawn',
    ask: request('CREATE', card()),
    existing: [generated],
    decision: 'allow TargetFree',
    lists: 1,
  },
  {
    reason: 'a generated one beside a hand-made one',
    ask: request('CREATE', generated),
    existing: [other],
    decision: 'deny DuplicateTarget',
    says: /: other\./,
  },
  {
    reason: 'a third: the hand-made one is named, not the generated one',
    ask: request('CREATE', card()),
    existing: [generated, other],
    decision: 'deny DuplicateTarget',
    says: /: other\./,
  },
  {
    reason: 'a card with our label but another name does not count as generated',
    ask: request('CREATE', card()),
    existing: [card({ name: 'other', labels: { [labels.managedBy]: managedBy } })],
    decision: 'deny DuplicateTarget',
  },
  {
    reason: 'a change of metadata alone needs no list',
    ask: request('UPDATE', card({ syncPeriod: '1s', labels: { a: 'b' } }), card({ syncPeriod: '1s' })),
    existing: new Error('down'),
    decision: 'allow SpecUnchanged',
    lists: 0,
  },
  {
    reason: 'an object being deleted passes whatever its spec',
    ask: request('UPDATE', card({ deleted: true, syncPeriod: '1s' }), card({ target: 'news' })),
    existing: [other],
    decision: 'allow BeingDeleted',
    lists: 0,
  },
  {
    reason: 'a sync period under the shortest, with both',
    ask: request('CREATE', card({ syncPeriod: '500ms' })),
    existing: new Error('down'),
    decision: 'deny SpecRefused',
    says: /^spec\.syncPeriod: 500ms is too short; the shortest is 5s\.$/,
    lists: 0,
  },
  {
    reason: 'a sync period over the longest, with both',
    ask: request('CREATE', card({ syncPeriod: '24h1s' })),
    decision: 'deny SpecRefused',
    says: /^spec\.syncPeriod: 24h1s is too long; the longest is 24h\.$/,
  },
  {
    reason: 'a change of the rest of an object that had a long period before the rule',
    ask: request('UPDATE', card({ syncPeriod: '100h', apiVersion: 'apps/v2' }), card({ syncPeriod: '100h' })),
    decision: 'allow TargetUnchanged',
  },
  {
    reason: 'a change of the sync period to one that is too short',
    ask: request('UPDATE', card({ syncPeriod: '0s' }), card({ syncPeriod: '30s' })),
    decision: 'deny SpecRefused',
  },
  {
    reason: 'a change of the rest of an object that had a short period before the rule',
    ask: request('UPDATE', card({ syncPeriod: '1s', apiVersion: 'apps/v2' }), card({ syncPeriod: '1s' })),
    decision: 'allow TargetUnchanged',
  },
];

expectRows('validation of cards', validatorOf, rows);

test('validation of cards: the name and path that are registered', () => {
  const { name, path } = validatorOf(reader([]).live);
  assert.deepEqual([name, path], ['agentcard.rossoctl.io', '/validate-agent-rossoctl-dev-v1alpha1-agentcard']);
});

test('validation of cards: an unsupported kind is admitted with a warning that lists what is supported', async () => {
  const decision = await validatorOf(reader([]).live).review(request('CREATE', card({ kind: 'ReplicaSet' })));
  assert.equal(decision.kind, 'allow');
  assert.match(
    decision.warnings?.[0] ?? '',
    /^spec\.targetRef: ReplicaSet of apps\/v1 cannot have its card fetched; supported are Deployment \(apps\/v1\), /,
  );
});
