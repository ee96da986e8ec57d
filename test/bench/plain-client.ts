/** The baseline of an enrolment: a client that sends the operator's writes, and neither watches nor decides. */

import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { fieldManagers, install } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { leaseKind, newLease } from '../../runtime/engine/controller/lease-record.ts';
import type { Fragment, Kind, KubeObject } from '../../runtime/engine/types.ts';
import { enrolment } from '../../runtime/workload/enrolment.ts';
import { rowOf } from '../../runtime/workload/kinds.ts';
import { workloadOf } from '../../runtime/workload/workload.ts';
import { createBed, portOf, reach } from '../support/engine-bed.ts';
import { tokenOf } from '../support/operator-platform.ts';
import { allCpuSeconds, type BenchBed, planeCpuSeconds, untilPlaneRests } from './bed.ts';
import { createDeployments, enrol, type Fleet } from './fleet.ts';

/** What the operator has written for one AgentRuntime. */
export interface Sample {
  readonly runtime: AgentRuntime;
  readonly event: KubeObject;
}

const eventKind: Kind = { apiVersion: 'events.k8s.io/v1', kind: 'Event', plural: 'events', namespaced: true };

/** Of the first AgentRuntime of an enrolled fleet. */
export async function sampleOf(client: Client, { keys: [key] }: Fleet): Promise<Sample> {
  if (key === undefined) throw new Error('the fleet is empty');
  const runtime = await client.get(kinds.agentRuntime, key);
  const { items } = await client.list(eventKind, { fields: `regarding.uid=${runtime.metadata.uid ?? ''}` });
  const [event] = items;
  if (event === undefined) throw new Error(`AgentRuntime ${key.name} has no event`);
  return { runtime, event };
}

/** As many as the operator works on at once. */
const width = 8;

/** Enrols the fleet on an empty bed. The operator there only answers the webhooks, because the Lease is taken. */
export async function enrolByPlainClient(bed: BenchBed, fleet: Fleet, sample: Sample) {
  const holder = { identity: 'plain-client', durationSeconds: 3_600 };
  await bed.client.create(
    leaseKind,
    newLease({ namespace: install.namespace, name: install.lease }, holder, new Date()),
  );
  await createDeployments(bed.client, fleet);
  await bed.closeGates();
  await bed.operator();
  await bed.webhookAuthority();
  const token = await tokenOf(bed.users.transport);
  const plain = createBed(reach({ port: portOf(bed.plane), certificatesDir: bed.plane.certificatesDir, token }));
  const { items } = await bed.client.list(kinds.deployment);
  const deployments = new Map(items.map((deployment) => [deployment.metadata.name, deployment]));
  await untilPlaneRests(bed);
  const [from, before, planeBefore] = [Date.now(), await allCpuSeconds(bed), planeCpuSeconds(bed)];
  const lanes = Array.from({ length: width }, () => Promise.resolve());
  const events: Promise<unknown>[] = [];
  const write = async (runtime: AgentRuntime): Promise<void> => {
    const writes = writesFor(runtime, deployments.get(runtime.metadata.name), sample);
    const options = { fieldManager: fieldManagers.agentRuntime };
    await plain.client.apply(writes.workload, options);
    await plain.client.apply(writes.status, { ...options, subresource: 'status' });
    // The operator does not wait for its events either.
    events.push(plain.client.create(eventKind, writes.event));
  };
  const { seconds } = await enrol(bed.users, fleet, (runtime) => {
    lanes.push(Promise.resolve(lanes.shift()).then(() => write(runtime)));
  });
  await Promise.all(lanes);
  await Promise.all(events);
  await bed.audit.untilQuiet(from);
  await plain.close();
  return {
    seconds,
    requests: bed.audit.since(from),
    allCpuSeconds: (await allCpuSeconds(bed)) - before,
    planeCpuSeconds: planeCpuSeconds(bed) - planeBefore,
  };
}

/** The sample's, with the names and uids of this AgentRuntime and its Deployment. */
function writesFor(runtime: AgentRuntime, deployment: KubeObject | undefined, sample: Sample) {
  const row = rowOf(runtime.spec.targetRef);
  if (row === undefined || deployment === undefined) throw new Error('an AgentRuntime has no Deployment');
  const { apiVersion, kind } = runtime;
  const metadata = { ...keyOf(runtime), uid: runtime.metadata.uid };
  const { configHash = '', target } = sample.runtime.status ?? {};
  const status = { ...sample.runtime.status, target: { ...target, name: metadata.name, uid: deployment.metadata.uid } };
  return {
    workload: enrolment(workloadOf(row, deployment), { type: 'agent', configHash, managedBy: true }),
    status: { kind: kinds.agentRuntime, body: { apiVersion, kind, metadata, status } } as Fragment,
    event: { ...sample.event, ...eventType, metadata: keyOf(runtime), regarding: { apiVersion, kind, ...metadata } },
  };
}

/** The items of a list lack these. */
const eventType = { apiVersion: eventKind.apiVersion, kind: eventKind.kind };
