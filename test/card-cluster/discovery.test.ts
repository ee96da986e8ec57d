/** Discovery on a real API server: which pod and port are polled, every reason for a missing card, and what polling costs. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { firstCard } from '../../runtime/workload/cards/agent-cards.ts';
import { status as answers, drips, floods, hangs, json, send } from '../runtime/features/agent-card/agents.ts';
import { eventually } from '../support/engine-bed.ts';
import { type CardBed, startCardBed } from './bed.ts';
import { inNamespace } from './namespace.ts';
import { cardOf } from './objects.ts';

let bed: CardBed;
before(async () => {
  bed = await startCardBed('cards-discovery');
  await bed.startOperator({ settings: { requireSignature: false } });
});
after(() => bed.stop());

test('a workload that says it speaks A2A is asked for its card, and the card is stored as served', async () => {
  const ns = await inNamespace(bed, 'found');
  const served = cardOf('weather', { nested: { empty: {}, none: null, list: [] }, skills: [{ id: 'x', tags: [] }] });
  await ns.addAgent('weather', { body: JSON.stringify(served) });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  const { status, metadata } = await ns.card('weather');
  assert.deepEqual(status?.card, served);
  assert.equal(status?.protocol, 'a2a');
  assert.equal(status?.agent?.name, 'weather');
  assert.equal(status?.agent?.path, '/.well-known/agent-card.json');
  assert.equal(status?.observedGeneration, metadata.generation);
  assert.match(status?.cardHash ?? '', /^[0-9a-f]{64}$/);
  assert.deepEqual(
    status?.conditions?.map(({ type, status: is }) => `${type}=${is}`),
    ['Ready=True', 'Synced=True'],
  );
  assert.deepEqual(await ns.events('weather'), ['CardSynced']);
});

test("a changed path is fetched at once, and a card's useless URL is reported until it is corrected", async () => {
  const ns = await inNamespace(bed, 'elsewhere');
  await ns.addAgent('weather', { body: JSON.stringify(cardOf('weather')) });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  ns.serve('weather', (response, request) => {
    const url = request.url === '/local' ? 'http://0.0.0.0:8000/' : 'https://weather.example/';
    json({ name: 'weather', url })(response, request);
  });
  const moveTo = (path: string) =>
    ns.patch(kinds.service, 'weather', { metadata: { annotations: { 'rossoctl.io/card-path': path } } });
  await moveTo('/local');
  await ns.until('weather', 'Reachable', 'False/LocalAddress');
  await moveTo('/public?id=1');
  await eventually(async () => {
    const { status } = await ns.card('weather');
    assert.deepEqual([status?.agent?.path, status?.conditions?.length], ['/public?id=1', 2]);
  });
});

test('every reason for a missing card is reported, and clears when its cause does', async () => {
  const ns = await inNamespace(bed, 'reasons');
  const synced = (reason: string) => ns.until('weather', 'Synced', reason);
  ns.serve('weather', json(cardOf('weather')));
  await ns.addCard('weather');
  await synced('False/WorkloadNotFound');
  await ns.addWorkload('weather', { labels: {} });
  await synced('False/NotAgentWorkload');
  await ns.patch(kinds.deployment, 'weather', { metadata: { labels: { 'rossoctl.io/type': 'agent' } } });
  await synced('False/NoProtocol');
  await ns.patch(kinds.deployment, 'weather', { metadata: { labels: { 'protocol.rossoctl.io/a2a': '' } } });
  await synced('False/WorkloadNotReady');
  await ns.addService('weather');
  await ns.addPod('weather');
  await synced('True/CardSynced');
  await ns.patch(kinds.service, 'weather', { metadata: { annotations: { 'rossoctl.io/port': 'nope' } } });
  await synced('False/ServiceNotFound');
  await ns.patch(kinds.service, 'weather', { metadata: { annotations: { 'rossoctl.io/port': null } } });
  await synced('True/CardSynced');
  const failures = [
    [answers(500), 'False/HTTPStatus'],
    [send('[]'), 'False/NotACard'],
    [send('<html>'), 'False/NotJSON'],
    [send('{"a":1,"a":2}'), 'False/NotACard'],
    [answers(302, { location: '/again' }), 'False/Redirected'],
    [json({ big: 'x'.repeat(1_100_000) }), 'False/TooLarge'],
  ] as const;
  for (const [behaviour, reason] of failures) {
    ns.serve('weather', behaviour);
    await synced(reason);
    assert.equal((await ns.card('weather')).status?.agent?.name, 'weather', 'the last card stays');
  }
  ns.serve('weather', json(cardOf('other')));
  // An oversized answer doubles the interval.
  bed.advance();
  await synced('True/CardSynced');
  await ns.remove(kinds.deployment, 'weather');
  await synced('False/WorkloadNotFound');
  const events = await ns.events('weather');
  const expected = ['WorkloadNotFound', 'NotAgentWorkload', 'NoProtocol', 'HTTPStatus', 'NotACard', 'CardChanged'];
  for (const reason of expected) assert.ok(events.includes(reason), `${reason} in ${events.join()}`);
});

test('a kind that cannot be a target is reported, and StatefulSets and DaemonSets can', async () => {
  const ns = await inNamespace(bed, 'kinds');
  for (const kind of ['StatefulSet', 'DaemonSet'] as const) {
    await ns.addAgent(kind.toLowerCase(), { kind });
    await ns.until(kind.toLowerCase(), 'Synced', 'True/CardSynced');
  }
  await ns.addCard('odd', { targetRef: { apiVersion: 'v1', kind: 'ConfigMap', name: 'odd' } });
  await ns.until('odd', 'Synced', 'False/TargetUnsupported');
});

test('a card of more than 256 KiB is known but not stored, and Ready says so', async () => {
  const ns = await inNamespace(bed, 'large');
  await ns.addAgent('weather', { body: JSON.stringify(cardOf('weather', { blob: 'x'.repeat(300_000) })) });
  await ns.until('weather', 'Ready', 'False/CardTooLarge');
  const { status } = await ns.card('weather');
  assert.equal(status?.card, undefined);
  assert.equal(status?.agent?.name, 'weather');
  assert.equal(await ns.condition('weather', 'Synced'), 'True/CardSynced');
});

test('of two cards for one workload one counts, the other names it, and takes over when it is gone', async () => {
  const ns = await inNamespace(bed, 'duplicates');
  await ns.addAgent('weather');
  await ns.addCard('second', (await ns.card('weather')).spec);
  const cards = [await ns.card('weather'), await ns.card('second')];
  const first = firstCard(cards)?.metadata.name ?? '';
  const other = first === 'weather' ? 'second' : 'weather';
  await ns.until(first, 'Synced', 'True/CardSynced');
  await ns.until(other, 'Synced', 'False/DuplicateTarget');
  assert.match(await ns.message(other, 'Synced'), new RegExp(`AgentCard ${first} `));
  await ns.remove(kinds.agentCard, first);
  await ns.untilGone(kinds.agentCard, first);
  await ns.until(other, 'Synced', 'True/CardSynced');
});

test('a new card costs a finalizer, a status and an event; a hundred more reconciles cost nothing', async () => {
  const ns = await inNamespace(bed, 'idle');
  await ns.addCard('weather');
  await ns.until('weather', 'Synced', 'False/WorkloadNotFound');
  const before = await ns.requests();
  // The engine repeats a write that its cache has not shown after 5 s.
  assert.deepEqual([...new Set(before)].map((text) => text.replace(/\.[0-9a-f]{16} /, ' ')).sort(), [
    'create events.k8s.io/events weather in idle',
    'patch agent.rossoctl.dev/agentcards weather in idle',
    'patch agent.rossoctl.dev/agentcards/status weather in idle',
  ]);
  for (let i = 0; i < 100; i += 1) await ns.reconcile('weather');
  assert.deepEqual(await ns.events('weather'), ['WorkloadNotFound']);
  assert.deepEqual(await ns.requests(), before);
});

test('in a steady state agents are polled and the API server gets no request', async () => {
  const ns = await inNamespace(bed, 'steady');
  const names = Array.from({ length: 10 }, (_, i) => `agent-${i}`);
  for (const name of names) await ns.addAgent(name);
  for (const name of names) await ns.until(name, 'Synced', 'True/CardSynced');
  const before = await ns.requests();
  await bed.poll(names.map(ns.hostOf), 3);
  assert.deepEqual(await ns.requests(), before);
});

/** The Deployment `weather` with its card and no pod, and a Service if there is a `targetPort`. */
async function withoutPods(namespace: string, targetPort?: string | number) {
  const ns = await inNamespace(bed, namespace);
  await ns.addWorkload('weather');
  if (targetPort !== undefined) await ns.addService('weather', { ports: [{ name: 'http', port: 80, targetPort }] });
  await ns.addCard('weather');
  await ns.settled();
  return ns;
}

test('while a rollout to another port is stuck, the old pod is polled at its own port', async () => {
  const ns = await withoutPods('stuck', 'cards');
  bed.agents.serve('10.9.1.1:8080', json(cardOf('weather')));
  await ns.addPod('weather', 'old', { ip: '10.9.1.1', ports: [{ name: 'cards', containerPort: 8080 }] });
  await ns.until('weather', 'Synced', 'True/CardSynced');
  const ports = [{ name: 'cards', containerPort: 8081 }];
  const containers = [{ name: 'agent', image: 'example.test/none:2', ports }];
  await ns.patch(kinds.deployment, 'weather', { spec: { template: { spec: { containers } } } });
  // Revisions that begin within the same second are ordered by their hash.
  await ns.addReplicaSet('weather', '5c8b');
  await ns.addPod('weather', 'stuck', { ports, isReady: false });
  await ns.settled();
  await bed.poll(['10.9.1.1:8080'], 2);
  assert.equal(await ns.condition('weather', 'Synced'), 'True/CardSynced');
  assert.match(await ns.message('weather', 'Synced'), /\(Service weather, port http 80\)/);
  bed.agents.serve('10.9.1.3:8081', json(cardOf('newer')));
  await ns.addPod('weather', 'new', { ip: '10.9.1.3', ports });
  await eventually(async () => assert.equal((await ns.card('weather')).status?.agent?.name, 'newer'));
});

test('a Service leads to a native sidecar’s port by its name', async () => {
  const ns = await withoutPods('sidecar', 'cards');
  bed.agents.serve('10.9.2.1:8123', json(cardOf('weather')));
  await ns.addPod('weather', 'a', { ip: '10.9.2.1', sidecarPorts: [{ name: 'cards', containerPort: 8123 }] });
  await ns.until('weather', 'Synced', 'True/CardSynced');
});

test('a Service that selects by the label of a revision is found, also when it is created last', async () => {
  const ns = await withoutPods('revision');
  bed.agents.serve('10.9.3.1:8080', json(cardOf('weather')));
  await ns.addPod('weather', 'a', { ip: '10.9.3.1' });
  await ns.until('weather', 'Synced', 'False/ServiceNotFound');
  await ns.addService('stable', { selector: { 'pod-template-hash': '7d9f8c6b5' } });
  await ns.until('weather', 'Synced', 'True/CardSynced');
});

test('a timeout names the pod, its address and the policy that blocks the operator; a second replica takes over', async () => {
  const ns = await withoutPods('replicas', 8080);
  await bed.client.create(kinds.networkPolicy, {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: ns.namespace, name: 'default-deny' },
    spec: { podSelector: {}, policyTypes: ['Ingress'] },
  });
  bed.agents.serve('10.9.4.1:8080', hangs);
  await ns.addPod('weather', 'a', { ip: '10.9.4.1' });
  await ns.until('weather', 'Synced', 'False/Timeout');
  const message = await ns.message('weather', 'Synced');
  assert.match(message, /^http:\/\/10\.9\.4\.1:8080\/\S+ \(pod a, Service weather, port http 80\) gave no complete/);
  assert.match(message, /within 1 s\. NetworkPolicy default-deny does not let the operator in: add one that /);
  bed.agents.serve('10.9.4.2:8080', json(cardOf('weather')));
  await ns.addPod('weather', 'b', { ip: '10.9.4.2' });
  await ns.settled();
  await ns.reconcile('weather');
  bed.advance(4);
  await ns.until('weather', 'Synced', 'True/CardSynced');
  const before = bed.agents.fetches('10.9.4.1:8080');
  await bed.poll(['10.9.4.2:8080'], 2);
  assert.equal(bed.agents.fetches('10.9.4.1:8080'), before, 'the pod that answers is polled first');
});

/** `CROWD=500` runs the test at the size of the benchmark. */
const count = Number(process.env['CROWD'] ?? 40);

test(`of ${count} agents three in ten are hostile: every healthy one is synced`, async () => {
  await bed.operator().stop();
  const ns = await inNamespace(bed, 'crowd');
  const garbage = ['<html>', '{"a":1,"a":2}', '['.repeat(100_000)].map((body) => send(body));
  const hostile = [hangs, drips, floods, answers(500), ...garbage];
  const nameOf = (i: number) => `${i % 10 < 3 ? 'hostile' : 'healthy'}-${i}`;
  const indexes = Array.from({ length: count }).keys();
  const createAgents = async () => {
    for (const i of indexes) {
      await ns.addAgent(nameOf(i), { kind: 'StatefulSet' });
      if (nameOf(i).startsWith('hostile')) bed.agents.serve(ns.hostOf(nameOf(i)), hostile[i % hostile.length] ?? hangs);
    }
  };
  await Promise.all(Array.from({ length: 16 }, createAgents));
  await bed.startOperator({ settings: { requireSignature: false } });
  const expected = /^healthy-\d+ True\/CardSynced|^hostile-\d+ False\/(Timeout|TooLarge|HTTPStatus|NotJSON|NotACard)/;
  for (const name of Array.from({ length: count }, (_, i) => nameOf(i))) {
    await eventually(async () => assert.match(`${name} ${await ns.condition(name, 'Synced')}`, expected));
  }
  const writes = (await ns.requests()).filter((request) => request.includes('/status ')).length;
  assert.ok(writes <= 3 * count, `${writes} status writes for ${count} cards`);
});
