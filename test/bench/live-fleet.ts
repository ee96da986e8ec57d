/** Pods that the webhook has injected, each with a token of its own, and the processes that follow for them. */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setPriority } from 'node:os';
import path from 'node:path';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { environmentOf, hostOf, podToken } from '../support/followers.ts';
import type { BenchBed } from './bed.ts';
import { ends } from './cleanup.ts';
import { createAccounts, replicaSetFor } from './enrolled-pods.ts';
import { createDeployments, deployment, enrol, type Fleet, inParallel } from './fleet.ts';
import type { Order, Reply } from './live-pods.ts';
import { copyPod } from './pod-copies.ts';
import { podOf } from './review.ts';

const writers = 8;
const podsInOneProcess = 1_000;
/** A change that has not arrived by then never will. */
const patienceMs = 150_000;

/** Does the work of the controllers and of the kubelet: the Deployments are rolled out and their pods are ready. */
export async function createRunningPods({ client, users, plane }: BenchBed, fleet: Fleet, each: number) {
  await createDeployments(client, fleet, (key) => deployment(key, each));
  await createAccounts(client, fleet.namespaces);
  await enrol(users, fleet);
  const tokens: string[] = [];
  let last: Pod | undefined;
  const status = { subresource: 'status' } as const;
  await inParallel(fleet.keys, writers, async (key) => {
    const owner = await client.get(kinds.deployment, key);
    const replicaSet = await client.create(kinds.replicaSet, replicaSetFor(owner));
    const plain = podOf(key, replicaSet);
    const { annotations } = owner.spec.template.metadata ?? {};
    const made = await client.create(kinds.pod, { ...plain, metadata: { ...plain.metadata, annotations } });
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: made.metadata.creationTimestamp }];
    const target = { kind: kinds.pod, namespace: key.namespace, name: made.metadata.name ?? '' };
    last = made;
    const pod = (await client.mergePatch(target, { status: { phase: 'Running', conditions } }, status)) as Pod;
    const token = await podToken(users.transport, pod, hostOf());
    tokens.push(token, ...(await copyPod(plane, pod, token, each - 1)));
    const counts = { replicas: each, updatedReplicas: each, readyReplicas: each, availableReplicas: each };
    const observed = { observedGeneration: owner.metadata.generation, ...counts };
    await client.mergePatch({ kind: kinds.deployment, ...key }, { status: observed }, status);
  });
  return { tokens, env: last === undefined ? {} : await environmentOf(client, last) };
}

export type Sidecars = ReturnType<typeof startSidecars>;

/** One process for each thousand of `directories`, which hold a pod's token and authority. */
export function startSidecars(directories: readonly string[]) {
  const children = Array.from({ length: Math.ceil(directories.length / podsInOneProcess) }, () =>
    fork(path.join(import.meta.dirname, 'live-pods.ts'), {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      execArgv: [],
    }),
  );
  // Pods have cores of their own. Ten processes of this priority weigh as much as the operator, so their retries do not starve it.
  for (const { pid } of children) if (pid !== undefined) setPriority(pid, 10);

  /** Seconds from the end of `cause`, which runs once every process knows what to wait for, until the last has it. */
  async function timed(orderFor: (index: number) => Order, cause?: () => Promise<unknown>): Promise<number> {
    const waits = children.map((child, index) => {
      const [understood, done] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()];
      const hear = (reply: Reply): void => {
        if (reply === 'understood') return understood.resolve();
        child.off('message', hear);
        done.resolve(reply.atMs);
      };
      child.on('message', hear).send(orderFor(index));
      return { understood: understood.promise, done: done.promise };
    });
    const late = once(AbortSignal.timeout(patienceMs), 'abort').then(() => undefined);
    const measured = async () => {
      await Promise.all(waits.map(({ understood }) => understood));
      await cause?.();
      const fromMs = Date.now();
      return (Math.max(...(await Promise.all(waits.map(({ done }) => done)))) - fromMs) / 1000;
    };
    const seconds = await Promise.race([measured(), late]);
    if (seconds === undefined) throw new Error(`the pods did not get ${JSON.stringify(orderFor(0)).slice(0, 100)}`);
    return seconds;
  }

  return {
    connect: (port: number, env: Readonly<Record<string, string>>) =>
      timed((index) => ({ start: directories.slice(index * podsInOneProcess).slice(0, podsInOneProcess), env, port })),
    untilConnected: () => timed(() => ({ until: 'connected' })),
    /** Until all but `mute` pods have a document with this value in this field. */
    untilInForce: (field: string, value: unknown, cause: () => Promise<unknown>, mute = 0) =>
      timed((index) => ({ until: 'in-force', field, value, mute: index === 0 ? mute : 0 }), cause),
    stop: ends(async () => {
      const running = children.filter((child) => child.kill('SIGKILL'));
      await Promise.all(running.map((child) => once(child, 'exit')));
    }),
  };
}
