/** Which cards a change enqueues, and which changes enqueue none. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { AgentCard } from '../../../../runtime/api/agent-card.ts';
import { networkPolicyName } from '../../../../runtime/api/names.ts';
import { configWatches } from '../../../../runtime/config/read.ts';
import type { KubeObject, Live, Reader, Watch } from '../../../../runtime/engine/types.ts';
import { policyGauge } from '../../../../runtime/features/network-policy/metrics.ts';
import { triggers } from '../../../../runtime/features/network-policy/triggers.ts';
import { networkPolicies } from '../../../../runtime/features/network-policy/watch.ts';
import { createMetrics } from '../../../../runtime/process/metrics.ts';
import { agentCards, everyCard } from '../../../../runtime/workload/cards/agent-cards.ts';
import { workloadRows } from '../../../../runtime/workload/kinds.ts';
import { fileSources } from '../../../../runtime/workload/trigger.ts';
import { namespaceDefaults } from '../../../support/workload-objects.ts';
import { readerOf } from '../agent-runtime/reader.ts';
import { onHost } from './decide-rows.ts';
import { card, condition, foreignPolicy, permissive, policy, selector, workload } from './fixtures.ts';

const watches = configWatches('rossoctl-system');
const deployments = workloadRows[0]?.watch as Watch;

const weather = card();
const second = card({ name: 'second' });
const set = card({ name: 'set', spec: { targetRef: { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'weather' } } });
const storm = card({
  name: 'storm',
  spec: { targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'storm' } },
});
const elsewhere = card({ name: 'elsewhere', namespace: 'team2' });
const all = [weather, second, set, storm, elsewhere];

function readerWith(cards: readonly AgentCard[]): Reader {
  return readerOf(new Map<Watch, readonly KubeObject[]>([[agentCards as Watch, cards]]));
}

function woken(watch: Watch, change: { old?: KubeObject; now?: KubeObject }, cards: readonly AgentCard[] = all) {
  const [one] = triggers(watches).filter((each) => each.watch === watch);
  assert.ok(one);
  return one
    .affects(change, readerWith(cards))
    .map(({ namespace, name }) => `${namespace}/${name}`)
    .sort();
}

const cards = agentCards as Watch;
const policies = networkPolicies as Watch;

describe('cards', () => {
  test('a created or deleted card enqueues the cards of its workload and of its name', () => {
    assert.deepEqual(woken(cards, { now: weather }), ['team1/second', 'team1/set']);
    assert.deepEqual(woken(cards, { old: weather }), ['team1/second', 'team1/set']);
  });
  test('a new target enqueues the cards of both targets', () => {
    const moved = { ...weather, spec: storm.spec };
    assert.deepEqual(woken(cards, { old: weather, now: moved }), ['team1/second', 'team1/set', 'team1/storm']);
  });
  test('a verdict enqueues no other card', () => {
    assert.deepEqual(woken(cards, { old: weather, now: card({ verified: 'True' }) }), []);
  });
  test('a deletion enqueues the cards that may become active', () => {
    assert.deepEqual(woken(cards, { old: weather, now: card({ deleted: true }) }), ['team1/second', 'team1/set']);
  });
});

describe('policies', () => {
  const namedWeather = ['team1/second', 'team1/set', 'team1/weather'];
  const allOfTeam1 = [...namedWeather, 'team1/storm'].sort();
  test('our deleted policy enqueues its card and the cards that may need its name', () => {
    assert.deepEqual(woken(policies, { old: policy({ card: storm }) }), allOfTeam1);
  });
  test('an edit of our policy enqueues them too; an unchanged one enqueues none', () => {
    assert.deepEqual(woken(policies, { old: policy(), now: permissive() }), namedWeather);
    const again = { ...policy(), metadata: { ...policy().metadata, resourceVersion: '2' } };
    assert.deepEqual(woken(policies, { old: policy(), now: again }), []);
  });
  test('a foreign policy enqueues the card that needs its name, and none otherwise', () => {
    assert.deepEqual(woken(policies, { now: foreignPolicy('storm-signature-policy') }), ['team1/storm']);
    assert.deepEqual(woken(policies, { now: foreignPolicy('weather-signature-policy-statefulset') }), namedWeather);
    assert.deepEqual(woken(policies, { now: foreignPolicy('weather') }), []);
    assert.deepEqual(woken(policies, { now: foreignPolicy('deny-all') }), []);
  });
  test('a foreign policy enqueues the cards whose pods it selects or selected', () => {
    const labelled = (app: string) =>
      workload('Deployment', { selector, template: { metadata: { labels: { app } } } }, app).object;
    const known = new Map<Watch, readonly KubeObject[]>([
      [agentCards as Watch, all],
      [deployments, [labelled('weather'), labelled('storm')]],
    ]);
    const [one] = triggers(watches).filter(({ watch }) => watch === policies);
    const of = (app: string) => ({ ...foreignPolicy('allow'), spec: { podSelector: { matchLabels: { app } } } });
    const names = (change: { old?: KubeObject; now?: KubeObject }) =>
      one?.affects(change, readerOf(known)).map(({ name }) => name);
    assert.deepEqual(names({ now: of('storm') }), ['storm']);
    assert.deepEqual(names({ old: of('storm'), now: of('weather') }), ['weather', 'second', 'storm']);
    assert.deepEqual(names({ old: of('storm'), now: of('storm') }), []);
    assert.deepEqual(names({ now: of('web') }), []);
  });
  test('a possibly truncated name enqueues every card of the namespace', () => {
    const long = networkPolicyName('w'.repeat(250));
    assert.deepEqual(woken(policies, { now: foreignPolicy(long) }), allOfTeam1);
  });
});

describe('workloads and configuration', () => {
  const { object } = workload();
  test('a workload enqueues its cards when it is created or deleted, or changes its selector or hostNetwork', () => {
    assert.deepEqual(woken(deployments, { now: object }), ['team1/second', 'team1/weather']);
    assert.deepEqual(woken(deployments, { old: object }), ['team1/second', 'team1/weather']);
    const other = workload('Deployment', { selector: { matchLabels: { app: 'x' } } }).object;
    assert.deepEqual(woken(deployments, { old: object, now: other }), ['team1/second', 'team1/weather']);
    assert.deepEqual(woken(deployments, { old: object, now: onHost.object }), ['team1/second', 'team1/weather']);
  });
  test('scaling and rolling out enqueue nothing', () => {
    const scaled = { ...object, spec: { ...(object as unknown as { spec: object }).spec, replicas: 9 } };
    assert.deepEqual(woken(deployments, { old: object, now: scaled }), []);
  });
  test('the platform’s configuration enqueues all cards, a namespace’s its own, and unchanged text none', () => {
    assert.equal(woken(watches.platform, { now: namespaceDefaults('rossoctl-system', 'a') }).length, 5);
    assert.equal(woken(watches.gates, { now: namespaceDefaults('rossoctl-system', 'a') }).length, 5);
    assert.deepEqual(
      woken(watches.defaults, { old: namespaceDefaults('team2', 'a'), now: namespaceDefaults('team2', 'b') }),
      ['team2/elsewhere'],
    );
    assert.deepEqual(
      woken(watches.platform, { old: namespaceDefaults('x', 'a'), now: namespaceDefaults('x', 'a') }),
      [],
    );
  });
  test('a mounted file enqueues all cards', () => {
    const listeners: (() => void)[] = [];
    const file: Live<unknown> = {
      current: 1,
      subscribe: (listener) => {
        listeners.push(() => listener(2));
        return () => {};
      },
    };
    const names: string[] = [];
    const [source] = fileSources({ config: file }, everyCard);
    source?.start(({ name }) => names.push(name), readerWith(all));
    for (const listener of listeners) listener();
    assert.equal(names.length, 5);
  });
});

test('a metric counts cards by network state, only on the leader', async () => {
  const metrics = createMetrics({ process: false });
  const source = policyGauge(metrics);
  const lines = async () =>
    (await metrics.text()).split('\n').filter((line) => line.startsWith('rossoctl_network_policies{'));
  assert.deepEqual(await lines(), []);
  const withReason = (reason: string, name: string) =>
    card({ name, status: { conditions: [condition('NetworkPolicyReady', 'True', { reason })] } });
  const stop = source.start(
    () => {},
    readerWith([withReason('Permissive', 'a'), withReason('Permissive', 'b'), withReason('NameTaken', 'c'), weather]),
  );
  const counted = (await lines()).filter((line) => !line.endsWith(' 0'));
  assert.deepEqual(counted.sort(), [
    'rossoctl_network_policies{reason="NameTaken"} 1',
    'rossoctl_network_policies{reason="Permissive"} 2',
  ]);
  stop();
  assert.deepEqual(await lines(), []);
});
