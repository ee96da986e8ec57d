/**
 * Uses the operator through `@kubernetes/client-node`. The other tests share the operator's own client, so they would
 * miss a mistake that it makes in both directions, such as a wrong time format.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { CoordinationV1Api, CustomObjectsApi, EventsV1Api, KubeConfig } from '@kubernetes/client-node';
import type { AgentRuntime } from 'rossoctl/api';
import { eventually } from '../support/engine-bed.ts';

const root = path.resolve(import.meta.dirname, '../..');

/** Creates an AgentRuntime whose workload does not exist, and reads its status, its event and the leader's Lease. */
export async function assertOfficialClientWorks(kubeconfig: string, namespace: string, leader: string): Promise<void> {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const custom = config.makeApiClient(CustomObjectsApi);
  const resource = { group: 'agent.rossoctl.dev', version: 'v1alpha1', plural: 'agentruntimes', namespace };
  const body: AgentRuntime = {
    apiVersion: 'agent.rossoctl.dev/v1alpha1',
    kind: 'AgentRuntime',
    metadata: { name: 'early' },
    spec: { type: 'agent', targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'absent' } },
  };
  const created: AgentRuntime = await custom.createNamespacedCustomObject({ ...resource, body });

  await eventually(async () => {
    const { status }: AgentRuntime = await custom.getNamespacedCustomObjectStatus({ ...resource, name: 'early' });
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    assert.deepEqual(
      [status?.phase, status?.observedGeneration, ready?.status, ready?.reason],
      ['Pending', 1, 'False', 'TargetNotFound'],
    );
  });

  await eventually(async () => {
    const { items } = await config.makeApiClient(EventsV1Api).listNamespacedEvent({ namespace });
    const event = items.find(({ reason }) => reason === 'TargetNotFound');
    assert.deepEqual([event?.regarding?.kind, event?.regarding?.uid], ['AgentRuntime', created.metadata.uid]);
    assert.match(event?.note ?? '', /absent/);
    assertRecent(event?.eventTime);
  });

  const { spec } = await config
    .makeApiClient(CoordinationV1Api)
    .readNamespacedLease({ namespace: 'rossoctl-system', name: 'rossoctl-operator' });
  assert.ok(spec?.holderIdentity?.startsWith(leader), String(spec?.holderIdentity));
  assertRecent(spec?.renewTime);
}

function assertRecent(time: Date | undefined): void {
  assert.ok(Math.abs(Date.now() - new Date(time ?? 0).getTime()) < 300_000, String(time));
}

/** Runs the command in the README of `examples/list-runtimes`, and checks that it prints the lines shown there. */
export async function assertExampleWorks(kubeconfig: string): Promise<void> {
  const page = readFileSync(path.join(root, 'examples/list-runtimes/README.md'), 'utf8');
  const [command = '', shown = ''] = [...page.matchAll(/^```\n(.*?)\n```$/gms)].map(([, block]) => block);
  const options = { cwd: root, env: { ...process.env, KUBECONFIG: kubeconfig } };
  const { stdout } = await promisify(execFile)(process.execPath, command.split(' ').slice(1), options);
  const missing = shown.split('\n').filter((line) => line !== '  …' && !stdout.split('\n').includes(line));
  assert.deepEqual(missing, [], stdout);
}
