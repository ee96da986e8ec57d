/** What is observed about a card besides its agent's response. */

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { kinds } from '../../../../runtime/api/kinds.ts';
import { apiVersion } from '../../../../runtime/api/names.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import type { KubeObject, ObserveContext, Watch } from '../../../../runtime/engine/types.ts';
import { createCardStore } from '../../../../runtime/features/agent-card/card-store.ts';
import { decide } from '../../../../runtime/features/agent-card/decide.ts';
import { neverFetched } from '../../../../runtime/features/agent-card/fetching/fetch-status.ts';
import { type ObserveOptions, observe } from '../../../../runtime/features/agent-card/observe.ts';
import { cardHash } from '../../../../runtime/signature/verify.ts';
import { agentRuntimes } from '../../../../runtime/workload/watches.ts';
import { deploymentRow } from '../agent-runtime/cluster.ts';
import { readerOf } from '../agent-runtime/reader.ts';
import { card, condition, later, now, observed, read, targetRef, usable, valid, verified } from './card-fixtures.ts';

function runtimeOf(name: string, more: object): KubeObject {
  const metadata = { namespace: 'team1', name, uid: `uid-${name}`, ...more };
  const runtime = { apiVersion, kind: kinds.agentRuntime.kind, metadata, spec: { type: 'agent', targetRef } };
  return runtime;
}

const fetches = {
  has: () => false,
  hasAnswered: () => false,
  with: () => neverFetched,
  refetch: () => {},
  forget: () => {},
};

const observing = (over: Partial<ObserveOptions> = {}): ObserveOptions => ({
  quarantine: configWatches('rossoctl-system').quarantine,
  policy: { isRequired: true, isAudit: false, profiles: 'all' },
  fetches,
  cards: createCardStore(() => assert.fail('nothing is verified')),
  operatorNamespace: 'rossoctl-system',
  installBindingOf: () => ({ trustDomain: { name: 'cluster.local' }, scope: 'workload' }),
  bundleOf: () => usable,
  now: () => later(1_000),
  ...over,
});

const deployment = {
  apiVersion: targetRef.apiVersion,
  kind: targetRef.kind,
  metadata: { namespace: 'team1', name: targetRef.name, uid: 'uid-d' },
  spec: { template: { metadata: {}, spec: { containers: [] } } },
};

test('among several AgentRuntimes, the oldest that is not being deleted counts, as in the controller', async () => {
  const ended = { creationTimestamp: '2026-01-01T00:00:00Z', deletionTimestamp: '2026-01-01T00:09:00Z' };
  const runtimes = [
    runtimeOf('ended', ended),
    runtimeOf('younger', { creationTimestamp: '2026-01-01T00:02:00Z' }),
    runtimeOf('older', { creationTimestamp: '2026-01-01T00:01:00Z' }),
  ];
  const reader = readerOf(
    new Map<Watch, readonly KubeObject[]>([
      [agentRuntimes as unknown as Watch, runtimes],
      [deploymentRow, [deployment]],
    ]),
  );
  const { runtime } = await observe(card(), { reader } as ObserveContext, observing());
  assert.equal(runtime?.metadata.name, 'older');
});

const served = { name: 'Weather', url: 'http://weather.test/' };
const before = { ...decide(observed(), now).status, card: served, cardHash: cardHash(served) };
const unverified = before.conditions?.map((one) => (one.type === 'Verified' ? { ...one, status: 'False' } : one)) ?? [];
const labelled = { ...deployment, metadata: { ...deployment.metadata, labels: { [verified]: 'true' } } };

/** How often the card in a status is verified in one reconcile. */
async function verifications(
  status: object,
  over: Partial<ObserveOptions> = {},
  workload: KubeObject = labelled,
): Promise<number> {
  const judge = mock.fn(() => read(valid));
  const cards = createCardStore(judge);
  const reader = readerOf(new Map<Watch, readonly KubeObject[]>([[deploymentRow, [workload]]]));
  await observe(card({}, status), { reader } as ObserveContext, observing({ cards, ...over }));
  return judge.mock.callCount();
}

test('the card in a status is verified only if the result can matter', async () => {
  assert.equal(condition({ status: before }, 'Verified'), 'True/SignatureVerified');
  assert.equal(await verifications(before), 1);
  assert.equal(await verifications({ ...before, conditions: unverified }), 0, 'it was not verified');
  assert.equal(await verifications({ ...before, verdictFor: 'x' }), 0, 'of another spec');
  assert.equal(await verifications(before, {}, deployment), 0, 'the workload bears no label');
  assert.equal(
    await verifications(before, { fetches: { ...fetches, hasAnswered: () => true } }),
    0,
    'the agent has answered',
  );
  assert.equal(await verifications(before, { bundleOf: () => ({ kind: 'unavailable', message: 'x' }) }), 0);
});
