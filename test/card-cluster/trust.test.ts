/** The trust bundle on a real API server: wherever it is kept, whenever it comes, as it rotates; audit mode; and what a restart keeps. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { permissions } from '../../runtime/features/agent-card/permissions.ts';
import { status as answers, json, send } from '../runtime/features/agent-card/agents.ts';
import { eventually, metric } from '../support/engine-bed.ts';
import { type Authority, createAuthority } from '../support/svid.ts';
import { bundlePlace, type CardBed, startCardBed } from './bed.ts';
import { inNamespace } from './namespace.ts';
import { cardOf } from './objects.ts';

let bed: CardBed;
let next: Authority;
before(async () => {
  bed = await startCardBed('cards-trust');
  next = await createAuthority('next');
});
after(() => bed.stop());

test('an unlabelled ConfigMap elsewhere, made after the start, its key renamed, emptied, broken, deleted', async () => {
  await bed.startOperator();
  const ns = await inNamespace(bed, 'bundle');
  await ns.addAgent('weather', { body: await ns.signed(), spec: { syncPeriod: '1h' } });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  await ns.until('weather', 'Verified', 'False/TrustBundleUnavailable');
  assert.match(await ns.message('weather', 'Verified'), /ConfigMap zero-trust\/spire-bundle does not exist/);
  await bed.writeBundle();
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
  await ns.untilLabelled('weather', true);
  await bed.writeBundle({ 'trust.pem': bed.root.pem });
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
  const closing = [
    [{ one: bed.root.pem, two: bed.root.pem }, /none of its keys/],
    [{}, /it holds nothing yet/],
    [{ 'bundle.crt': '' }, /key bundle.crt, holds no certificate to trust: it is empty/],
    [{ 'bundle.crt': 'no bundle at all' }, /holds no certificate to trust/],
  ] as const;
  for (const [data, message] of closing) {
    await bed.writeBundle();
    await ns.untilLabelled('weather', true);
    await bed.writeBundle(data);
    await ns.until('weather', 'Verified', 'False/TrustBundleUnavailable');
    await eventually(async () => assert.match(await ns.message('weather', 'Verified'), message));
    await ns.untilLabelled('weather', false);
  }
  await bed.writeBundle();
  await ns.untilLabelled('weather', true);
  await bed.client.remove({ kind: kinds.configMap, ...bundlePlace });
  await ns.until('weather', 'Verified', 'False/TrustBundleUnavailable');
  await ns.untilLabelled('weather', false);
  assert.equal(ns.fetches('weather'), 1, 'everything was judged from the card that was fetched once');
});

/** A new operator that trusts the bed's root, and has verified the agent `weather`. */
async function withVerifiedAgent(namespace: string, settings = {}) {
  await bed.writeBundle();
  await bed.startOperator({ settings });
  const ns = await inNamespace(bed, namespace);
  await ns.addVerifiedAgent('weather');
  return ns;
}

test('rotation: two roots, a new leaf, the old root removed; a broken block hides nothing', async () => {
  const ns = await withVerifiedAgent('rotation');
  await ns.addVerifiedAgent('slow', { spec: { syncPeriod: '1h' } });
  const broken = '-----BEGIN CERTIFICATE-----\nbm8gY2VydGlmaWNhdGU=\n-----END CERTIFICATE-----\n';
  const hash = async () => (await ns.card('weather')).status?.trustBundleHash;
  const before = await hash();
  await bed.writeBundle({ 'bundle.crt': bed.root.pem + broken + next.pem });
  await eventually(async () => assert.notEqual(await hash(), before));
  assert.equal(await ns.condition('weather', 'Verified'), 'True/SignatureVerified');
  assert.equal(await metric(bed.operator(), 'rossoctl_x5c_trust_bundle_unusable_parts'), 1);
  ns.serve('weather', send(await ns.signed(cardOf('renewed'), { by: next })));
  await eventually(async () => assert.equal((await ns.card('weather')).status?.agent?.name, 'renewed'));
  await bed.writeBundle({ 'bundle.crt': next.pem });
  await ns.until('slow', 'Verified', 'False/UntrustedChain');
  await ns.untilLabelled('slow', false);
  await ns.untilLabelled('weather', true);
});

test('audit mode reports verdicts, sets no label, and removes earlier ones', async () => {
  const ns = await withVerifiedAgent('audit');
  await bed.startOperator({ settings: { signatureAudit: true } });
  await ns.untilLabelled('weather', false);
  await eventually(async () => assert.match(await ns.message('weather', 'Verified'), /^Audit mode: Signed by /));
  ns.serve('weather', json(cardOf('weather')));
  await ns.until('weather', 'Verified', 'False/NoSignature');
  assert.match(await ns.message('weather', 'Verified'), /^Audit mode: /);
  assert.equal(await ns.condition('weather', 'Ready'), 'True/CardReady');
});

test('verification that is switched off takes away labels, verdicts and the conditions about them', async () => {
  const ns = await withVerifiedAgent('off');
  await bed.startOperator({ settings: { requireSignature: false } });
  await ns.untilLabelled('weather', false);
  await ns.until('weather', 'Verified', 'absent');
  const { status } = await ns.card('weather');
  assert.equal(status?.validSignature, undefined);
  assert.equal(status?.signatureSpiffeId, undefined);
});

test('where the install’s scope is workload, a copy of another agent’s card ends and gets no verdict, unless the card says so', async () => {
  const ns = await withVerifiedAgent('copies');
  await ns.addVerifiedAgent('thief', { body: await ns.signed(), spec: { syncPeriod: '1h' } });
  await bed.operator().stop();
  await ns.patch(kinds.deployment, 'thief', { spec: { template: { spec: { serviceAccountName: 'thief' } } } });
  await bed.startOperator({ settings: { bindingScope: 'workload' } });
  await ns.until('thief', 'Verified', 'False/NotBound');
  assert.equal(await ns.condition('thief', 'Bound'), 'False/WorkloadMismatch');
  await ns.untilLabelled('thief', false);
  await ns.until('weather', 'Bound', 'True/Bound');
  await ns.untilLabelled('weather', true);
  await ns.patch(kinds.agentCard, 'thief', { spec: { identityBinding: { scope: 'trustDomain' } } });
  await ns.until('thief', 'Verified', 'True/SignatureVerified');
});

test('a restart writes nothing for verified or unverified cards, before or after their agents are polled', async () => {
  const ns = await withVerifiedAgent('restart');
  const names = ['weather', 'news'];
  await ns.addAgent('news');
  await ns.until('news', 'Verified', 'False/NoSignature');
  await ns.settled();
  await bed.startOperator();
  for (const name of names) await ns.reconcile(name);
  await ns.untilLabelled('weather', true);
  await bed.poll(names.map(ns.hostOf), 2);
  assert.deepEqual(await ns.requests(), []);
});

test('a restart closes no network whose sync period was edited meanwhile, although the agent does not answer', async () => {
  const settings = { enforceNetworkPolicies: true };
  const ns = await withVerifiedAgent('edited', settings);
  await ns.until('weather', 'NetworkPolicyReady', 'True/Permissive');
  await bed.operator().stop();
  ns.serve('weather', answers(503));
  await ns.patch(kinds.agentCard, 'weather', { spec: { syncPeriod: '5m' } });
  await bed.startOperator({ settings });
  const seen = new Set<string>();
  await eventually(async () => {
    seen.add(await ns.condition('weather', 'NetworkPolicyReady')).add(await ns.condition('weather', 'Verified'));
    assert.equal(await ns.condition('weather', 'Synced'), 'False/HTTPStatus');
  });
  assert.deepEqual([...seen].sort(), ['True/Permissive', 'True/SignatureVerified']);
  assert.deepEqual(await ns.labels('weather'), ['true', 'true']);
  assert.doesNotMatch((await ns.requests()).join(), /networkpolicies/);
});

test('after a restart a verdict ends when the agent stays silent, or its authority is no longer trusted', async () => {
  const ns = await withVerifiedAgent('doubt');
  await bed.operator().stop();
  ns.serve('weather', answers(503));
  await bed.startOperator();
  await ns.reconcile('weather');
  bed.advance();
  await ns.until('weather', 'Synced', 'False/HTTPStatus');
  assert.equal(await ns.condition('weather', 'Verified'), 'True/SignatureVerified');
  bed.advance(3);
  await ns.until('weather', 'Verified', 'False/ContactLost');
  await ns.untilLabelled('weather', false);
  ns.serve('weather', send(await ns.signed()));
  await ns.until('weather', 'Verified', 'True/SignatureVerified');
  await ns.untilLabelled('weather', true);
  await bed.operator().stop();
  ns.serve('weather', answers(503));
  await bed.writeBundle({ 'bundle.crt': next.pem });
  await bed.startOperator();
  await ns.until('weather', 'Verified', 'False/NotFetched');
  await ns.untilLabelled('weather', false);
});

test('an operator that may not read the bundle runs, verifies nothing and says why', async () => {
  await bed.writeBundle();
  const ns = await inNamespace(bed, 'forbidden');
  await bed.startOperator({ namespace: ns.namespace, permissions });
  await ns.addAgent('weather', { body: await ns.signed() });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  await ns.until('weather', 'Verified', 'False/TrustBundleUnavailable');
  assert.match(
    await ns.message('weather', 'Verified'),
    /ConfigMap zero-trust\/spire-bundle cannot be read: .*forbidden/,
  );
});

test('a namespace that does not exist is a bundle that does not exist', async () => {
  const ns = await inNamespace(bed, 'nowhere');
  await bed.startOperator({ settings: { trustBundleNamespace: 'never-made' } });
  await ns.addAgent('weather', { body: await ns.signed() });
  await ns.until('weather', 'Verified', 'False/TrustBundleUnavailable');
  assert.match(await ns.message('weather', 'Verified'), /ConfigMap never-made\/spire-bundle does not exist/);
  assert.equal((await bed.client.list(kinds.configMap, { namespace: 'never-made' })).items.length, 0);
});
