/** Tests which agents the quarantine list closes, and which agents a change to the list affects. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../../runtime/api/agent-runtime.ts';
import type { ConfigMap } from '../../../runtime/api/kubernetes.ts';
import { quarantineKey } from '../../../runtime/api/quarantine.ts';
import { configWatches } from '../../../runtime/config/read.ts';
import { NotSynced } from '../../../runtime/engine/errors.ts';
import type { KubeObject, Watch } from '../../../runtime/engine/types.ts';
import { quarantineOf, runtimesConcerned } from '../../../runtime/workload/quarantine.ts';
import { agentRuntimes } from '../../../runtime/workload/watches.ts';
import { readerOf } from '../features/agent-runtime/reader.ts';

const watch = configWatches('rossoctl-system').quarantine;

const list = (data: Record<string, string>, more: Partial<ConfigMap> = {}): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'rossoctl-system', name: 'rossoctl-quarantine' },
  data,
  ...more,
});

const runtime = (namespace: string, name: string, target = name): AgentRuntime => ({
  apiVersion: 'agent.rossoctl.dev/v1alpha1',
  kind: 'AgentRuntime',
  metadata: { namespace, name },
  spec: { type: 'agent', targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
});

const cache = (of: Watch, objects: readonly KubeObject[]) => readerOf(new Map([[of, objects]]));

const withWorkload = 'leaks data\nworkload: Deployment/weather\n';
const rows: readonly (readonly [string, ConfigMap | undefined, string | undefined])[] = [
  ['a list that does not exist closes nobody', undefined, undefined],
  ['the value is the reason', list({ 'team1.weather': 'leaks data' }), 'leaks data'],
  ['the line with the workload is no part of the reason', list({ 'team1.weather': withWorkload }), 'leaks data'],
  ['an empty value closes too', list({ 'team1.weather': '' }), 'no reason given'],
  ['so does a binary one', list({}, { binaryData: { 'team1.weather': '' } }), 'no reason given'],
  ['the reason is one plain line', list({ 'team1.weather': '\u001b[31ma\nb' }), 'a b'],
  ['a long reason is cut', list({ 'team1.weather': 'x'.repeat(400) }), `${'x'.repeat(299)}…`],
  ['an AgentRuntime of another name does not open the workload', list({ 'team1.former': withWorkload }), 'leaks data'],
  ['its own entry gives the reason', list({ 'team1.a': withWorkload, 'team1.weather': 'own' }), 'own'],
  ['another namespace is not meant', list({ 'team2.weather': withWorkload }), undefined],
  ['nor another kind', list({ 'team1.other': 'x\nworkload: StatefulSet/weather' }), undefined],
  ['nor a longer name', list({ 'team1.weather.v2': 'x', team1: 'x' }), undefined],
];

for (const [sentence, stored, reason] of rows) {
  test(sentence, () => {
    const found = quarantineOf(cache(watch, stored ? [stored] : []), watch, runtime('team1', 'weather'));
    assert.deepEqual(found, reason === undefined ? { kind: 'open' } : { kind: 'closed', reason });
  });
}

test('a list that cannot be read is not an empty one', () => {
  const refuse = () => {
    throw new NotSynced(watch.id, 'forbidden');
  };
  assert.equal(quarantineOf({ get: refuse, list: refuse }, watch, runtime('team1', 'weather')).kind, 'unreadable');
});

test('the longest names have keys that a ConfigMap takes, each its own', () => {
  const [namespace, stem] = ['n'.repeat(63), 'a'.repeat(252)];
  const key = quarantineKey(namespace, `${stem}1`);
  assert.match(key, /^[-._a-zA-Z0-9]{253}$/);
  const reader = cache(watch, [list({ [key]: 'x' })]);
  const kinds = ['1', '2'].map((end) => quarantineOf(reader, watch, runtime(namespace, `${stem}${end}`)).kind);
  assert.deepEqual(kinds, ['closed', 'open']);
});

test('a change concerns those that it closes, opens or gives another reason', () => {
  const all = ['closed', 'opened', 'reworded', 'same', 'never'].map((name) => runtime('team1', name));
  const reader = cache(agentRuntimes, [...all, runtime('team2', 'renamed', 'weather')]);
  const old = list({ 'team1.opened': 'x', 'team1.reworded': 'x', 'team1.same': 'x' });
  const now = list({ 'team1.closed': 'x', 'team1.reworded': 'y', 'team1.same': 'x', 'team2.gone': withWorkload });
  const names = (change: object) => runtimesConcerned(change, reader).map(({ name }) => name);
  assert.deepEqual(names({ old, now }), ['closed', 'opened', 'reworded', 'renamed']);
  assert.deepEqual(names({ old }), ['opened', 'reworded', 'same']);
});
