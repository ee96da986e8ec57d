/** The network policy controller beside a real API server: how tests start operators, act as users and as the card controller, and count requests. */

import assert from 'node:assert/strict';
import type { AgentCard, AgentCardStatus } from '../../runtime/api/agent-card.ts';
import type { Condition } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { NetworkPolicy } from '../../runtime/api/kubernetes.ts';
import { apiVersion } from '../../runtime/api/names.ts';
import type { Controller, OwnerReference, Watch } from '../../runtime/engine/types.ts';
import { networkPolicies } from '../../runtime/features/network-policy/watch.ts';
import { agentCards } from '../../runtime/workload/cards/agent-cards.ts';
import { createCardVerdicts } from '../../runtime/workload/cards/verdicts.ts';
import { type Operator, type OperatorOptions, startCluster } from '../card-cluster/cluster.ts';
import { condition } from '../runtime/features/network-policy/fixtures.ts';
import { isWrite, textOf } from '../support/audit-log.ts';
import { eventually } from '../support/engine-bed.ts';
import { eventsOf } from '../support/events.ts';
import { createJudging } from '../support/judging.ts';
import { kindOf } from '../support/operator-platform.ts';
import { createNamespace, type Written, workload } from '../support/workload-objects.ts';

/** Unless `verdicts` is given, the status that a test writes with `judge` is the operator's verdict. */
interface PolicyOperatorOptions extends Partial<OperatorOptions> {
  /** A second controller to run. The card controller only adds and removes its finalizer. */
  readonly beside?: 'agentcard' | 'agentruntime';
}

export async function startPolicyBed(name: string, { withControllerManager = true } = {}) {
  const cluster = await startCluster(name, withControllerManager);
  const operators: Operator[] = [];
  return {
    ...cluster,
    running: () => operators.filter((operator) => !operator.isStopped()),
    startOperator: async ({ beside, ...options }: PolicyOperatorOptions = {}) => {
      const { verdicts = createCardVerdicts() } = options;
      const operator = await cluster.startOperator({
        ...options,
        verdicts,
        settings: { enforceNetworkPolicies: true, ...options.settings },
        select: (all) => [
          ...all
            .filter(({ name }) => name === 'networkpolicy' || name === beside)
            .map((controller) =>
              controller.name === 'agentcard' ? { ...controller, decide: () => ({}) } : controller,
            ),
          ...(options.verdicts === undefined ? [createJudging(verdicts) as Controller] : []),
        ],
      });
      operators.push(operator);
      return operator;
    },
  };
}

export type PolicyBed = Awaited<ReturnType<typeof startPolicyBed>>;

export interface CardOptions {
  readonly kind?: 'Deployment' | 'StatefulSet' | 'DaemonSet' | 'CronJob';
  readonly target?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly owners?: readonly OwnerReference[];
}

/** What tests do and ask in one namespace. */
export async function inNamespace({ client, running }: PolicyBed, namespace: string) {
  await createNamespace(client, namespace);
  const cardOf = (name = 'weather') => client.get(kinds.agentCard, { namespace, name });
  const policies = async () => (await client.list(kinds.networkPolicy, { namespace })).items;
  const policyOf = async (name = 'weather-signature-policy') =>
    (await policies()).find(({ metadata }) => metadata.name === name);
  const conditionOf = async (card = 'weather') =>
    (await cardOf(card)).status?.conditions?.find(({ type }) => type === 'NetworkPolicyReady');
  /** Waits until the running operators have seen all cards and policies, and have reconciled these cards once more. */
  const settled = async (...cards: readonly string[]) => {
    for (const operator of running()) {
      await operator.settled(namespace, [agentCards, networkPolicies] as readonly Watch[]);
      for (const card of cards) await operator.reconcile('networkpolicy', namespace, card);
      await operator.settled(namespace, []);
    }
  };
  /** The writes of the running operators, without events. */
  const writes = () =>
    running()
      .flatMap((operator) => operator.requests(namespace))
      .filter((request) => isWrite(request) && request.objectRef?.resource !== 'events')
      .map(textOf);
  return {
    namespace,
    cardOf,
    policies,
    policyOf,
    conditionOf,
    settled,
    writes,
    /** Further reconciles of these cards write nothing. */
    assertQuiet: async (...cards: readonly string[]) => {
      await settled(...cards);
      const before = writes();
      for (let i = 0; i < 5; i += 1) await settled(...cards);
      assert.deepEqual(writes(), before);
    },
    create: (object: Written) => client.create(kindOf(object), object),
    /** A workload that runs no pod, and its card. */
    agent: async (name = 'weather') => {
      await client.create(kinds.deployment as never, workload('Deployment', namespace, name));
      return createCard(name);
    },
    card: createCard,
    /** Writes the status as the card controller does: under its own field manager, the generation stated. */
    judge: async (status: Condition['status'], more: Partial<AgentCardStatus> = {}, name = 'weather') => {
      const { metadata } = await cardOf(name);
      const verified = condition('Verified', status, { observedGeneration: metadata.generation });
      const body = {
        apiVersion,
        kind: 'AgentCard',
        metadata: { namespace, name },
        status: { observedGeneration: metadata.generation, conditions: [verified], ...more },
      };
      return client.apply(
        { kind: kinds.agentCard, body },
        { fieldManager: 'rossoctl-agent-card', subresource: 'status' },
      );
    },
    /** Waits until the condition has this reason. */
    until: (reason: string | undefined, card = 'weather') =>
      eventually(async () => assert.equal((await conditionOf(card))?.reason, reason)),
    /** Waits until the policy is open or closed, and gives it. */
    becomes: async (state: 'permissive' | 'restrictive' | 'absent', name = 'weather-signature-policy') => {
      let found: NetworkPolicy | undefined;
      await eventually(async () => {
        found = await policyOf(name);
        assert.equal(stateOf(found), state, name);
      });
      return found as NetworkPolicy;
    },
    edit: (body: object, name = 'weather-signature-policy') =>
      client.mergePatch({ kind: kinds.networkPolicy, namespace, name }, body as Readonly<Record<string, unknown>>),
    editCard: (spec: object) => client.mergePatch({ kind: kinds.agentCard, namespace, name: 'weather' }, { spec }),
    remove: (kind: 'agentCard' | 'networkPolicy' | 'deployment' | 'statefulSet', name: string) =>
      client.remove({ kind: kinds[kind], namespace, name }),
    /** The reasons of the operators' events, once they are idle. */
    events: async () => {
      await settled();
      return (await eventsOf(client, namespace)).map(({ reason }) => reason);
    },
  };

  async function createCard(
    name = 'weather',
    { kind = 'Deployment', target = name, labels = {}, owners = [] }: CardOptions = {},
  ): Promise<AgentCard> {
    const version = kind === 'CronJob' ? 'batch/v1' : 'apps/v1';
    return client.create(kinds.agentCard, {
      apiVersion,
      kind: 'AgentCard',
      metadata: { namespace, name, labels, ownerReferences: owners },
      spec: { targetRef: { apiVersion: version, kind, name: target } },
    });
  }
}

/** The workload with other labels on its pods, and a selector for them. */
export function withPodLabels(object: Written, labels: object, selector: object = { matchLabels: labels }): Written {
  const spec = object['spec'] as { readonly template: object };
  return { ...object, spec: { ...spec, selector, template: { ...spec.template, metadata: { labels } } } };
}

/** By what it lets through, not by what it says of itself. */
export function stateOf(policy: NetworkPolicy | undefined): 'permissive' | 'restrictive' | 'absent' | 'other' {
  if (policy === undefined) return 'absent';
  const peers = (policy.spec?.ingress ?? []).flatMap(({ from = [] }) => from).length;
  const isOpenOut = JSON.stringify(policy.spec?.egress) === '[{}]';
  if (peers === 2 && isOpenOut) return 'permissive';
  return peers === 1 && policy.spec?.egress?.length === 2 ? 'restrictive' : 'other';
}
