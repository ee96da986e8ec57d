/** Builds the JSON response for each route of the fleet API, limited to the namespaces that the viewer may see. */

import type { AgentRow, CallsAnswer, FleetError, RefusalGroup } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';
import { podsByRuntime } from '../diagnosis/agent-states.ts';
import { keyText } from '../encoding/object-key.ts';
import { andMore } from '../encoding/sentence.ts';
import { agentRuntimes } from '../workload/watches.ts';
import { readNamespace } from './read.ts';
import type { Route } from './route.ts';
import { covers, type Scope, type Viewer } from './viewer.ts';
import { agentView } from './views/agent.ts';
import { agentsView, rowMaker } from './views/agents.ts';
import { recentView } from './views/calls.ts';
import { createDirectory, type ViewContext } from './views/neighbours.ts';
import { newestFirst, refusalGroups, requestView } from './views/refusals.ts';
import type { Sources } from './views/sources.ts';

export interface AnswerOptions {
  readonly sources: Sources;
  /** Awaited between the steps of a long view, so that other work can run. */
  readonly yieldCpu: () => Promise<void>;
}

type AnswerContext = AnswerOptions & ViewContext;

/** A response body without its `Stamp`, or an error. */
export type FleetResult = { readonly view: object } | FleetError;

const maxGroups = 200;

/** Handles every route except `checks`, which waits for the network and is handled in `routes.ts`. */
export async function answerOf(route: Route, viewer: Viewer, options: AnswerOptions): Promise<FleetResult> {
  const { sources } = options;
  const namespace = 'namespace' in route ? route.namespace : undefined;
  if (namespace !== undefined && !covers(viewer.sees, namespace)) {
    return { error: 'forbidden', message: `${viewer.account} does not see the agents of namespace ${namespace}.` };
  }
  if (namespace !== undefined && sources.watched.length > 0 && !sources.watched.includes(namespace)) {
    return { error: 'not-found', message: `This install does not watch namespace ${namespace}.` };
  }
  const scope = namespace === undefined ? viewer.sees : [namespace];
  return routed(route, scope, { ...options, viewer, directory: createDirectory(sources, viewer.sees) });
}

async function routed(route: Route, scope: Scope, context: AnswerContext): Promise<FleetResult> {
  const { viewer, sources } = context;
  if (route.kind === 'agents') return { view: await agents(scope, context) };
  if (route.kind === 'calls') return { view: await calls(scope, context) };
  if (route.kind === 'refusals') return { view: await refusals(scope, context) };
  if (route.kind === 'request') return request(route.id, context);
  if (route.kind !== 'agent') return { view: namespaces(viewer, sources) };
  const view = agentView({ namespace: route.namespace, name: route.name }, context);
  return view ? { view } : { error: 'not-found', message: `There is no AgentRuntime ${keyText(route)}.` };
}

function namespaces({ account, sees }: Viewer, sources: Sources) {
  const { watched } = sources;
  const isAll = sees === 'all' || (watched.length > 0 && watched.every((namespace) => sees.includes(namespace)));
  return { account, isAll, namespaces: withAgents(sources).filter((namespace) => covers(sees, namespace)) };
}

function withAgents({ reader }: Sources): readonly string[] {
  return [...new Set(reader.list(agentRuntimes).map(({ metadata }) => metadata.namespace ?? ''))].sort();
}

function namespacesIn(scope: Scope, sources: Sources): readonly string[] {
  const all = scope === 'all' && sources.watched.length > 0 ? sources.watched : scope;
  return all === 'all' ? withAgents(sources) : all.toSorted();
}

async function agents(scope: Scope, context: AnswerContext) {
  const { sources, yieldCpu } = context;
  const rows: AgentRow[] = [];
  const unread: { readonly kind: string; readonly namespace: string }[] = [];
  for (const namespace of namespacesIn(scope, sources)) {
    const view = readNamespace(sources, namespace);
    unread.push(...view.unread.map((kind) => ({ kind, namespace })));
    const rowOf = rowMaker(view, context);
    for (const runtime of view.runtimes.toSorted((a, b) =>
      (a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1,
    )) {
      await yieldCpu();
      rows.push(rowOf(runtime));
    }
  }
  const gaps = [...Map.groupBy(unread, ({ kind }) => kind)].map(([kind, [first, ...more]]) => {
    const where = `namespace ${first?.namespace}${andMore(more.length)}`;
    return `The operator cannot read ${kind} in ${where}, so agents or problems may be missing. To see why, run: rossoctl doctor`;
  });
  return agentsView(rows, gaps);
}

async function calls(scope: Scope, context: AnswerContext): Promise<Pick<CallsAnswer, 'agents'>> {
  const agents: CallsAnswer['agents'][number][] = [];
  for (const namespace of namespacesIn(scope, context.sources)) {
    const view = readNamespace(context.sources, namespace);
    const pods = podsByRuntime(view);
    for (const runtime of view.runtimes) {
      await context.yieldCpu();
      const { byTarget, troubles } = recentView(runtime, pods.get(runtime) ?? [], context);
      agents.push({ namespace, name: runtime.metadata.name ?? '', calls: byTarget(), troubles });
    }
  }
  return { agents };
}

async function refusals(scope: Scope, context: AnswerContext) {
  const { sources, yieldCpu, viewer } = context;
  const { details } = viewer;
  const groups: RefusalGroup[] = [];
  for (const sums of sources.sums.agents((namespace) => covers(scope, namespace))) {
    groups.push(...refusalGroups(sums, context));
    await yieldCpu();
  }
  return {
    refusals: groups.sort(newestFirst).slice(0, maxGroups),
    more: Math.max(0, groups.length - maxGroups),
    hasDetails: scope === 'all' ? details === 'all' : scope.every((namespace) => covers(details, namespace)),
  };
}

function request(id: string, context: AnswerContext): FleetResult {
  const { account, sees, details } = context.viewer;
  if (details !== 'all' && details.length === 0) {
    return {
      error: 'forbidden',
      message: `${account} may not see requests. It needs the permission get on agentruntimes/${fleet.activity}.`,
    };
  }
  const view = requestView(
    context.sources.sums.agents((namespace) => covers(sees, namespace) && covers(details, namespace)),
    id,
    context,
  );
  const message =
    'No refusal with this id is known here. The operator keeps only the newest refusals. To search the logs of the pods too, run: rossoctl why';
  return view === undefined ? { error: 'not-found', message } : { view };
}
