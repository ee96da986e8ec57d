/** Tests how a `targetRef` is resolved to its workload. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorkloadKind } from '../../../runtime/api/kinds.ts';
import type { Reader } from '../../../runtime/engine/types.ts';
import { findTarget } from '../../../runtime/workload/find.ts';
import { readerOf, unsynced } from '../features/agent-runtime/reader.ts';
import { object, workload } from './workloads.ts';

const cache = (...kinds: readonly WorkloadKind[]) =>
  readerOf(new Map(kinds.map((kind) => [workload(kind).row.watch, [object(kind)]])));

const ref = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather-agent' };

test('a target is found by group, kind, name and the namespace of its runtime', () => {
  const reader = cache('StatefulSet', 'Deployment');
  const target = findTarget(reader, 'team1', { ...ref, apiVersion: 'apps/v1beta2' });
  assert.ok('found' in target);
  assert.deepEqual([target.found.ref, target.found.row.kind], [ref, 'Deployment']);
});

test('an absent target is missing, also if it exists in another namespace', () => {
  const reader = cache('Deployment');
  assert.deepEqual(findTarget(reader, 'team2', ref), { missing: true });
  assert.deepEqual(findTarget(reader, 'team1', { ...ref, name: 'weather' }), { missing: true });
  assert.deepEqual(findTarget(reader, 'team1', { ...ref, kind: 'DaemonSet' }), { missing: true });
});

test('an unsupported kind is answered with the supported ones, without asking the cache', () => {
  const never: Reader = {
    get: () => assert.fail('asked'),
    list: () => assert.fail('asked'),
  };
  assert.deepEqual(findTarget(never, 'team1', { ...ref, apiVersion: 'foo.example/v1' }), {
    unsupported:
      'foo.example/v1 Deployment cannot be a target; supported are apps/v1 Deployment, apps/v1 StatefulSet, apps/v1 DaemonSet, batch/v1 Job, batch/v1 CronJob',
  });
});

test('an unsynced cache throws instead of reporting the target as missing', () => {
  assert.throws(() => findTarget(unsynced, 'team1', ref), /NotSynced/);
});
