/** Workloads that are created or changed with kubectl where an AgentRuntime names them, or did: their pods never start bare, and an export is as good as the original. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, finalizer, install, labels, managedBy } from '../../runtime/api/names.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, nothingCarried, untilDeleted, untilGone, untilSays } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import { kindOf, userOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { createNamespace, runtimeFor, type Written, workload, workloadKinds } from '../support/workload-objects.ts';
import { stored } from './objects.ts';

const bed = await useOperatorBed('created');
const { client } = bed;

describe('workloads as they are created and changed', () => {
  let operator: OperatorProcess;
  let hash: string;
  const namespace = 'team1';
  const asOperator = ['--as', userOf({ namespace: install.namespace, name: install.serviceAccount })];
  const enrolled = () => ({ label: 'agent', templateLabel: 'agent', hash, managedBy });

  before(async () => {
    operator = await bed.startWorking('one');
    await createNamespace(client, namespace);
    const first = workload('Deployment', namespace, 'first');
    await client.create(kinds.agentRuntime, runtimeFor(first));
    await client.create(kindOf(first), first);
    hash = (await untilSays(client, first, 'Active/Configured')).status?.configHash ?? '';
    assert.match(hash, /^[0-9a-f]{64}$/);
  });

  /** Runs kubectl; a refusal is a value. */
  const run = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await kubectl(bed.plane, ['-n', namespace, ...args]);
    return { isDone: code === 0, output: `${stdout}${stderr}`.trim() };
  };
  const done = async (...args: readonly string[]): Promise<string> => {
    const { isDone, output } = await run(...args);
    assert.ok(isDone, output);
    return output;
  };
  const fileOf = (name: string, ...objects: readonly object[]): string => {
    const file = path.join(bed.dir, `${name}.json`);
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
    return file;
  };
  /** As `kubectl get -o yaml` saves it. */
  const exported = async (...resources: readonly string[]): Promise<string> => {
    const file = path.join(bed.dir, `export-${resources.join('-').replaceAll('/', '-')}.yaml`);
    writeFileSync(file, await done('get', ...resources, '-o', 'yaml'));
    return file;
  };
  const carried = async (object: KubeObject) => carriedBy(await stored(client, object));

  /** Both there, in the order in which they are best applied. */
  async function agent(name: string, replicas = 0): Promise<Written> {
    const object = workload('Deployment', namespace, name, { replicas });
    await done('apply', '-f', fileOf(name, runtimeFor(object), object));
    await untilSays(client, object, 'Active/Configured');
    return object;
  }

  for (const kind of Object.keys(workloadKinds) as (keyof typeof workloadKinds)[]) {
    test(`a ${kind} after its AgentRuntime is enrolled as it is created, and the controller has nothing to add`, async () => {
      const name = `new-${kind.toLowerCase()}`;
      const object = workload(kind, namespace, name);
      // A Job that runs at once: nothing can be written on its template any more.
      const atOnce = kind === 'Job' ? { ...object, spec: { ...(object['spec'] as object), suspend: false } } : object;
      await done('apply', '-f', fileOf(name, runtimeFor(object), atOnce));
      assert.deepEqual(await carried(object), enrolled());
      await untilSays(client, object, 'Active/Configured');
      assert.equal((await stored(client, object)).metadata.generation, 1);
    });
  }

  test('an enrolment costs four requests, because the AgentRuntime is stored with its finalizer', async () => {
    const object = workload('Deployment', namespace, 'counted', { replicas: 0 });
    await client.create(kindOf(object), object);
    const created = await client.create(kinds.agentRuntime, runtimeFor(object));
    assert.deepEqual(created.metadata.finalizers, [finalizer]);
    const requests = () =>
      bed
        .requestsOf(operator)
        .filter(({ requestURI, objectRef }) => `${requestURI} ${objectRef?.name ?? ''}`.includes('counted'))
        .map(({ verb, objectRef }) => [verb, objectRef?.resource, objectRef?.subresource].filter(Boolean).join(' '));
    await eventually(() => assert.ok(requests().includes('create events')));
    await untilIdle(operator);
    const forDeployment = ['list agentruntimes'];
    const forRuntime = ['list agentruntimes', 'patch deployments', 'patch agentruntimes status', 'create events'];
    assert.deepEqual(requests().sort(), [...forDeployment, ...forRuntime].sort());
  });

  test('its first pod is injected, and there is no second rollout', async () => {
    const object = await agent('injected', 1);
    await eventually(async () => {
      const { items } = await client.list(kinds.pod, { namespace, labels: 'app=injected' });
      assert.deepEqual(
        items.map(({ metadata }) => metadata.annotations?.[annotations.injected]),
        ['proxy-init,envoy-proxy'],
      );
    });
    const { items } = await client.list(kinds.replicaSet, { namespace, labels: 'app=injected' });
    assert.equal(items.length, 1);
    assert.equal(await done('diff', '-f', fileOf('injected', object)), '');
  });

  test('an export comes back by replace --force, and after a deletion by create', async () => {
    const object = await agent('exported');
    // As it is on an agent whose card is verified.
    await done('label', 'deployment', 'exported', `${labels.signatureVerified}=true`, ...asOperator);
    const file = await exported('deployment', 'exported');
    for (const restore of [
      () => done('replace', '--force', '-f', file),
      async () => {
        await done('delete', '-f', file);
        await done('create', '-f', file);
      },
    ]) {
      await restore();
      assert.deepEqual(await carried(object), enrolled());
      assert.equal((await stored(client, object)).metadata.labels?.[labels.signatureVerified], undefined);
    }
  });

  test('a backup is restored in either order', async () => {
    const object = await agent('backup');
    const [deployment, runtime] = [await exported('deployment/backup'), await exported('agentruntime/backup')];
    for (const order of [
      [runtime, deployment],
      [deployment, runtime],
    ]) {
      await done('delete', 'deployment,agentruntime', 'backup');
      const output = [];
      for (const file of order) output.push(await done('create', '-f', file));
      assert.equal(/no AgentRuntime names Deployment backup/.test(output.join('\n')), order[0] === deployment);
      await untilSays(client, object, 'Active/Configured');
      await eventually(async () => assert.deepEqual(await carried(object), enrolled()));
    }
  });

  test('neither an undone rollout nor an older file takes the enrolment away', async () => {
    const object = workload('Deployment', namespace, 'undone');
    const file = fileOf('undone', object);
    await done('create', '-f', file);
    await eventually(async () => assert.match(await done('rollout', 'history', 'deployment/undone'), /^1 /m));
    await client.create(kinds.agentRuntime, runtimeFor(object));
    await untilSays(client, object, 'Active/Configured');
    await done('set', 'image', 'deployment/undone', 'agent=example.test/agent:2');
    await eventually(async () => assert.match(await done('rollout', 'history', 'deployment/undone'), /^3 /m));
    for (const older of [
      ['rollout', 'undo', 'deployment/undone', '--to-revision=1'],
      ['replace', '-f', file],
      ['apply', '-f', file],
      ['apply', '--server-side', '--force-conflicts', '-f', file],
      ['label', 'deployment', 'undone', `${labels.type}-`],
    ]) {
      await done(...older);
      assert.deepEqual(await carried(object), enrolled(), older.join(' '));
    }
  });

  test('scaling, restarting and annotating keep the enrolment', async () => {
    const object = await agent('scaled');
    await done('scale', 'deployment/scaled', '--replicas=1');
    await done('rollout', 'restart', 'deployment/scaled');
    await done('annotate', 'deployment/scaled', 'example.test/note=x');
    assert.deepEqual(await carried(object), enrolled());
  });

  test('a label that is not true is refused with what to do', async () => {
    const object = await agent('honest');
    const lie = { ...object, metadata: { ...object.metadata, labels: { [labels.type]: 'tool' } } };
    const { output } = await run('replace', '-f', fileOf('lie', lie));
    assert.match(output, /may not be changed from agent to tool by hand: set spec\.type to tool in the AgentRuntime/);
    await done('delete', 'deployment', 'honest');
    const created = await run('create', '-f', fileOf('lie', lie));
    assert.match(created.output, /Warning: AgentRuntime honest says agent: leave the label rossoctl\.io\/type out/);
    assert.match(created.output, /may not be set by hand: create an AgentRuntime with spec\.type tool/);
    const nobodys = workload('Deployment', namespace, 'nobodys');
    const labelled = { ...nobodys, metadata: { ...nobodys.metadata, labels: { [labels.type]: 'agent' } } };
    assert.match((await run('create', '-f', fileOf('nobodys', labelled))).output, /by hand: create an AgentRuntime/);
  });

  test('deleting an AgentRuntime warns of what happens to its workload', async () => {
    const object = await agent('warned', 1);
    await eventually(async () => {
      const { status } = await client.get(kinds.agentRuntime, { namespace, name: 'warned' });
      assert.ok(status?.conditions?.some(({ type }) => type === 'PodsInjected'));
    });
    const output = await done('delete', 'agentruntime', 'warned');
    assert.match(output, /Warning: Deployment warned restarts without its proxy, and then answers everybody/);
    await eventually(async () => assert.deepEqual(await carried(object), nothingCarried));
  });

  test('without an operator nobody is held up, and an export that came meanwhile keeps its enrolment until a person ends it', async () => {
    const [kept, lost] = [await agent('kept'), await agent('lost')];
    const files = [await exported('deployment', 'kept'), await exported('deployment', 'lost')];
    await untilDeleted(client, lost);
    await operator.stop();
    await done('create', 'deployment', 'ordinary', '--image=example.test/any:1');
    await done('set', 'image', 'deployment/ordinary', 'any=example.test/any:2');
    await done('delete', 'deployment', 'ordinary');
    for (const file of files) await done('replace', '--force', '-f', file);
    await done('delete', 'agentruntime', 'first', '--wait=false');
    assert.deepEqual(await carried(lost), enrolled(), 'nobody can tell that it is not true');

    operator = await bed.startWorking('two');
    await eventually(async () =>
      assert.match(JSON.stringify(await eventsOf(client, namespace, 'lost')), /enrolment is kept/),
    );
    assert.deepEqual(await carried(lost), enrolled());
    await done('label', 'deployment', 'lost', `${labels.type}-`);
    await eventually(async () => assert.deepEqual(await carried(lost), nothingCarried));
    assert.deepEqual(await carried(kept), enrolled());
    await untilGone(client, { kind: kinds.agentRuntime, namespace, name: 'first' });
  });
});
