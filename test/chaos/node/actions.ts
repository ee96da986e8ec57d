/** Does each action of a plan as a user would, and waits for the confirmation that a user would wait for. */

import assert from 'node:assert/strict';
import { conditionOf } from '../../../runtime/api/conditions.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { liveReader } from '../../../runtime/engine/client/client.ts';
import type { Kind, KubeObject } from '../../../runtime/engine/types.ts';
import { isRunning } from '../../../runtime/workload/pods.ts';
import { operatorImage } from '../../node-cluster/node-bed.ts';
import { sidecarImage } from '../../sidecar-cluster/objects.ts';
import { workloadKinds } from '../../support/workload-objects.ts';
import { operator, operatorPods } from './faults.ts';
import { audiencesOf, imageOf, type Settings, shapes } from './objects.ts';
import type { Action, AgentName } from './plan.ts';
import { namespace } from './records.ts';
import { briefly } from './stage.ts';
import { begin, end, persist, type Step } from './step.ts';
import { podId } from './traffic.ts';

export const workloadOf = (name: AgentName) => ({ kind: workloadKinds[shapes[name].kind], namespace, name });
const runtimeOf = (name: AgentName) => ({ kind: kinds.agentRuntime, namespace, name });

export async function act(step: Step, action: Action): Promise<void> {
  if (action.kind === 'upgrade') return upgrade(step);
  if (action.kind === 'edit') {
    step.stage.settings.edits[action.what] += 1;
    return persist(step, () => step.stage.writeLayer(action.what === 'platform' ? 'platform' : 'namespace'));
  }
  if (action.kind === 'scale') return patchWorkload(step, action.agent, { replicas: action.replicas });
  if (action.kind === 'restore') return restore(step, action.agent, action.first);
  return { 'roll out': rollOut, evict, quarantine, release, withdraw, grant }[action.kind](step, action.agent);
}

async function patchWorkload(step: Step, agent: AgentName, spec: object): Promise<void> {
  await persist(step, () => step.stage.client.mergePatch(workloadOf(agent), { spec }, briefly));
}

/** Ends when a new pod, ready or not, has run its application for some calls. By then a pod that cannot work has shown it. */
async function rollOut(step: Step, agent: AgentName): Promise<void> {
  const { stage } = step;
  const old = stage.podsOf(agent).map(podId);
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
  await patchWorkload(step, agent, { template: { metadata: { annotations } } });
  const runs = (pod: Pod): boolean => !old.includes(podId(pod)) && pod.status?.containerStatuses?.[0]?.ready === true;
  await persist(step, async () => assert.ok(stage.podsOf(agent).some(runs), `no new pod of ${agent} runs`));
  const sinceMs = Date.now();
  await persist(step, async () => {
    const made = stage.traffic.calls().filter((call) => call.agent === agent && !call.pod && call.sentMs > sinceMs);
    assert.ok(made.length >= 12, `${agent} gets no calls`);
  });
}

/** As the draining of a node does: it asks again while the disruption budget forbids it. */
async function evict(step: Step, agent: AgentName): Promise<void> {
  const { stage } = step;
  const { name, uid } = stage.podsOf(agent).find(isRunning)?.metadata ?? assert.fail(`${agent} has no pod`);
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid } },
  };
  await persist(step, async () => {
    await stage.refresh();
    if (!stage.podsOf(agent).some((pod) => pod.metadata.uid === uid && isRunning(pod))) return;
    await stage.transport.request({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`,
      body,
      ...briefly,
    });
  });
}

function succeed(step: Step, ...argv: readonly string[]): Promise<void> {
  return persist(step, async () => {
    const { code, out, err } = await step.stage.rossoctl(...argv, '--wait', '15s');
    assert.ok(code === 0, `rossoctl ${argv.join(' ')} exits with ${code}: ${out}${err}`);
  });
}

async function quarantine(step: Step, agent: AgentName): Promise<void> {
  begin(step.stage, { what: 'quarantined', agent });
  await succeed(step, 'quarantine', agent, '--reason', 'chaos');
  begin(step.stage, { what: 'closed', agent });
}

async function release(step: Step, agent: AgentName): Promise<void> {
  end(step.stage, 'closed', agent);
  await succeed(step, 'release', agent);
  end(step.stage, 'quarantined', agent);
}

function setAudiences(step: Step, agent: AgentName, isWithdrawn: boolean): Promise<KubeObject> {
  const spec = { identity: { allowedAudiences: audiencesOf(isWithdrawn) } };
  return persist(step, () => step.stage.client.mergePatch(runtimeOf(agent), { spec }, briefly));
}

async function grant(step: Step, agent: AgentName): Promise<void> {
  end(step.stage, 'withdrawn', agent);
  await setAudiences(step, agent, false);
}

/** It counts as withdrawn once the operator says that it is in force, or once every pod has refused the audience. */
async function withdraw(step: Step, agent: AgentName): Promise<void> {
  const { stage } = step;
  const { generation = 0 } = (await setAudiences(step, agent, true)).metadata;
  const storedMs = Date.now();
  await persist(step, async () => {
    const { status } = await stage.client.get(kinds.agentRuntime, runtimeOf(agent), briefly);
    const said = conditionOf(status, 'ConfigPropagated');
    if (said?.status === 'True' && (said.observedGeneration ?? 0) >= generation) return;
    const refusing = stage.traffic
      .calls()
      .filter(
        ({ kind, sentMs, status, error }) =>
          kind === 'extra' && sentMs > storedMs && (status === 401 || error === 'keys_unavailable'),
      );
    await stage.refresh();
    const left = stage
      .podsOf(agent)
      .map(podId)
      .filter((pod) => !refusing.some((call) => call.pod === pod));
    assert.ok(
      left.length === 0,
      `not refused by ${left.join(', ')}; ConfigPropagated is ${said?.reason}: ${said?.message}`,
    );
  });
  begin(stage, { what: 'withdrawn', agent });
}

/** Backs up the AgentRuntime and its workload, loses both, and creates them again without what the API server had added. */
async function restore(step: Step, agent: AgentName, first: 'AgentRuntime' | 'workload'): Promise<void> {
  const { stage } = step;
  const find = (kind: Kind) => liveReader(stage.client).get(kind, { namespace, name: agent });
  const lost = [workloadOf(agent), runtimeOf(agent)];
  const backup: { readonly kind: Kind; readonly object: KubeObject }[] = [];
  for (const { kind } of lost) {
    const { metadata, ...rest } = await persist(step, () =>
      stage.client.get<KubeObject>(kind, { namespace, name: agent }, briefly),
    );
    const { labels = {}, annotations = {} } = metadata;
    const object = { ...rest, status: undefined, metadata: { namespace, name: agent, labels, annotations } };
    backup.push({ kind, object });
  }
  for (const target of lost) {
    await persist(step, async () => {
      if ((await find(target.kind)) !== undefined) await stage.client.remove(target, briefly);
      await stage.refresh();
      assert.ok((await find(target.kind)) === undefined, `the ${target.kind.kind} ${agent} is not deleted`);
      assert.ok(stage.podsOf(agent).length === 0, `the pods of ${agent} do not end`);
    });
  }
  for (const { kind, object } of first === 'workload' ? backup : backup.toReversed()) {
    await persist(step, async () => (await find(kind)) ?? stage.client.create(kind, object, briefly));
  }
}

/** In the order of the guide: pause the rollouts, name both new images, wait for the operator, and end the pause. */
async function upgrade(step: Step): Promise<void> {
  const { stage } = step;
  const next = stage.settings.sidecarRelease + 1;
  for (const image of [operatorImage, sidecarImage]) await stage.tagImage(image, imageOf(image, next));
  const configure = (change: Partial<Settings>): Promise<void> => {
    Object.assign(stage.settings, change);
    return persist(step, () => stage.writeLayer('platform'));
  };
  await configure({ isPaused: true });
  await configure({ sidecarRelease: next });
  const image = imageOf(operatorImage, next);
  const change = [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: image }];
  await persist(step, () => stage.client.jsonPatch(operator, change, briefly));
  await persist(step, async () => {
    const images = (await operatorPods(stage)).map(({ spec }) => spec.containers[0]?.image);
    assert.ok(images.length > 0 && images.every((each) => each === image), `the operator runs ${images.join(', ')}`);
  });
  await configure({ isPaused: false });
}
