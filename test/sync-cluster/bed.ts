/** The discovery of agents beside a real API server: operators that hold the declared rights alone, users, and what tests ask of both. */

import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import type { AgentCard } from '../../runtime/api/agent-card.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { apiVersion } from '../../runtime/api/names.ts';
import { isNotFound } from '../../runtime/engine/errors.ts';
import type { KubeObject, ObjectMeta } from '../../runtime/engine/types.ts';
import { permissions } from '../../runtime/features/agent-card-sync/permissions.ts';
import { type ControllersBed, startControllersBed } from '../support/controllers-bed.ts';
import { eventually } from '../support/engine-bed.ts';
import { eventsOf } from '../support/events.ts';
import { createNamespace, workload, workloadKinds } from '../support/workload-objects.ts';

export let bed: ControllersBed;
/** The one that was started last. */
export let operator: Awaited<ReturnType<ControllersBed['startOperator']>>;

/** Sets `bed` and `operator` for the tests of this file. */
export function useSyncBed(name: string): void {
  before(async () => {
    bed = await startControllersBed(name, permissions);
    await startOperator();
  });
  after(() => bed?.stop());
}

export async function startOperator(): Promise<void> {
  operator = await bed.startOperator({ select: (all) => all.filter(({ name }) => name.startsWith('agentcardsync')) });
}

export const failedReconciles = () => operator.log.lines.filter(({ message }) => message.startsWith('reconcile'));

export const generated = 'weather-deployment-card';
export const agent = { 'rossoctl.io/type': 'agent', 'protocol.rossoctl.io/a2a': '' } as const;

/** A card made by hand, of a Deployment. */
export function handMade(namespace: string, name: string, target: string, spec: object = {}): AgentCard {
  const targetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: target };
  return { apiVersion, kind: 'AgentCard', metadata: { namespace, name }, spec: { targetRef, ...spec } };
}

/** A new namespace. `create`, `createCard` and `label` return once the operator has cached the change. */
export async function inNamespace(namespace: string, namespaceLabels = {}) {
  const { client } = bed;
  await createNamespace(client, namespace, namespaceLabels);
  const writes = async () =>
    (await bed.writes(namespace))
      .filter(({ objectRef }) => objectRef?.resource === 'agentcards')
      .map(({ verb, objectRef }) => `${verb} ${objectRef?.name}`);
  const cards = async () => (await client.list(kinds.agentCard, { namespace })).items;
  const names = async () => (await cards()).map(({ metadata }) => metadata.name ?? '').sort();
  return {
    namespace,
    create: (kind: 'Deployment' | 'StatefulSet', name: string, labels: Readonly<Record<string, string>> = agent) =>
      bed.create({ ...workload(kind, namespace, name), metadata: { namespace, name, labels } }).then(bed.cached),
    createCard: (name: string, target: string, spec: object = {}) =>
      client.create(kinds.agentCard, handMade(namespace, name, target, spec)).then(bed.cached),
    card: (name: string) => client.get(kinds.agentCard, { namespace, name }),
    cards,
    names,
    /** Waits until exactly these cards exist. */
    has: (...wanted: readonly string[]) => eventually(async () => assert.deepEqual(await names(), [...wanted].sort())),
    patchCard: (name: string, body: Readonly<Record<string, unknown>>) =>
      client.mergePatch({ kind: kinds.agentCard, namespace, name }, body),
    label: (kind: 'Deployment' | 'StatefulSet', name: string, labels: Readonly<Record<string, string | null>>) =>
      client.mergePatch({ kind: workloadKinds[kind], namespace, name }, { metadata: { labels } }).then(bed.cached),
    removeCard: (name: string) => client.remove({ kind: kinds.agentCard, namespace, name }),
    removeWorkload: async (kind: 'Deployment' | 'StatefulSet', name: string) => {
      await client.remove({ kind: workloadKinds[kind], namespace, name });
      await eventually(() => assert.rejects(client.get(workloadKinds[kind], { namespace, name }), isNotFound));
    },
    /** Events beside the namespace's objects, as `reason: note`. */
    events: async () => (await eventsOf(client, namespace)).map(({ reason, note }) => `${reason}: ${note}`),
    reconcile: (times = 1, name = 'weather') =>
      operator.reconcile('agentcardsync-deployment', { namespace, name }, times),
    writes,
    /** Exactly these writes of AgentCards were made. */
    wrote: async (...wanted: readonly string[]) => assert.deepEqual((await writes()).sort(), wanted.toSorted()),
  };
}

export type Space = Awaited<ReturnType<typeof inNamespace>>;

/** The owner that a generated card states. */
export function ownerOf({ apiVersion: version, kind, metadata }: KubeObject) {
  const { name = '', uid = '' }: ObjectMeta = metadata;
  return { apiVersion: version, kind, name, uid, controller: true, blockOwnerDeletion: false };
}
