/** Others at work on the same objects: duplicate AgentRuntimes, actors that undo our labels, namespaces and targets that vanish. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, labels } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import { isNotFound } from '../../runtime/engine/errors.ts';
import { createAgentRuntimeValidator } from '../../runtime/features/validation/webhook.ts';
import { request } from '../runtime/features/validation/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import { nothingCarried } from '../support/enrolments.ts';
import { kindOf } from '../support/operator-platform.ts';
import { runtimeFor, workload } from '../support/workload-objects.ts';
import {
  bed,
  clock,
  enrolmentOf,
  fastForward,
  newNamespace,
  patch,
  read,
  useEnrolmentBed,
  withEnrolledAgent,
} from './bed.ts';

useEnrolmentBed('contention');

const readyOf = ({ status }: AgentRuntime) => conditionOf(status, 'Ready')?.reason;
const targets = Array.from({ length: 20 }, (_, i) => `d${i}`);

function runtimeNamed(namespace: string, name: string, target: string): AgentRuntime {
  return { ...runtimeFor(workload('Deployment', namespace, target)), metadata: { namespace, name } };
}

test('of pairs created at once exactly one is Active, the other names the winner, and takes over when it goes', async () => {
  const ns = await newNamespace('pairs');
  const agents = await Promise.all(targets.map((name) => ns.deploy({}, name)));
  const createPair = (target: string) =>
    Promise.all(['a', 'b'].map((side) => bed.create(runtimeNamed(ns.name, `${side}-${target}`, target))));
  const age = ({ metadata }: AgentRuntime) => `${metadata.creationTimestamp} ${metadata.uid}`;
  const pairs = (await Promise.all(targets.map(createPair))).map((pair) =>
    pair.sort((a, b) => (age(a) < age(b) ? -1 : 1)).map(({ metadata }) => metadata.name),
  );
  for (const [winner, loser] of pairs) {
    await ns.reports('Active/Configured', winner);
    const { message = '' } = await ns.reports('Error/DuplicateTarget', loser);
    assert.ok(message.includes(`AgentRuntime ${winner} `), message);
  }
  const [winner, loser] = pairs[0] ?? [];
  await ns.release(winner);
  await ns.reports('Active/Configured', loser);
  assert.equal((await read(agents[0] ?? assert.fail())).metadata.generation, 2, 'nothing was stripped in between');
});

test('the validator lists live: of 20 pairs sent one after the other every second one is refused', async () => {
  const { name: namespace } = await newNamespace('validated');
  const validator = createAgentRuntimeValidator({ live: liveReader(bed.client), operatorNamespace: install.namespace });
  const review = (object: AgentRuntime) => validator.review({ ...request('CREATE', object), namespace });
  for (const target of targets) {
    const first = runtimeNamed(namespace, `a-${target}`, target);
    assert.equal((await review(first)).kind, 'allow');
    await bed.create(first);
    const { kind, note } = await review(runtimeNamed(namespace, `b-${target}`, target));
    assert.equal(kind, 'deny');
    assert.ok(note.includes(`: a-${target}.`), note);
  }
});

test('an actor that keeps stripping our label is reported, gets it back after growing pauses, and all recovers when it stops', async () => {
  const { ns, agent } = await withEnrolledAgent('conflict');
  const isLabelled = async () => (await enrolmentOf(agent)).templateLabel === 'agent';
  const strip = () => patch(agent, { spec: { template: { metadata: { labels: { [labels.type]: null } } } } });
  for (let revert = 0; revert < 2; revert += 1) {
    await strip();
    await eventually(isLabelled);
  }
  for (const pauseMs of [10_000, 20_000]) {
    await bed.cached(await strip());
    await ns.reconcile();
    const { message = '' } = await ns.reports('Error/FieldConflict');
    assert.match(message, /keeps undoing the label rossoctl\.io\/type .* on Deployment weather/);
    await clock.advance(pauseMs - 1_000);
    await ns.reconcile();
    assert.equal(await isLabelled(), false);
    await clock.advance(1_000);
    await eventually(isLabelled);
  }
  await fastForward(ns.reports('Active/Configured'));
  assert.equal(await isLabelled(), true);
  assert.deepEqual(bed.forbidden(), []);
});

test('a single removal by hand is repaired without a pause', async () => {
  const { ns, agent } = await withEnrolledAgent('repair');
  await patch(agent, { metadata: { labels: { [labels.type]: null } } });
  await eventually(async () => (await enrolmentOf(agent)).label === 'agent');
  await ns.reports('Active/Configured');
});

test('a replace without our fields is repaired; a scale and a foreign label are left alone', async () => {
  const { ns, agent } = await withEnrolledAgent('replaced');
  await bed.client.replace(kindOf(agent), workload('Deployment', ns.name, 'weather'));
  await eventually(async () => (await enrolmentOf(agent)).templateLabel === 'agent');
  const change = { spec: { replicas: 1 }, metadata: { labels: { team: 'red' } } };
  await bed.cached(await patch(agent, change));
  await ns.reconcile();
  assert.equal((await ns.writes('deployments')).length, 2);
  assert.partialDeepStrictEqual(await read(agent), change);
});

test('a namespace can be deleted with AgentRuntimes in it: a pair, one without its target, one of an unsupported kind', async () => {
  const { ns } = await withEnrolledAgent('deleted');
  await bed.create(runtimeNamed(ns.name, 'twin', 'weather'));
  await ns.enrol(workload('Deployment', ns.name, 'missing'), 'Pending/TargetNotFound');
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: ns.name, name: 'pod' } };
  await ns.enrol(pod, 'Error/TargetUnsupported');
  await eventually(async () => (await ns.runtimes()).map(readyOf).includes('DuplicateTarget'));
  await bed.client.remove({ kind: kinds.namespace, name: ns.name });
  await eventually(() => assert.rejects(bed.client.get(kinds.namespace, { name: ns.name }), isNotFound));
});

test('a runtime whose spec no schema would accept any more can be deleted, and its target is released', async () => {
  const { ns, agent } = await withEnrolledAgent('invalid');
  // The same object as an older, laxer schema would have let it in.
  const crd = await bed.client.get(kinds.customResourceDefinition, { name: 'agentruntimes.agent.rossoctl.dev' });
  const [version] = member(crd, 'spec', 'versions') as readonly object[];
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await patch(crd, { spec: { versions: [{ ...version, schema, selectableFields: [] }] } });
  await eventually(() => patch(runtimeFor(agent), { spec: { mtlsMode: 'sideways', type: 'robot' } }));
  await ns.reports('Error/ConfigInvalid');
  await patch(crd, { spec: { versions: [version] } });
  await ns.release();
  assert.deepEqual(await enrolmentOf(agent), nothingCarried);
});
