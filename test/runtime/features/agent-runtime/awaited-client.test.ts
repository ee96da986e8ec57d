/** How an AgentRuntime's status treats the conditions of its OAuth client. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { type Condition, conditionOf, quietClientWaitMs } from '../../../../runtime/api/conditions.ts';
import { configHash } from '../../../../runtime/config/config-hash.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import { compiledDefaults } from '../../../../runtime/config/schema/platform.ts';
import { severityOf } from '../../../../runtime/features/agent-runtime/conditions/healthy.ts';
import { awaitedClient, clientConditions } from '../../../../runtime/features/agent-runtime/rollout/awaited-client.ts';
import { configuration, enrolledWorkload, noLayers, now, observed, planOf, runtime } from './fixtures.ts';

const { url, realm } = compiledDefaults.identity;
const values = { oauthClients: { registrars: [{ url, realm }] } };
const source = { layer: 'platform', where: 'platform' } as const;
const layers: Layers = { ...noLayers, config: [{ source, values }] };

function created(agoMs: number) {
  const { metadata, ...rest } = runtime();
  const own = { ...rest, metadata: { ...metadata, creationTimestamp: new Date(now.getTime() - agoMs).toISOString() } };
  return observed({ runtime: own, configuration: configuration(layers, own) });
}

test('a new AgentRuntime waits for its client in silence, and says so if nothing else does', () => {
  const quiet = planOf(created(1_000));
  assert.deepEqual([quiet.apply, quiet.status, quiet.afterMs], [[], undefined, quietClientWaitMs + 4_000]);
  for (const agoMs of [quietClientWaitMs + 5_000, -3_600_000]) {
    const { apply, status } = planOf(created(agoMs));
    assert.deepEqual([apply, status?.phase, conditionOf(status, 'Ready')?.reason], [[], 'Pending', 'ClientAwaited']);
  }
});

test('a workload that was enrolled as it was created is not healthy before its client exists', () => {
  const found = enrolledWorkload({ hash: configHash(layers, 'agent') });
  const state = { ...created(0), target: { found } };
  assert.equal(conditionOf(planOf(state).status, 'Ready')?.status, 'True');
  assert.deepEqual(clientConditions(state, found).map(severityOf), ['waiting']);
});

const moves = [
  ['to a realm without a registrar waits', {}, { identity: { realm: 'mien' } }, 'ClientAwaited'],
  ['to another URL waits', {}, { identity: { url: 'https://typo.example' } }, 'ClientAwaited'],
  [
    'goes ahead with await: false',
    {},
    { identity: { realm: 'own' }, oauthClients: { ...values.oauthClients, await: false } },
    undefined,
  ],
  ['between realms without registrars goes ahead', { 'identity.realm': 'a' }, { identity: { realm: 'b' } }, undefined],
] as const;
for (const [what, podSettings, change, reason] of moves) {
  test(`a move ${what}`, () => {
    const moved: Layers = { ...noLayers, config: [{ source, values: { ...values, ...change } }] };
    const found = enrolledWorkload({ hash: configHash(layers, 'agent') });
    const own = runtime({ status: { podSettings } });
    const state = observed({ runtime: own, configuration: configuration(moved, own), target: { found } });
    assert.equal(awaitedClient(state, found, {})?.reason, reason);
  });
}

for (const [status, reason, severity] of [
  ['False', 'LoginRefused', 'error'],
  ['Unknown', 'LoginRefused', 'warning'],
  ['Unknown', 'RealmNotServed', undefined],
  ['False', 'SecretTaken', 'warning'],
  ['True', 'SharedIdentity', 'warning'],
] as const satisfies readonly (readonly [Condition['status'], string, unknown])[]) {
  test(`ClientRegistered ${status} ${reason} has the severity ${severity}`, () => {
    assert.equal(severityOf({ type: 'ClientRegistered', status, reason, message: '' }), severity);
  });
}
