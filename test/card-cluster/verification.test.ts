/** Verdicts on a real API server: label on pods and workload, bindings, and what ends a verdict. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { status as answers, json, send } from '../runtime/features/agent-card/agents.ts';
import { eventually } from '../support/engine-bed.ts';
import { signedCard } from '../support/svid.ts';
import { type CardBed, startCardBed } from './bed.ts';
import { inNamespace } from './namespace.ts';
import { cardOf } from './objects.ts';

let bed: CardBed;
before(async () => {
  bed = await startCardBed('cards-verification');
  await bed.writeBundle();
  await bed.startOperator();
});
after(() => bed.stop());

const pods = kinds.pod;
const cards = kinds.agentCard;

test('a signed card is verified: label on workload and pods, never on the template, the identity in status', async () => {
  const ns = await inNamespace(bed, 'verified');
  await ns.addVerifiedAgent('weather');
  const { status } = await ns.card('weather');
  assert.equal(status?.validSignature, true);
  assert.equal(status?.signatureSpiffeId, ns.spiffeId());
  assert.equal(status?.signatureAlgorithm, 'ES256');
  assert.match(status?.certificateExpires ?? '', /Z$/);
  assert.match(status?.trustBundleHash ?? '', /^[0-9a-f]{64}$/);
  const { spec } = await bed.client.get(kinds.deployment, { namespace: ns.namespace, name: 'weather' });
  assert.equal(spec.template.metadata?.labels?.['agent.rossoctl.dev/signature-verified'], undefined);
  assert.deepEqual(await ns.events('weather'), ['CardSynced', 'SignatureVerified']);
});

test('a new pod of a verified agent gets the label without another fetch, and one that is gone fails nothing', async () => {
  const ns = await inNamespace(bed, 'newpod');
  await ns.addVerifiedAgent('weather', { spec: { syncPeriod: '1h' } });
  const fetches = ns.fetches('weather');
  await ns.addPod('weather', 'weather-2', { isReady: false });
  await ns.untilLabelled('weather', true, ['weather-1', 'weather-2']);
  assert.equal(ns.fetches('weather'), fetches);
  for (const name of ['weather-3', 'weather-4', 'weather-5']) {
    await ns.addPod('weather', name, { isReady: false });
    await ns.remove(pods, name);
  }
  await ns.addPod('weather', 'weather-6', { isReady: false });
  await ns.untilLabelled('weather', true, ['weather-1', 'weather-2', 'weather-6']);
});

test('a card that is changed to an unsigned one, or after it was signed, loses the label', async () => {
  const ns = await inNamespace(bed, 'changed');
  const good = await ns.signed();
  await ns.addVerifiedAgent('weather', { body: good });
  ns.serve('weather', json(cardOf('weather')));
  await ns.until('weather', 'Verified', 'False/NoSignature');
  await ns.untilLabelled('weather', false);
  assert.equal((await ns.card('weather')).status?.validSignature, false);
  ns.serve('weather', send(good));
  await ns.untilLabelled('weather', true);
  ns.serve('weather', send(good.replace('The agent weather', 'The agent Weather')));
  await ns.until('weather', 'Verified', 'False/PayloadMismatch');
  await ns.untilLabelled('weather', false);
});

test('a closed agent loses the label at once, and has it again when it is released', async () => {
  const ns = await inNamespace(bed, 'closed');
  await ns.addVerifiedAgent('weather', { spec: { syncPeriod: '1h' } });
  const list = { namespace: install.namespace, name: configMaps.quarantine.name };
  const data = { 'closed.any': 'leaks data\nworkload: Deployment/weather' };
  await bed.client.create(kinds.configMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: list, data });
  await ns.until('weather', 'Verified', 'False/Quarantined');
  await ns.untilLabelled('weather', false);
  await bed.client.remove({ kind: kinds.configMap, ...list });
  await ns.untilLabelled('weather', true);
});

test('what was served and not signed is named, and stored nowhere', async () => {
  const ns = await inNamespace(bed, 'unsigned');
  const card = JSON.parse(await ns.signed()) as object;
  await ns.addAgent('weather', { body: JSON.stringify({ ...card, securityRequirements: [] }) });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  const { status } = await ns.card('weather');
  assert.deepEqual(status?.unsignedMembers, ['/securityRequirements']);
  assert.equal(status?.card?.['securityRequirements'], undefined);
});

test('binding: scope workload wants the workload’s own ServiceAccount, and strict false only reports', async () => {
  const ns = await inNamespace(bed, 'binding');
  await ns.addAgent('weather', { body: await ns.signed(), spec: { identityBinding: { scope: 'workload' } } });
  await ns.until('weather', 'Bound', 'True/Bound');
  await ns.untilLabelled('weather', true);
  ns.serve('weather', send(await ns.signed(cardOf('weather'), { id: ns.spiffeId('other') })));
  await ns.until('weather', 'Bound', 'False/WorkloadMismatch');
  assert.equal(await ns.condition('weather', 'Verified'), 'False/NotBound');
  await ns.untilLabelled('weather', false);
  await ns.patch(cards, 'weather', { spec: { identityBinding: { strict: false } } });
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
  assert.equal(await ns.condition('weather', 'Bound'), 'False/WorkloadMismatch');
  await ns.untilLabelled('weather', true);
  await ns.patch(cards, 'weather', { spec: { identityBinding: null } });
  await ns.until('weather', 'Bound', 'absent');
  assert.ok((await ns.events('weather')).includes('BindingFailed'));
});

test('another trust domain is not bound, whoever’s authority it has', async () => {
  const ns = await inNamespace(bed, 'domain');
  const body = await ns.signed(cardOf('weather'), { id: 'spiffe://other.test/ns/a/sa/b' });
  await ns.addAgent('weather', { body });
  await ns.until('weather', 'Verified', 'False/NotBound');
  await ns.patch(cards, 'weather', { spec: { identityBinding: { trustDomain: 'other.test' } } });
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
});

test('deletion of a card removes the labels, and so does another target', async () => {
  const ns = await inNamespace(bed, 'deleted');
  await ns.addVerifiedAgent('weather');
  await ns.addVerifiedAgent('second');
  await ns.settled();
  await ns.remove(cards, 'second');
  await ns.untilGone(cards, 'second');
  assert.deepEqual(await ns.labels('second'), [undefined, undefined]);
  await ns.patch(cards, 'weather', { spec: { targetRef: { name: 'second' } } });
  await ns.untilLabelled('weather', false);
  await ns.untilLabelled('second', true);
  await eventually(async () => assert.equal((await ns.card('weather')).status?.agent?.name, 'second'));
});

test('a pod that is no longer enrolled loses the label with the others', async () => {
  const ns = await inNamespace(bed, 'strays');
  await ns.addVerifiedAgent('weather');
  await ns.addPod('weather', 'weather-2');
  await ns.untilLabelled('weather', true, ['weather-2']);
  await ns.patch(pods, 'weather-2', { metadata: { labels: { 'rossoctl.io/type': null } } });
  ns.serve('weather', json(cardOf('weather')));
  await ns.untilLabelled('weather', false, ['weather-1', 'weather-2']);
});

test('a pod that only names a verified workload as its owner never gets the label', async () => {
  const ns = await inNamespace(bed, 'impostors');
  await ns.addVerifiedAgent('weather', { spec: { syncPeriod: '1h' } });
  await ns.addPod('foreign', 'of-deployment', { owner: await ns.get(kinds.deployment, 'weather') });
  await ns.addPod('foreign', 'of-replicaset', { owner: await ns.get(kinds.replicaSet, 'weather-7d9f8c6b5') });
  await ns.addPod('weather', 'weather-2', { isReady: false });
  await ns.untilLabelled('weather', true, ['weather-1', 'weather-2']);
  assert.deepEqual((await ns.labels('weather', ['of-deployment', 'of-replicaset'])).slice(1), [undefined, undefined]);
});

test('a label that no card covers is removed; only one that the operator did not set causes an event', async () => {
  const ns = await inNamespace(bed, 'unvouched');
  await ns.addWorkload('forger');
  await ns.addPod('forger');
  await ns.patch(pods, 'forger-1', { metadata: { labels: { 'agent.rossoctl.dev/signature-verified': 'true' } } });
  await ns.untilLabelled('forger', false);
  await ns.addVerifiedAgent('weather');
  const orphan = { metadata: { ownerReferences: null } };
  await ns.patch(kinds.replicaSet, 'weather-7d9f8c6b5', orphan);
  await eventually(async () => assert.deepEqual(await ns.labels('weather'), ['true', undefined]));
  assert.deepEqual(await ns.events('forger-1'), ['UnvouchedLabelRemoved']);
  assert.deepEqual(await ns.events('weather-1'), []);
});

test('retargeting a card or deleting its workload removes the labels without an event', async () => {
  const ns = await inNamespace(bed, 'orderly');
  for (const name of ['weather', 'news']) {
    await ns.addVerifiedAgent(name);
  }
  const targetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'other' };
  await ns.patch(kinds.agentCard, 'weather', { spec: { targetRef } });
  await ns.untilLabelled('weather', false);
  await ns.remove(kinds.deployment, 'news');
  await ns.remove(kinds.replicaSet, 'news-7d9f8c6b5');
  await eventually(async () => assert.equal(await ns.labelOf(pods, 'news-1'), undefined));
  assert.deepEqual([await ns.events('weather-1'), await ns.events('news-1')], [[], []]);
});

test('three periods without an answer end the verdict, and only an answer restores it', async () => {
  const ns = await inNamespace(bed, 'lost');
  await ns.addVerifiedAgent('weather');
  ns.serve('weather', answers(503));
  await ns.until('weather', 'Synced', 'False/HTTPStatus');
  assert.equal(await ns.condition('weather', 'Verified'), 'True/SignatureVerified');
  bed.advance(3);
  await ns.until('weather', 'Verified', 'False/ContactLost');
  await ns.untilLabelled('weather', false);
  await ns.patch(cards, 'weather', { spec: { syncPeriod: '1h' } });
  await eventually(async () => assert.equal((await ns.card('weather')).status?.observedGeneration, 2));
  assert.equal(await ns.condition('weather', 'Verified'), 'False/ContactLost');
  await ns.patch(cards, 'weather', { spec: { syncPeriod: '1m' } });
  await eventually(async () => assert.equal((await ns.card('weather')).status?.observedGeneration, 3));
  ns.serve('weather', send(await ns.signed()));
  await ns.untilLabelled('weather', true);
});

test('an agent that is out of reach for too long loses its verdict, too', async () => {
  const ns = await inNamespace(bed, 'gone');
  await ns.addVerifiedAgent('weather');
  await ns.remove(pods, 'weather-1');
  await ns.until('weather', 'Synced', 'False/WorkloadNotReady');
  assert.equal(await ns.condition('weather', 'Verified'), 'True/SignatureVerified');
  bed.advance(3);
  await ns.until('weather', 'Verified', 'False/ContactLost');
  await ns.untilLabelled('weather', false, []);
});

test('a verdict ends with the certificate, and comes back with a new one', async () => {
  const ns = await inNamespace(bed, 'ends');
  const { clock } = bed.operator();
  const notAfter = new Date(clock.now().getTime() + 20 * 60_000);
  const svid = await bed.root.issue(ns.spiffeId(), { notAfter });
  await ns.addVerifiedAgent('weather', { body: signedCard(cardOf('weather'), svid), spec: { syncPeriod: '2h' } });
  assert.equal(
    Date.parse((await ns.card('weather')).status?.certificateExpires ?? ''),
    Math.floor(+notAfter / 1000) * 1000,
  );
  clock.forward(10 * 60_000);
  await ns.reconcile('weather');
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
  clock.forward(10 * 60_000);
  await ns.until('weather', 'Verified', 'False/Expired');
  await ns.untilLabelled('weather', false);
  assert.deepEqual(await ns.events('weather'), ['CardSynced', 'Expired', 'SignatureVerified']);
  const before = await ns.requests();
  for (const minutes of [3, 60]) {
    clock.forward(minutes * 60_000);
    await ns.reconcile('weather');
    assert.equal(await ns.condition('weather', 'Verified'), 'False/Expired');
  }
  assert.deepEqual(await ns.requests(), before, 'nothing is written while it stays expired');
  ns.serve('weather', send(await ns.signed()));
  clock.forward(2 * 3_600_000 * 1.1);
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
});
