/**
 * Builds the API's view of one agent: the verdict on its card, its callers and targets, its refusals, its pods and its
 * tools.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentAnswer, AgentKey, Neighbour, PodRow, Stamp, Tally, TargetStats } from '../../api/fleet.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { type SidecarState, sidecarStates } from '../../api/sidecars-page.ts';
import { podsByRuntime } from '../../diagnosis/agent-states.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { readNamespace } from '../read.ts';
import type { AgentSums } from '../reports/agent-sums.ts';
import type { Counted } from '../reports/report.ts';
import { covers } from '../viewer.ts';
import { rowMaker } from './agents.ts';
import { isSilent, recentView } from './calls.ts';
import type { Directory, ViewContext } from './neighbours.ts';
import { refusalGroups, refusalsByOthers } from './refusals.ts';
import type { Sources } from './sources.ts';
import { cardOf, trustOf } from './trust.ts';

const podMessages: Readonly<Record<SidecarState, string>> = {
  'held-back': 'The operator sends this pod no settings until the agent’s problem is fixed.',
  refused: 'It keeps its settings, because it cannot use the new ones.',
  waiting: 'It keeps its settings until the new ones work.',
  disconnected: 'It has no connection to the operator.',
  older: 'Its sidecar is from an earlier release, and cannot change its settings while it runs.',
  'needs-restart': 'It must be restarted to use the new settings.',
  behind: 'It has not confirmed the new settings yet.',
  unheard: 'It has not connected to the operator’s new leader yet.',
  starting: 'It has the current settings, and has not connected yet.',
  'no-proxy': 'It has no envoy-proxy.',
  'in-force': 'It has confirmed the current settings.',
};

/**
 * Returns undefined if the AgentRuntime does not exist. The caller must check that the viewer may see its namespace.
 */
export function agentView(key: AgentKey, context: ViewContext): Omit<AgentAnswer, keyof Stamp> | undefined {
  const { sources, viewer, directory } = context;
  const view = readNamespace(sources, key.namespace);
  const runtime = view.runtimes.find(({ metadata }) => metadata.name === key.name);
  if (runtime === undefined) return undefined;
  const { spec, status } = runtime;
  const card = cardOf(sources, runtime);
  const sums = sources.sums.of(key);
  const hasDetails = covers(viewer.details, key.namespace);
  const pods = podsByRuntime(view).get(runtime) ?? [];
  const { targets } = recentView(runtime, pods, context).byTarget();
  return {
    agent: rowMaker(view, context)(runtime),
    target: { kind: spec.targetRef.kind, name: spec.targetRef.name },
    trust: trustOf(card, sources),
    ...cardTexts(card),
    clientId: status?.identity?.clientId,
    spiffeId: status?.identity?.spiffeId,
    hasDetails,
    callers: callersOf(tallies(sums, 'inbound'), directory),
    callees: calleesOf(tallies(sums, 'outbound'), targets, key.namespace, directory),
    tools: tallies(sums, 'tool'),
    refusals: sums === undefined ? [] : refusalGroups(sums, context),
    refusalsByOthers: refusalsByOthers(key, context),
    pods: podRows(runtime, pods, sources),
    minutes: sums?.minutes(sources.clock.monotonicMs()) ?? [],
  };
}

function cardTexts(card: AgentCard | undefined): Pick<AgentAnswer, 'card'> {
  const { agent, card: { description } = {} } = card?.status ?? {};
  if (agent === undefined) return {};
  const { name, version, url } = agent;
  return {
    card: {
      name,
      version,
      url,
      description: typeof description === 'string' ? plainText(description, 500) : undefined,
    },
  };
}

type Named = Tally & { readonly name: string };

function tallies(sums: AgentSums | undefined, of: Counted['of']): readonly Named[] {
  const rows = sums?.counts().filter((row) => row.of === of) ?? [];
  const sum = (some: typeof rows) => some.reduce((total, { count }) => total + count, 0);
  return [...Map.groupBy(rows, ({ name }) => name)]
    .map(([name, own]) => ({
      name,
      calls: sum(own),
      refused: sum(own.filter(({ decision }) => decision === 'refuse')),
    }))
    .sort((a, b) => b.calls - a.calls);
}

/**
 * Returns one row per caller. An agent that calls both with and without mutual TLS is reported under two names, which
 * are merged.
 */
function callersOf(named: readonly Named[], { agentNamed }: Directory): readonly Neighbour[] {
  const groups = Map.groupBy(named, ({ name }) => JSON.stringify(agentNamed(name) ?? name));
  return [...groups.values()]
    .map(merged)
    .map((row) => ({ ...row, agent: agentNamed(row.peer) }))
    .sort((a, b) => b.calls - a.calls);
}

/** Returns one row per target, merging different host names of the same Service. Failing targets come first. */
function calleesOf(
  named: readonly Named[],
  targets: readonly TargetStats[],
  namespace: string,
  directory: Directory,
): readonly Neighbour[] {
  const groups = Map.groupBy(named, ({ name }) => directory.targetOf(name, namespace));
  // A target with recent calls may be missing from the totals, if the memory limit merged it into `others`.
  for (const { target, succeeded, failed, refused } of targets) {
    if (!groups.has(target)) groups.set(target, [{ name: target, calls: succeeded + failed + refused, refused }]);
  }
  const isFailing = ({ recent }: Neighbour): number => Number(recent?.isFailing === true);
  return [...groups]
    .map(([target, own]): Neighbour => {
      const recent = targets.find((each) => each.target === target);
      return { ...merged(own), agent: directory.agentAt(target, namespace), ...(recent && { recent }) };
    })
    .sort((a, b) => isFailing(b) - isFailing(a) || b.calls - a.calls);
}

/** Adds up the rows. The first name becomes the peer, and the others become its aliases. */
function merged(named: readonly Named[]): Neighbour {
  const [peer = '', ...aliases] = named.map(({ name }) => name);
  const sum = (of: keyof Tally): number => named.reduce((total, each) => total + each[of], 0);
  return { peer, calls: sum('calls'), refused: sum('refused'), ...(aliases.length > 0 && { aliases }) };
}

function podRows(runtime: AgentRuntime, pods: readonly Pod[], sources: Sources): readonly PodRow[] {
  const byName = new Map(pods.map((pod) => [pod.metadata.name, pod]));
  return sources
    .sidecarsOf(runtime)
    .toSorted((a, b) => sidecarStates.indexOf(a.state) - sidecarStates.indexOf(b.state) || (a.name < b.name ? -1 : 1))
    .map(({ name, state, isCurrent, since, settings }) => {
      const pod = byName.get(name);
      const silent = pod !== undefined && isSilent(pod, sources);
      const degraded = silent ? [] : (sources.sums.pod(pod?.metadata.uid ?? '')?.degraded ?? []);
      return { name, state, inForce: isCurrent, since, settings, message: podMessages[state], silent, degraded };
    });
}
