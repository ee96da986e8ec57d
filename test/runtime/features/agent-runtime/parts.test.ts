/** The smaller decisions of the enrolment controller: release, skills, identity, events, permissions. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as fc from 'fast-check';
import { agentRuntimeReasons } from '../../../../runtime/api/conditions.ts';
import { annotations, labels } from '../../../../runtime/api/names.ts';
import { sentences } from '../../../../runtime/encoding/sentence.ts';
import { skillsResolved } from '../../../../runtime/features/agent-runtime/conditions/skills-resolved.ts';
import { configurationOf } from '../../../../runtime/features/agent-runtime/configuration.ts';
import { release } from '../../../../runtime/features/agent-runtime/decide.ts';
import { conditionEvents } from '../../../../runtime/features/agent-runtime/events.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { permissions } from '../../../../runtime/features/agent-runtime/permissions.ts';
import {
  after,
  authBridge,
  configuration,
  enrolledWorkload,
  noLayers,
  observed,
  otherHash,
  planOf,
  pod,
  runtime,
  workload,
} from './fixtures.ts';
import { broken, gates, waiting } from './situations.ts';

const deleted = runtime({ deleted: true });
const held = { runtime: deleted, target: { found: enrolledWorkload() } } as const;

test('release removes our keys and the ConfigMap we made, and nothing else', () => {
  const plan = release(observed(held));
  assert.deepEqual(plan.patch?.[0]?.body, {
    metadata: { labels: { [labels.type]: null, [labels.managedBy]: null } },
    spec: {
      template: { metadata: { labels: { [labels.type]: null }, annotations: { [annotations.configHash]: null } } },
    },
  });
  assert.deepEqual(
    plan.remove?.map(({ name }) => name),
    ['rossoctl-authbridge-config'],
  );
});

const releases: readonly (readonly [reason: string, given: Partial<Observed>, patched: string[], removed: number])[] = [
  ['a missing target', { target: { missing: true } }, [], 1],
  ['an unsupported kind', { target: { unsupported: 'x' } }, [], 1],
  ['a terminating namespace', { namespace: { labels: {}, isTerminating: true } }, ['weather-agent'], 1],
  ['a broken configuration', { configuration: { kind: 'broken', problems: [] } }, ['weather-agent'], 1],
  ['another AgentRuntime has the same target', { siblings: [runtime({ name: 'b' })], hasNeighbours: true }, [], 0],
  ['a workload that was never enrolled', { target: { found: workload() } }, [], 1],
  [
    'an old target that was not released yet',
    { previousTarget: enrolledWorkload({ name: 'old' }) },
    ['weather-agent', 'old'],
    1,
  ],
  ['another AgentRuntime of the namespace remains', { hasNeighbours: true }, ['weather-agent'], 0],
  ['the ConfigMap is a person’s', { authBridge: authBridge(noLayers, true) }, ['weather-agent'], 0],
];
for (const [reason, given, patched, removed] of releases) {
  test(`release: ${reason}`, () => {
    const plan = release(observed({ ...held, ...given }));
    assert.deepEqual(
      plan.patch?.map(({ target }) => target.name),
      patched,
    );
    assert.equal(plan.remove?.length, removed);
    assert.deepEqual([plan.apply, plan.status, plan.events], [undefined, undefined, undefined]);
  });
}

test('a type label that the selector requires stays on the template, or the API server would refuse the patch', () => {
  const found = enrolledWorkload({ spec: { selector: { matchLabels: { [labels.type]: 'agent' } } } });
  assert.deepEqual(release(observed({ ...held, target: { found } })).patch?.[0]?.body, {
    metadata: { labels: { [labels.type]: null, [labels.managedBy]: null } },
    spec: { template: { metadata: { annotations: { [annotations.configHash]: null } } } },
  });
});

test('a namespace’s configuration is computed once, and an override never leaks into it', () => {
  const plain = configurationOf(noLayers, runtime());
  const own = configurationOf(noLayers, runtime({ spec: { mtlsMode: 'strict' } }));
  assert.ok(plain.kind === 'usable' && own.kind === 'usable');
  assert.equal(plain.shared, own.shared);
  assert.equal(plain.effective, plain.shared);
  assert.equal(own.effective.config.mtls.mode, 'strict');
  assert.equal(own.shared.config.mtls.mode, 'permissive');
  assert.equal(own.hash, plain.hash);
  const invalid = configurationOf(noLayers, runtime({ spec: { mtlsMode: 'sideways' as 'strict' } }));
  assert.equal(invalid.kind, 'broken');
});

const annotated = (text: string) => workload({ annotations: { [annotations.skills]: text } });
const lists: readonly {
  readonly text: string;
  readonly own?: readonly string[];
  readonly found: readonly string[] | undefined;
  readonly reason: string;
}[] = [
  { text: '["b","a","b"]', found: ['b', 'a'], reason: 'SkillsFound' },
  { text: '["a"]', own: ['c', 'a'], found: ['a', 'c'], reason: 'SkillsFound' },
  { text: '', found: undefined, reason: 'SkillsFound' },
  { text: '[]', found: undefined, reason: 'SkillsFound' },
  { text: 'forecast', found: undefined, reason: 'SkillsInvalid' },
  { text: '{"a":1}', own: ['c'], found: undefined, reason: 'SkillsInvalid' },
  { text: '[1]', found: undefined, reason: 'SkillsInvalid' },
  { text: JSON.stringify(['x'.repeat(257), 'ok', '']), found: ['ok'], reason: 'SkillsFound' },
];
for (const { text, own, found, reason } of lists) {
  test(`skills: ${text.slice(0, 20)} with ${own?.join() ?? 'none'} of its own`, () => {
    const result = skillsResolved(annotated(text), own);
    assert.deepEqual(result.linkedSkills, found);
    assert.equal(result.condition.reason, reason);
  });
}

test('skills: at most 256 are listed', () => {
  const many = JSON.stringify(Array.from({ length: 1000 }, (_, i) => `s${i}`));
  assert.equal(skillsResolved(annotated(many)).linkedSkills?.length, 256);
});

test('skills: listed only behind their gate; an unreadable annotation is one event and stops nothing', () => {
  const found = enrolledWorkload({ annotations: { [annotations.skills]: '["a"]' } });
  assert.equal(planOf(observed({ target: { found } })).status?.linkedSkills, undefined);
  const on = observed({ target: { found }, configuration: configuration(gates({ skillDiscovery: true })) });
  assert.deepEqual(planOf(on).status?.linkedSkills, ['a']);
  const bad = { ...on, target: { found: enrolledWorkload({ annotations: { [annotations.skills]: 'a' } }) } };
  const plan = planOf(bad);
  assert.equal(plan.status?.phase, 'Active');
  assert.deepEqual(
    plan.events?.map(({ reason }) => reason),
    ['Configured', 'SkillAnnotationParseError'],
  );
  assert.deepEqual(planOf(after(bad, plan)).events, []);
});

test('every reason of Ready has an event of its own, except those of a wait', () => {
  for (const reason of agentRuntimeReasons.Ready) {
    const condition = { type: 'Ready', status: 'False', reason, message: 'm', lastTransitionTime: 't' } as const;
    assert.deepEqual(
      conditionEvents([], [condition]).map((event) => event.reason),
      reason === 'RolloutPending' || reason === 'ClientAwaited' ? [] : [reason],
    );
  }
});

test('several messages are joined into one bounded text', () => {
  assert.equal(sentences(['a', 'b.']), 'a. b.');
  assert.match(sentences(Array.from({ length: 12 }, (_, i) => `${i}`)), /^0\. .* 9\. There are more\.$/);
});

test('permissions: no wildcard, no change to workloads’ pods or to any ConfigMap but our own', () => {
  for (const { resources, verbs, why } of permissions) {
    assert.ok(!resources.includes('*') && why.length > 20);
    assert.ok(!resources.includes('pods') || verbs.every((verb) => ['list', 'watch', 'create'].includes(verb)));
  }
  const writes = permissions.filter(
    ({ resources, verbs }) => resources.includes('configmaps') && verbs.includes('patch'),
  );
  assert.deepEqual(
    writes.map(({ resourceNames }) => resourceNames),
    [['rossoctl-authbridge-config'], ['rossoctl-quarantine']],
  );
});

test('property: decide is idempotent, and never writes for a duplicate AgentRuntime or despite an obstacle', () => {
  const arbitrary = fc.record({
    isEnrolled: fc.boolean(),
    hash: fc.constantFrom(undefined, otherHash),
    helm: fc.boolean(),
    type: fc.constantFrom('agent' as const, 'tool' as const),
    older: fc.boolean(),
    csi: fc.boolean(),
    account: fc.constantFrom(undefined, 'sa'),
    strict: fc.boolean(),
    isBroken: fc.boolean(),
    bare: fc.nat(12),
    slot: fc.constantFrom<Observed['slot']>({ kind: 'none' }, { kind: 'held', leftMs: 5 }, waiting(9_000)),
  });
  fc.assert(
    fc.property(arbitrary, (facts) => {
      const shape = {
        ...(facts.hash === undefined ? {} : { hash: facts.hash }),
        ...(facts.helm ? { labels: { [labels.managedBy]: 'Helm' } } : {}),
        ...(facts.account === undefined ? {} : { serviceAccount: facts.account }),
      };
      const of = runtime({ spec: { type: facts.type } });
      const before = observed({
        runtime: of,
        target: { found: facts.isEnrolled ? enrolledWorkload(shape) : workload(shape) },
        siblings: facts.older ? [runtime({ name: 'older', created: '2020-01-01T00:00:00Z' })] : [],
        configuration: configuration(facts.isBroken ? broken('invalid') : noLayers, of),
        namespace: {
          labels: facts.strict ? { 'pod-security.kubernetes.io/enforce': 'baseline' } : {},
          isTerminating: false,
        },
        hasCsiDriver: facts.csi,
        hasServiceAccount: false,
        authBridge: undefined,
        pods: Array.from({ length: facts.bare }, (_, i) => pod(`p${i}`, { isInjected: false })),
        slot: facts.slot,
      });
      const plan = planOf(before);
      const next = planOf(after(before, plan));
      assert.deepEqual(next.apply, []);
      assert.deepEqual(next.events, []);
      assert.deepEqual(
        next.status,
        plan.status?.configuredPods === undefined
          ? plan.status
          : { ...plan.status, configuredPods: next.status?.configuredPods },
      );
      if (facts.older) assert.deepEqual(plan.apply, []);
    }),
    { numRuns: 500 },
  );
});
