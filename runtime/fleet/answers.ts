/** Answers each route of the API with what the viewer may see, and nothing else. */

import type { AgentRow, FleetError, RefusalGroup } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';
import { agentRuntimes } from '../workload/watches.ts';
import { readNamespace } from './read.ts';
import type { Route } from './route.ts';
import { covers, type Scope, type Viewer } from './viewer.ts';
import { agentView } from './views/agent.ts';
import { agentsView, rowMaker } from './views/agents.ts';
import { byCount, refusalGroups, requestView } from './views/refusals.ts';
import type { Sources } from './views/sources.ts';

export interface Answering {
  readonly sources: Sources;
  /** Awaited between the parts of a long view, so that other work gets its turn. */
  readonly breathe: () => Promise<void>;
}

/** The JSON without its `Stamp`. */
export type Answer = { readonly view: object } | FleetError;

const mostGroups = 200;

/** `checks` is answered elsewhere: it waits for the network. */
export async function answerOf(route: Route, viewer: Viewer, answering: Answering): Promise<Answer> {
  const { sources } = answering;
  const namespace = 'namespace' in route ? route.namespace : undefined;
  if (namespace !== undefined && !covers(viewer.sees, namespace)) {
    return { error: 'forbidden', message: `${viewer.account} does not see the agents of namespace ${namespace}.` };
  }
  if (namespace !== undefined && sources.watched.length > 0 && !sources.watched.includes(namespace)) {
    return { error: 'not-found', message: `This install does not watch namespace ${namespace}.` };
  }
  const scope = namespace === undefined ? viewer.sees : [namespace];
  if (route.kind === 'agents') return { view: await agents(scope, answering) };
  if (route.kind === 'refusals') return { view: await refusals(scope, viewer, answering) };
  if (route.kind === 'request') return request(route.id, viewer, sources);
  if (route.kind !== 'agent') return { view: namespaces(viewer, sources) };
  const view = agentView({ namespace: route.namespace, name: route.name }, viewer, sources);
  return view ? { view } : { error: 'not-found', message: `There is no AgentRuntime ${namespace}/${route.name}.` };
}

function namespaces({ account, sees }: Viewer, sources: Sources) {
  const { watched } = sources;
  const isAll = sees === 'all' || (watched.length > 0 && watched.every((namespace) => sees.includes(namespace)));
  return { account, isAll, namespaces: withAgents(sources).filter((namespace) => covers(sees, namespace)) };
}

function withAgents({ reader }: Sources): readonly string[] {
  return [...new Set(reader.list(agentRuntimes).map(({ metadata }) => metadata.namespace ?? ''))].sort();
}

async function agents(scope: Scope, { sources, breathe }: Answering) {
  const all = scope === 'all' && sources.watched.length > 0 ? sources.watched : scope;
  const rows: AgentRow[] = [];
  const unread: { readonly kind: string; readonly namespace: string }[] = [];
  for (const namespace of all === 'all' ? withAgents(sources) : all.toSorted()) {
    const view = readNamespace(sources, namespace);
    unread.push(...view.unread.map((kind) => ({ kind, namespace })));
    const rowOf = rowMaker(view, sources);
    for (const runtime of view.runtimes.toSorted((a, b) =>
      (a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1,
    )) {
      await breathe();
      rows.push(rowOf(runtime));
    }
  }
  const gaps = [...Map.groupBy(unread, ({ kind }) => kind)].map(([kind, [first, ...more]]) => {
    const where = `namespace ${first?.namespace}${more.length === 0 ? '' : ` and ${more.length} more`}`;
    return `The operator cannot read ${kind} in ${where}, so agents or troubles may be missing. See why: rossoctl doctor`;
  });
  return agentsView(rows, gaps);
}

async function refusals(scope: Scope, { details }: Viewer, { sources, breathe }: Answering) {
  const groups: RefusalGroup[] = [];
  for (const sums of sources.sums.agents((namespace) => covers(scope, namespace))) {
    groups.push(...refusalGroups(sums, covers(details, sums.key.namespace)));
    await breathe();
  }
  return {
    refusals: groups.sort(byCount).slice(0, mostGroups),
    more: Math.max(0, groups.length - mostGroups),
    hasDetails: scope === 'all' ? details === 'all' : scope.every((namespace) => covers(details, namespace)),
  };
}

function request(id: string, { account, sees, details }: Viewer, { sums, traceUrl }: Sources): Answer {
  if (details !== 'all' && details.length === 0) {
    return {
      error: 'forbidden',
      message: `${account} may not see requests: that takes get on agentruntimes/${fleet.activity}.`,
    };
  }
  const view = requestView(
    sums.agents((namespace) => covers(sees, namespace) && covers(details, namespace)),
    id,
    traceUrl,
  );
  const message =
    'No refusal with this id is known here. The operator keeps only the newest ones; rossoctl why also reads the logs of pods.';
  return view === undefined ? { error: 'not-found', message } : { view };
}
