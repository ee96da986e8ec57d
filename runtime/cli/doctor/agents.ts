/** The checks of `rossoctl doctor` that judge running agents by the conditions of their AgentRuntimes. */

import { failed, ok, unknown, warning } from '../../api/checks.ts';
import { conditionOf } from '../../api/conditions.ts';
import { remedyParts } from '../../api/manual.ts';
import { type AgentState, states } from '../../diagnosis/agent-state.ts';
import { agentStates, type ClusterView } from '../../diagnosis/agent-states.ts';
import { withoutMarkdown } from '../../diagnosis/meanings/meanings.ts';
import { withSafeAdvice } from '../../diagnosis/restart-advice.ts';
import { unseenOf } from '../../diagnosis/unseen.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { withHeldBack } from '../cluster/held-back-read.ts';
import { readOperators } from '../cluster/lease.ts';
import { listView } from '../cluster/status-read.ts';
import { callsReader } from '../fleet/calls.ts';
import { summary } from '../status/screen.ts';
import { byOperator } from './by-operator.ts';
import { type Check, type Cluster, type Finding, worstOf } from './check.ts';
import { conditionsOf, worstCondition } from './conditions.ts';

/**
 * Sidecars cache the issuer's keys through an outage, so only the operator's check shows whether the keys can be
 * fetched now.
 */
export async function issuerKeys(cluster: Cluster): Promise<Finding> {
  const [now, runtimes] = await Promise.all([
    byOperator('issuer-keys')(cluster),
    cluster.runtimes().catch(ifForbidden([])),
  ]);
  const lacking = conditionsOf(runtimes, ['TokensReady']).find(({ reason }) => reason === 'IssuerKeysMissing');
  return lacking === undefined ? now : worstOf([now, failed(`AgentRuntime ${lacking.of}: ${lacking.message}`)]);
}

export const podsInjected: Check = (cluster) => allHave(cluster, 'PodsInjected', 'No pod lacks its sidecars.');

export const inForce: Check = (cluster) =>
  allHave(cluster, 'ConfigPropagated', 'Every sidecar has the settings that it was sent.');

export async function protectedAsAsked(cluster: Cluster): Promise<Finding> {
  const runtimes = await cluster.runtimes();
  if (runtimes.length === 0) return unknown(none);
  const open = conditionsOf(runtimes, ['Protected', 'ServiceReady']).filter(
    ({ type, reason }) => type === 'Protected' || reason === 'ProxyBypassed',
  );
  return (
    worstCondition(open) ??
    ok('Every workload that asks for protection has its proxy, and no Service bypasses a proxy.')
  );
}

const none = 'There are no AgentRuntimes.';

async function allHave(cluster: Cluster, type: string, fine: string): Promise<Finding> {
  const runtimes = await cluster.runtimes();
  if (runtimes.length === 0) return unknown(none);
  // Workloads that need no pods are skipped, or `--wait` would wait for them forever.
  const running = runtimes.filter(({ status }) => conditionOf(status, 'Healthy')?.reason !== 'NoPods');
  const operators = await readOperators(cluster.reader, new Date());
  const all = conditionsOf(
    running.map((runtime) => withSafeAdvice(runtime, operators)),
    [type],
  );
  return worstCondition(all) ?? (all.length === 0 ? unknown('No agent has reported on its pods.') : ok(fine));
}

const byState = { error: failed, waiting: unknown, warning, ok } as const;

export async function agents(cluster: Cluster): Promise<Finding> {
  const { namespace, operatorNamespace, reader } = cluster;
  const isEmpty = (await cluster.runtimes()).length === 0;
  const listed = isEmpty
    ? emptyView
    : await callsReader(cluster, { namespace, operatorNamespace })(await listView(cluster));
  const view = await withHeldBack(listed, reader, namespace);
  const held = view.heldBack
    .slice(0, 3)
    .map(({ severity, message }) => ({ ...byState[severity](message), isPending: severity === 'waiting' }));
  if (isEmpty) return held.length === 0 ? unknown(none) : worstOf(held);
  return worstOf([ofAgents(view), ...held]);
}

const emptyView: ClusterView = { runtimes: [], pods: [], between: [], workloads: [], unread: [] };

function ofAgents(view: ClusterView): Finding {
  const all = agentStates(view, new Date());
  const worst = states.find((state) => all.some((agent) => agent.state === state)) ?? 'ok';
  const sentences = [
    `${summary(all)}.`,
    ...firstOwnTrouble(all, worst),
    ...unseenOf(view, all).map((sentence) => `${sentence}.`),
    ...(worst === 'ok' ? [] : ['See why: rossoctl status']),
  ];
  return { ...byState[worst](sentences.join(' ')), isPending: worst === 'waiting' };
}

/** Describes the first failing call or unreachable card, because no other check reports those. */
function firstOwnTrouble(all: readonly AgentState[], severity: AgentState['state']): readonly string[] {
  const named = all.flatMap(({ namespace, name, troubles }) =>
    troubles
      .filter((trouble) => trouble.severity === severity && (trouble.type === 'Calls' || trouble.type === 'Reachable'))
      .map(({ reason, message, remedy = '' }) =>
        plainText(
          `AgentRuntime ${namespace}/${name}: ${reason}: ${message} ${withoutMarkdown(remedyParts(remedy).text)}`,
          1_500,
        ).trim(),
      ),
  );
  return named.slice(0, 1);
}
