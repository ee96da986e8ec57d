/** What a test does in its namespace: it plays user, workload controller and kubelet, and reads cards and labels. */

import assert from 'node:assert/strict';
import type { AgentCardSpec } from '../../runtime/api/agent-card.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { labels } from '../../runtime/api/names.ts';
import { isNotFound } from '../../runtime/engine/errors.ts';
import type { Kind, KubeObject, Watch } from '../../runtime/engine/types.ts';
import { agentCards } from '../../runtime/workload/cards/agent-cards.ts';
import { workloadRows } from '../../runtime/workload/kinds.ts';
import { enrolledPods, enrolledReplicaSets, services } from '../../runtime/workload/watches.ts';
import { type Answering, send } from '../runtime/features/agent-card/agents.ts';
import { textOf } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { eventsOf } from '../support/events.ts';
import { signedCard } from '../support/svid.ts';
import { createNamespace, workloadKinds } from '../support/workload-objects.ts';
import type { CardBed } from './bed.ts';
import {
  agentCard,
  agentWorkload,
  cardOf,
  type PodOptions,
  pod,
  replicaSet,
  service,
  type WorkloadOptions,
} from './objects.ts';

interface AgentOptions extends WorkloadOptions {
  /** Default: an unsigned card. */
  readonly body?: string;
  readonly spec?: Partial<AgentCardSpec>;
}

const deployments = workloadRows.filter(({ kind }) => kind === 'Deployment').map(({ watch }) => watch);
const watches = [...deployments, enrolledReplicaSets, enrolledPods, services, agentCards] as readonly Watch[];
let addresses = 0;

export async function inNamespace(bed: CardBed, namespace: string) {
  const { client, agents } = bed;
  await createNamespace(client, namespace);
  await client.create(kinds.serviceAccount, {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { namespace, name: 'default' },
  });
  /** The controller of each workload's next pod. */
  const owners = new Map<string, KubeObject>();
  const get = (kind: Kind, name: string) => client.get(kind, { namespace, name });
  const conditionOf = async (name: string, type: string) =>
    (await ns.card(name)).status?.conditions?.find((one) => one.type === type);
  const labelOf = async (kind: Kind, name: string) =>
    (await get(kind, name)).metadata.labels?.[labels.signatureVerified];
  const spiffeId = (account = 'default') => `spiffe://cluster.local/ns/${namespace}/sa/${account}`;

  const ns = {
    namespace,
    get,
    labelOf,
    spiffeId,
    hostOf: (name: string) => `${name}.${namespace}.svc:8080`,
    /** The certificate lasts a day, because tests move the clock. */
    signed: async (card: object = cardOf('weather'), { id = spiffeId(), by = bed.root } = {}) =>
      signedCard(card, await by.issue(id, { notAfter: new Date(Date.now() + 86_400_000) })),
    /** Changes the agent's answer, and lets a sync period pass. */
    serve: (name: string, handler: Answering) => {
      agents.serve(ns.hostOf(name), handler);
      bed.advance();
    },
    fetches: (name: string): number => agents.fetches(ns.hostOf(name)),

    addWorkload: async (name: string, { kind = 'Deployment', labels }: WorkloadOptions = {}) => {
      owners.set(name, await client.create(workloadKinds[kind], agentWorkload(kind, namespace, name, labels)));
      if (kind === 'Deployment') await ns.addReplicaSet(name);
    },
    addReplicaSet: async (name: string, hash?: string) => {
      owners.set(
        name,
        await client.create(kinds.replicaSet as Kind, replicaSet(await get(kinds.deployment, name), hash)),
      );
    },
    addPod: async (app: string, name = `${app}-1`, options: PodOptions = {}) => {
      addresses += 1;
      const { owner = owners.get(app), isReady = true, ip = `10.1.${addresses >> 8}.${addresses & 255}` } = options;
      await client.create(kinds.pod as Kind, pod(owner ?? assert.fail(`no workload ${app}`), app, name, options));
      const status = { phase: 'Running', podIP: ip, conditions: [{ type: 'Ready', status: 'True' }] };
      if (isReady) await client.mergePatch({ kind: kinds.pod, namespace, name }, { status }, { subresource: 'status' });
    },
    addService: (name: string, spec: object = {}) =>
      client.create(kinds.service as Kind, service(namespace, name, spec)),
    addCard: (name: string, spec?: Partial<AgentCardSpec>) =>
      client.create(kinds.agentCard, agentCard(namespace, name, spec)),
    /** A workload, its Service, a ready pod and an AgentCard. */
    addAgent: async (name: string, { kind = 'Deployment', body, spec }: AgentOptions = {}) => {
      agents.serve(ns.hostOf(name), send(body ?? JSON.stringify(cardOf(name))));
      await ns.addWorkload(name, { kind });
      await ns.addService(name);
      await ns.addPod(name);
      // A card that the operator sees before its workload gets one more event.
      if (!bed.operator().isStopped()) await ns.settled();
      await ns.addCard(name, { targetRef: { apiVersion: 'apps/v1', kind, name }, ...spec });
    },
    addVerifiedAgent: async (name: string, options: AgentOptions = {}) => {
      await ns.addAgent(name, { ...options, body: options.body ?? (await ns.signed(cardOf(name))) });
      await ns.until(name, 'Verified', 'True/SignatureVerified');
      await ns.untilLabelled(name, true);
    },
    patch: (kind: Kind, name: string, body: Readonly<Record<string, unknown>>) =>
      client.mergePatch({ kind, namespace, name }, body),
    remove: (kind: Kind, name: string) => client.remove({ kind, namespace, name }),

    card: (name: string) => client.get(kinds.agentCard, { namespace, name }),
    /** `status/reason`, or `absent`. */
    condition: async (name: string, type: string): Promise<string> => {
      const found = await conditionOf(name, type);
      return found === undefined ? 'absent' : `${found.status}/${found.reason}`;
    },
    message: async (name: string, type: string): Promise<string> => (await conditionOf(name, type))?.message ?? '',
    /** The verified label on the Deployment and on its pods. */
    labels: (name: string, pods: readonly string[] = [`${name}-1`]) =>
      Promise.all([labelOf(kinds.deployment, name), ...pods.map((one) => labelOf(kinds.pod, one))]),
    /** The reasons of the operator's events, once it is idle. */
    events: async (name: string) => {
      await ns.settled();
      return (await eventsOf(client, namespace, name)).map(({ reason }) => reason).sort();
    },
    /** The operator's requests, once it is idle. */
    requests: async () => {
      await ns.settled();
      return bed.operator().requests(namespace).map(textOf);
    },

    reconcile: (name: string) => bed.operator().reconcile('agentcard', namespace, name),
    settled: () => bed.operator().settled(namespace, watches),
    until: (name: string, type: string, expected: string): Promise<void> =>
      eventually(async () => assert.equal(await ns.condition(name, type), expected)),
    untilLabelled: (name: string, isLabelled: boolean, pods?: readonly string[]): Promise<void> =>
      eventually(async () => {
        for (const value of await ns.labels(name, pods)) assert.equal(value, isLabelled ? 'true' : undefined);
      }),
    untilGone: (kind: Kind, name: string) => eventually(() => assert.rejects(get(kind, name), isNotFound)),
  };
  return ns;
}

export type Namespace = Awaited<ReturnType<typeof inNamespace>>;
