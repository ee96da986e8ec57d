/** The rules that both validating webhooks share: what passes without a list, what is listed, what is refused and with which words. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { apiVersion } from '../../../../runtime/api/names.ts';
import type { LiveReader, Webhook } from '../../../../runtime/engine/types.ts';
import type { Targeted } from '../../../../runtime/features/validation/rules.ts';
import {
  createAgentCardValidator,
  createAgentRuntimeValidator,
} from '../../../../runtime/features/validation/webhook.ts';
import { expectRows, type Row, reader, request, resource, type Shape } from './fixtures.ts';

const creators = { AgentRuntime: createAgentRuntimeValidator, AgentCard: createAgentCardValidator };
const validator = (kind: keyof typeof creators, live: LiveReader) =>
  creators[kind]({ live, operatorNamespace: 'rossoctl-system' }) as Webhook<Targeted>;

for (const kind of ['AgentRuntime', 'AgentCard'] as const) {
  const validatorOf = (live: LiveReader) => validator(kind, live);
  const make = (shape?: Shape) => resource(kind, shape);
  const other = make({ name: 'other' });
  const rows: readonly Row<Targeted>[] = [
    {
      reason: 'a first one for a workload',
      ask: request('CREATE', make()),
      existing: [],
      decision: 'allow TargetFree',
      lists: 1,
    },
    {
      reason: 'a second one for the same workload, naming the first and what to do',
      ask: request('CREATE', make()),
      existing: [other],
      decision: 'deny DuplicateTarget',
      says: new RegExp(
        `^an ${kind} already targets Deployment weather-agent in namespace team1: other\\. A workload has one ${kind}: change other instead, or delete it first\\.$`,
      ),
      lists: 1,
    },
    {
      reason: 'the oldest of several holders is the one named',
      ask: request('CREATE', make()),
      existing: [make({ name: 'a', created: '2026-01-03T00:00:00Z' }), other],
      decision: 'deny DuplicateTarget',
      says: /: other\./,
    },
    {
      reason: 'a holder that is being deleted still counts; the sentence says to retry',
      ask: request('CREATE', make()),
      existing: [make({ name: 'other', deleted: true })],
      decision: 'deny DuplicateTarget',
      says: /being deleted\. Try again/,
    },
    {
      reason: 'same name, other kind: Deployment x and StatefulSet x',
      ask: request('CREATE', make({ kind: 'StatefulSet' })),
      existing: [other],
      decision: 'allow TargetFree',
    },
    {
      reason: 'another version of the same group is the same workload',
      ask: request('CREATE', make({ apiVersion: 'apps/v1beta2' })),
      existing: [other],
      decision: 'deny DuplicateTarget',
    },
    {
      reason: 'another group with the same kind is another workload',
      ask: request('CREATE', make({ apiVersion: 'apps.other.dev/v1' })),
      existing: [other],
      decision: 'allow TargetFree',
      says: /No other/,
    },
    {
      reason: 'the object itself is no duplicate',
      ask: request('CREATE', make()),
      existing: [make()],
      decision: 'allow TargetFree',
    },
    {
      reason: 'an UPDATE onto a taken target',
      ask: request('UPDATE', make(), make({ target: 'old' })),
      existing: [make({ target: 'old' }), other],
      decision: 'deny DuplicateTarget',
      lists: 1,
    },
    {
      reason: 'an UPDATE onto a free target',
      ask: request('UPDATE', make(), make({ target: 'old' })),
      existing: [make({ target: 'old' })],
      decision: 'allow TargetFree',
    },
    {
      reason: 'an UPDATE that keeps its target needs no list',
      ask: request('UPDATE', make({ spec: { mtlsMode: 'strict' } }), make()),
      existing: new Error('down'),
      decision: 'allow TargetUnchanged',
      lists: 0,
    },
    {
      reason: 'a change of metadata alone needs no list',
      ask: request('UPDATE', { ...make(), metadata: { name: 'weather', finalizers: [] } }, make()),
      existing: new Error('down'),
      decision: 'allow SpecUnchanged',
      lists: 0,
    },
    {
      reason: 'an object being deleted passes whatever its spec',
      ask: request('UPDATE', make({ deleted: true, apiVersion: '//' }), make({ target: 'b' })),
      existing: [other],
      decision: 'allow BeingDeleted',
      lists: 0,
    },
    {
      reason: 'deletion passes',
      ask: request('DELETE', undefined, make()),
      existing: new Error('down'),
      decision: 'allow NotChecked',
      lists: 0,
    },
    {
      reason: 'a sibling without any spec, older than the schema, is skipped',
      ask: request('CREATE', make()),
      existing: [{ apiVersion, kind, metadata: { name: 'x' } } as Targeted],
      decision: 'allow TargetFree',
    },
    {
      reason: 'a list that fails refuses with its cause',
      ask: request('CREATE', make()),
      existing: new Error('connection refused'),
      decision: 'deny ListFailed',
      says: new RegExp(`another ${kind} targets Deployment weather-agent .*connection refused.*Try again`),
    },
  ];

  expectRows(`validation of ${kind}s`, validatorOf, rows);

  test(`validation: only ${kind}s of a target of that name are listed`, async () => {
    const { live, calls } = reader([]);
    await validatorOf(live).review(request('CREATE', make()));
    assert.deepEqual(calls, [`${kind} team1 spec.targetRef.name=${make().spec.targetRef.name}`]);
  });

  const places: readonly (readonly [namespace: string, operation: 'CREATE' | 'UPDATE', because: string])[] = [
    ['kube-system', 'CREATE', 'SystemNamespace'],
    ['kube-public', 'CREATE', 'SystemNamespace'],
    ['kube-node-lease', 'CREATE', 'SystemNamespace'],
    ['rossoctl-system', 'CREATE', 'SystemNamespace'],
    ['kube-systems', 'CREATE', 'TargetFree'],
    ['kube-system', 'UPDATE', 'TargetFree'],
    ['rossoctl-system', 'UPDATE', 'TargetFree'],
  ];
  for (const [namespace, operation, because] of places) {
    test(`validation of ${kind}s: ${operation} in ${namespace} is ${because}`, async () => {
      const before = operation === 'UPDATE' ? make({ target: 'other' }) : undefined;
      const decision = await validatorOf(reader([]).live).review({ ...request(operation, make(), before), namespace });
      assert.equal(decision.reason, because);
      if (because !== 'SystemNamespace') return;
      assert.equal(decision.kind, 'deny');
      assert.match(
        decision.note,
        new RegExp(
          `^metadata\\.namespace: ${namespace} is .*create the ${kind} and its workload in another namespace\\.$`,
        ),
      );
    });
  }
}

async function warnings(shape: Shape): Promise<readonly string[]> {
  const decision = await validator('AgentRuntime', reader([]).live).review(
    request('CREATE', resource('AgentRuntime', shape)),
  );
  assert.equal(decision.kind, 'allow');
  return decision.warnings ?? [];
}

test('validation: an unsupported kind is admitted with a warning that lists what is supported', async () => {
  const [warning] = await warnings({ kind: 'ReplicaSet' });
  assert.match(warning ?? '', /^spec\.targetRef: ReplicaSet of apps\/v1 .*Deployment \(apps\/v1\), StatefulSet/);
  assert.equal((await warnings({ kind: 'Deployment', apiVersion: 'example.dev/v1' })).length, 1);
});

test('validation: a sampling rate gets a warning only if it has no effect', async () => {
  const [warning] = await warnings({ spec: { trace: { sampling: { type: 'always', rate: 0.5 } } } });
  assert.match(warning ?? '', /^spec\.trace\.sampling\.rate: .*always/);
  assert.deepEqual(await warnings({ spec: { trace: { sampling: { rate: 0.5 } } } }), []);
  assert.deepEqual(await warnings({ spec: { trace: { sampling: { type: 'probabilistic', rate: 0.5 } } } }), []);
});
