/**
 * Handles `rossoctl why NAME` and `rossoctl why URL`: finds the agent, what a caller needs to reach it, and which calls
 * were refused.
 */

import { isIP } from 'node:net';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentAnswer, FleetTrouble } from '../../api/fleet.ts';
import { issuerSetting } from '../../config/injection/sidecar-variables.ts';
import { loginScopesOf } from '../../config/login-scopes.ts';
import type { AgentState } from '../../diagnosis/agent-state.ts';
import { agentStates } from '../../diagnosis/agent-states.ts';
import { createBypass } from '../../sidecar/inbound/bypass.ts';
import { type Cluster, keyOf, readCluster, serviceOf } from './cluster.ts';
import type { WhyContext } from './context.ts';
import { findRefusals, type Refusals } from './refusals.ts';
import { askOperator } from './sources.ts';
import type { AgentName } from './subject.ts';
import { uncheckedBecause } from './unchecked.ts';

/** What a caller needs, according to the stored configuration. */
export interface CallerRequirements {
  readonly issuer: string;
  /**
   * A token needs one of these audiences. The agent's own client ID is listed only if the operator has registered that
   * client.
   */
  readonly audiences: readonly string[];
  /** The scopes that a client requests at login to get such a token. */
  readonly scopes: readonly string[];
  /** Whether a GET request to the URL's path needs no token. */
  readonly isOpen: boolean;
  readonly isOpenForPost: boolean;
  readonly isMtlsRequired: boolean;
}

export interface AgentReport extends Refusals {
  readonly agent: Omit<AgentState, 'troubles'> & { readonly troubles: readonly FleetTrouble[] };
  /** The agent was matched to the URL only by its own card, not by a Service or a pod. */
  readonly isByCard: boolean;
  /** `unknown` says why the configuration cannot be read. `unchecked` says why callers need no token at all. */
  readonly needs: (CallerRequirements | { readonly unknown: string }) & { readonly unchecked?: string };
}

/**
 * Finds the agents at a URL. There are several if a Service selects the pods of several agents, or if a short name
 * matches in several namespaces.
 */
export async function findAddress(context: WhyContext, url: URL): Promise<readonly AgentReport[]> {
  // Without `.svc`, a host such as `example.com` may be a public name and not SERVICE.NAMESPACE.
  const namespace =
    (url.hostname.includes('.svc') ? serviceOf(url.hostname)?.namespace : undefined) ?? context.namespace;
  const cluster = await readCluster(context, namespace);
  const served = agentsAt(cluster, url.hostname, namespace);
  // An agent can put any URL into its card, so a match by Service takes precedence.
  const found = served.length > 0 ? served : agentsByCard(cluster, url.hostname, namespace);
  return describeAll(context, cluster, found, { url, isByCard: served.length === 0 });
}

/**
 * Finds agents by the name of their AgentRuntime, then of their workload, then of their Service. `names` lists all
 * agents, for suggesting a similar name.
 */
export async function findNamed(context: WhyContext, { name, namespace = context.namespace }: AgentName) {
  const cluster = await readCluster(context, namespace);
  const here = cluster.runtimes.filter((runtime) => isIn(namespace, runtime));
  const found = [
    here.filter(({ metadata }) => metadata.name === name),
    here.filter(({ spec }) => spec.targetRef.name === name),
    agentsAt(cluster, name, namespace),
  ].find((runtimes) => runtimes.length > 0);
  return {
    agents: await describeAll(context, cluster, found ?? [], { url: undefined, isByCard: false }),
    names: cluster.runtimes.map(keyOf),
  };
}

function isIn(namespace: string | undefined, { metadata }: { readonly metadata: AgentRuntime['metadata'] }): boolean {
  return namespace === undefined || metadata.namespace === namespace;
}

function agentsAt(cluster: Cluster, host: string, namespace: string | undefined): readonly AgentRuntime[] {
  const address = host.replace(/^\[|\]$/g, '');
  const named = serviceOf(host);
  const services = cluster.services.filter((service) =>
    isIP(address)
      ? service.spec?.clusterIP === address
      : service.metadata.name === named?.name && isIn(named?.namespace ?? namespace, service),
  );
  const byPod = cluster.runtimes.filter((runtime) =>
    cluster.podsOf(runtime).some(({ status }) => status?.podIP === address),
  );
  return [...new Set([...services.flatMap(cluster.agentsBehind), ...byPod])];
}

function agentsByCard(cluster: Cluster, host: string, namespace: string | undefined): readonly AgentRuntime[] {
  const cards = (cluster.view.cards ?? []).filter(
    ({ status }) => URL.parse(String(status?.card?.url))?.hostname === host,
  );
  return cluster.runtimes.filter(
    (runtime) =>
      isIn(namespace, runtime) &&
      cards.some(
        (card) => isIn(runtime.metadata.namespace, card) && card.spec.targetRef.name === runtime.spec.targetRef.name,
      ),
  );
}

interface Query {
  readonly url: URL | undefined;
  readonly isByCard: boolean;
}

async function describeAll(context: WhyContext, cluster: Cluster, runtimes: readonly AgentRuntime[], query: Query) {
  const all: AgentReport[] = [];
  for (const state of agentStates({ ...cluster.view, runtimes }, new Date())) {
    const { namespace, name } = state;
    const runtime = runtimes.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
    if (runtime === undefined) continue;
    const inNamespace = { ...context, namespace };
    const reply = await askOperator<AgentAnswer>(inNamespace, `agents/${namespace}/${name}`);
    const answer = typeof reply === 'string' ? undefined : reply;
    // Only the operator knows whether calls succeed.
    const agent =
      answer === undefined ? state : { ...state, state: answer.agent.state, troubles: answer.agent.troubles };
    const unchecked = uncheckedBecause(cluster, runtime, state, query.url);
    const needs = { ...needsOf(cluster, runtime, state, query.url?.pathname), ...(unchecked && { unchecked }) };
    all.push({
      agent,
      isByCard: query.isByCard,
      needs,
      ...(await findRefusals(inNamespace, cluster, runtime, answer)),
    });
  }
  return all;
}

function needsOf(
  cluster: Cluster,
  runtime: AgentRuntime,
  agent: AgentState,
  path: string | undefined,
): AgentReport['needs'] {
  const effective = cluster.settingsOf(runtime);
  if ('message' in effective) return { unknown: effective.message };
  const { config } = effective;
  const bypass = createBypass(config.identity.bypassPaths, []);
  return {
    issuer: issuerSetting.value(config),
    audiences: [...new Set([agent.clientId ?? [], config.identity.allowedAudiences].flat())],
    scopes: loginScopesOf(effective),
    isOpen: path !== undefined && bypass({ method: 'GET', path, port: undefined }).kind === 'bypass',
    isOpenForPost: path !== undefined && config.identity.openPostPaths.includes(path),
    isMtlsRequired: config.mtls.mode === 'strict',
  };
}
