/** What somebody with rights on `agentcards/status` writes there, on a real API server: the operator's own verdict is restored at once. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { AgentCard, AgentCardStatus } from '../../runtime/api/agent-card.ts';
import type { Condition } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { cardHash } from '../../runtime/signature/verify.ts';
import { createCardVerdicts, judgedPart } from '../../runtime/workload/cards/verdicts.ts';
import { status as answers } from '../runtime/features/agent-card/agents.ts';
import { eventually } from '../support/engine-bed.ts';
import { type CardBed, startCardBed } from './bed.ts';
import { inNamespace, type Namespace } from './namespace.ts';
import { cardOf } from './objects.ts';

let bed: CardBed;
const verdicts = createCardVerdicts();
before(async () => {
  bed = await startCardBed('cards-forged');
  await bed.writeBundle();
  await bed.startOperator({ verdicts });
});
after(() => bed.stop());

/** No poll falls within a test, so only the write itself can cause the repair. */
const hourly = { syncPeriod: '1h' };

const forgery = {
  validSignature: true,
  signatureSpiffeId: 'spiffe://cluster.local/ns/x/sa/x',
  certificateExpires: '2037-01-01T00:00:00Z',
};

const write = (ns: Namespace, name: string, status: object) =>
  bed.client.mergePatch(
    { kind: kinds.agentCard, namespace: ns.namespace, name },
    { status },
    { subresource: 'status' },
  );

async function forge(
  ns: Namespace,
  name: string,
  [status, reason]: readonly [Condition['status'], string],
  more: object,
) {
  const { metadata, status: old } = await ns.card(name);
  const forged = {
    type: 'Verified',
    status,
    reason,
    message: 'Forged.',
    lastTransitionTime: '2026-01-01T00:00:00Z',
    observedGeneration: metadata.generation,
  };
  const others = (old?.conditions ?? []).filter(({ type }) => type !== 'Verified');
  return write(ns, name, { ...more, conditions: [...others, forged] });
}

const apartFromTimes = ({ conditions = [], ...rest }: AgentCardStatus) => ({
  ...rest,
  lastSyncTime: undefined,
  conditions: conditions.map((condition) => ({ ...condition, lastTransitionTime: undefined })),
});

async function untilRestored(ns: Namespace, name: string, before: AgentCardStatus | undefined): Promise<void> {
  assert.ok(before !== undefined);
  await eventually(async () => {
    const { status = {} } = await ns.card(name);
    assert.deepEqual(apartFromTimes(status), apartFromTimes(before));
  });
}

test('unsigned, and patched to be verified: restored, and fields that the operator never sets are removed', async () => {
  const ns = await inNamespace(bed, 'opened');
  await ns.addAgent('weather', { spec: hourly });
  await ns.until('weather', 'Verified', 'False/NoSignature');
  const { status } = await ns.card('weather');
  await forge(ns, 'weather', ['True', 'SignatureVerified'], forgery);
  await untilRestored(ns, 'weather', status);
  assert.deepEqual(await ns.labels('weather'), [undefined, undefined]);
  const fetches = ns.fetches('weather');
  await forge(ns, 'weather', ['False', 'NoSignature'], { ...forgery, agent: { url: 'http://elsewhere.example/' } });
  await untilRestored(ns, 'weather', status);
  assert.equal(ns.fetches('weather'), fetches);
});

test('never fetched, and patched to be verified', async () => {
  const ns = await inNamespace(bed, 'unfetched');
  await ns.addWorkload('weather');
  await ns.addCard('weather');
  await ns.until('weather', 'Synced', 'False/WorkloadNotReady');
  assert.equal(await ns.condition('weather', 'Verified'), 'False/NotFetched');
  const { status } = await ns.card('weather');
  await forge(ns, 'weather', ['True', 'SignatureVerified'], forgery);
  await untilRestored(ns, 'weather', status);
  assert.equal(verdicts.of(await ns.card('weather'))?.isVerified, false);
});

test('verified, and patched to have expired', async () => {
  const ns = await inNamespace(bed, 'closed');
  await ns.addVerifiedAgent('weather', { spec: hourly });
  const card = await ns.card('weather');
  await forge(ns, 'weather', ['False', 'Expired'], { validSignature: false, certificateExpires: null });
  await untilRestored(ns, 'weather', card.status);
  assert.deepEqual(await ns.labels('weather'), ['true', 'true']);
  const { expires, ...verdict } = verdicts.of(card) ?? {};
  assert.deepEqual(verdict, { isVerified: true, reason: 'SignatureVerified', about: judgedPart(card) });
  assert.match(expires ?? '', /Z$/);
});

const century = '2137-01-01T00:00:00Z';

test('verified, and patched inside its card, and with times in the future', async () => {
  const ns = await inNamespace(bed, 'inside');
  const served = { ...cardOf('weather'), env: [{ name: 'a' }], nothing: null };
  await ns.addVerifiedAgent('weather', { body: await ns.signed(served), spec: hourly });
  const { status } = await ns.card('weather');
  for (const inside of [
    { more: { deep: [1] } },
    { env: [{ name: 'a' }, { name: 'b' }] },
    { env: [{ name: 'a', value: 'b' }] },
    { nothing: 1 },
    { capabilities: { pushNotifications: true } },
  ]) {
    const forged = await write(ns, 'weather', { card: inside });
    assert.notDeepEqual((forged as AgentCard).status?.card, status?.card, JSON.stringify(inside));
    await untilRestored(ns, 'weather', status);
  }
  const conditions = status?.conditions?.map((condition) => ({ ...condition, lastTransitionTime: century }));
  await write(ns, 'weather', { lastSyncTime: century, conditions });
  await eventually(async () => assert.doesNotMatch(JSON.stringify((await ns.card('weather')).status), /2137/));
  await untilRestored(ns, 'weather', status);
});

test('patched while no operator works, and the agent does not answer: nothing of it opens or stays', async () => {
  const ns = await inNamespace(bed, 'meanwhile');
  for (const name of ['weather', 'news']) {
    await ns.addVerifiedAgent(name, { spec: hourly });
  }
  await bed.operator().stop();
  for (const name of ['weather', 'news']) ns.serve(name, answers(503));
  const evil = cardOf('weather', { url: 'http://evil.example/' });
  await write(ns, 'weather', { ...forgery, lastSyncTime: century, card: evil, cardHash: cardHash(evil as never) });
  await write(ns, 'news', { ...forgery, agent: { url: 'http://evil.example/' } });
  const { status } = await ns.card('news');
  await bed.startOperator({ verdicts });
  await ns.until('weather', 'Synced', 'False/HTTPStatus');
  assert.equal(await ns.condition('weather', 'Verified'), 'False/NotFetched');
  assert.deepEqual(await ns.labels('weather'), [undefined, undefined]);
  // Its stored card is valid, so its status is repaired without a poll.
  await eventually(async () => assert.doesNotMatch(JSON.stringify((await ns.card('news')).status), /2037|evil/));
  assert.equal(await ns.condition('news', 'Verified'), 'True/SignatureVerified');
  assert.deepEqual(await ns.labels('news'), ['true', 'true']);
  assert.deepEqual((await ns.card('news')).status?.card, status?.card);
});
