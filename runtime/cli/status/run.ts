/** `rossoctl status`: shows a cluster's agents once, when they are healthy (`--wait`), or after each change (`--watch`). */

import type { AgentState } from '../../diagnosis/agent-state.ts';
import { type AbsentOperator, agentStates, type ClusterView } from '../../diagnosis/agent-states.ts';
import type { HeldBack } from '../../diagnosis/held-back.ts';
import { unseenOf } from '../../diagnosis/unseen.ts';
import { keyText } from '../../encoding/object-key.ts';
import { andMore } from '../../encoding/sentence.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { Arguments } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { filterByName } from '../cluster/configuration.ts';
import { asCliError, withApi } from '../cluster/connection.ts';
import { type ViewWithHeldBack, withHeldBack } from '../cluster/held-back-read.ts';
import {
  formatReport,
  type OutputFormat,
  outputFormatOf,
  selectedNamespace,
  waitMsOf,
} from '../cluster/report-flags.ts';
import { listView, watchView } from '../cluster/status-read.ts';
import type { Terminal } from '../command.ts';
import { callsReader } from '../fleet/calls.ts';
import { withProgress } from '../progress.ts';
import { changePrinter, waitUntil } from '../wait.ts';
import { screen } from './screen.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = optionsOf(given);
  const { namespace } = options;
  return withApi(given, async (api) => {
    const { client } = api;
    const withCalls = callsReader(api, { namespace });
    const reader = liveReader(client);
    const completed = async (view: ClusterView) => withHeldBack(await withCalls(view), reader, namespace);
    const listed = listView({ reader, namespace }).then(completed);
    const first = snapshotOf(await withProgress(terminal, 'reading the cluster', listed), options);
    if (options.waitMs === undefined && !options.isWatching) return print(first, options, terminal);
    const watched = watchView(client, namespace);
    let last = first;
    const next = async (ms: number) => (last = snapshotOf(await completed(await watched.next(ms)), options));
    const progressText = () =>
      `waiting: ${last.agents.length - last.unhealthy.length} of ${last.agents.length} AgentRuntimes are healthy`;
    try {
      if (options.isWatching) return await showEach(first, next, options, terminal);
      return await withProgress(terminal, progressText, waitFor(first, next, options, terminal));
    } finally {
      await watched.stop();
    }
  }).catch((error: unknown) => {
    throw asCliError(error, namespace);
  });
}

interface StatusOptions {
  readonly names: readonly string[];
  readonly namespace: string | undefined;
  readonly format: OutputFormat | undefined;
  readonly isWatching: boolean;
  readonly waitMs: number | undefined;
  /** Whether the exit code depends on the agents' health. */
  readonly checksHealth: boolean;
  /** States that give exit code 0. */
  readonly accepted: readonly AgentState['state'][];
}

function optionsOf(given: Arguments): StatusOptions {
  const { positionals: names, switches } = given;
  const [namespace, format, waitMs] = [selectedNamespace(given), outputFormatOf(given), waitMsOf(given)];
  const isWatching = switches.has('watch');
  if (isWatching && waitMs !== undefined) throw new CliError('--watch and --wait cannot be used together');
  return { names, namespace, format, isWatching, waitMs, ...healthCriteriaOf(given) };
}

function healthCriteriaOf({ switches, values }: Arguments): Pick<StatusOptions, 'checksHealth' | 'accepted'> {
  if (switches.has('strict')) return { checksHealth: true, accepted: ['ok'] };
  return { checksHealth: switches.has('exit-code') || values.has('wait'), accepted: ['ok', 'warning'] };
}

interface Snapshot {
  readonly agents: readonly AgentState[];
  /** The agents whose state is not in `accepted`. */
  readonly unhealthy: readonly AgentState[];
  readonly heldBack: readonly HeldBack[];
  readonly unread: readonly string[];
  readonly unseen: readonly string[];
  readonly isOperatorAway: boolean;
  readonly webhookFailures: readonly string[];
  readonly now: Date;
}

/** Throws `CliError` for a name that belongs neither to an AgentRuntime nor to a workload that waits for one. */
function snapshotOf(view: ViewWithHeldBack, { names, namespace, accepted }: StatusOptions): Snapshot {
  const now = new Date();
  const { absentOperators = [], unreachableOperators = [] } = view;
  const heldBack = view.heldBack.filter(({ name }) => names.length === 0 || names.includes(name));
  const awaited = heldBack.map(({ name }) => name);
  const agents = agentStates({ ...view, runtimes: filterByName(view.runtimes, names, namespace, awaited) }, now);
  // If there are no agents, every operator is relevant, because its failure may be the reason.
  const isRelevant = ({ namespaces }: AbsentOperator) =>
    namespaces.length === 0 || agents.length === 0 || agents.some((agent) => namespaces.includes(agent.namespace));
  return {
    agents,
    unhealthy: agents.filter(({ state }) => !accepted.includes(state)),
    heldBack,
    unread: view.unread,
    unseen: unseenOf(view, agents),
    isOperatorAway: absentOperators.some(isRelevant),
    webhookFailures: unreachableOperators.filter(isRelevant).map(({ message }) => message),
    now,
  };
}

function print(snapshot: Snapshot, { format, checksHealth }: StatusOptions, terminal: Terminal): number {
  terminal.out(textOf(snapshot, format));
  return checksHealth && !isHealthy(snapshot) ? exitCodes.denied : exitCodes.ok;
}

function textOf(snapshot: Snapshot, format: StatusOptions['format']): string {
  const { agents, heldBack, unread, unseen, isOperatorAway: operatorAway, webhookFailures } = snapshot;
  const all = {
    agents,
    unread,
    operatorAway,
    ...(webhookFailures.length === 0 ? {} : { webhookFailures }),
    ...(heldBack.length > 0 && { heldBack }),
    ...(unseen.length > 0 && { unseen }),
  };
  return format === undefined ? `${screen(agents, snapshot).join('\n')}\n` : formatReport(format, all);
}

/**
 * A cluster without any AgentRuntime is not healthy. Nothing is protected there, and a pipeline must not take that for
 * success.
 */
function isHealthy({ agents, unhealthy, heldBack, isOperatorAway, webhookFailures }: Snapshot): boolean {
  return (
    !isOperatorAway && webhookFailures.length === 0 && agents.length > 0 && unhealthy.length + heldBack.length === 0
  );
}

type NextSnapshot = (ms: number) => Promise<Snapshot>;

/**
 * The view is also refreshed without a change. States depend on time, such as a starting pod's minute of grace, and no
 * watch reports calls.
 */
const refreshMs = 5_000;

/** Waits until the agents are healthy or `--wait` expires, and reports on standard error what it is waiting for. */
async function waitFor(
  first: Snapshot,
  next: NextSnapshot,
  options: StatusOptions,
  terminal: Terminal,
): Promise<number> {
  const report = changePrinter(terminal);
  const snapshot = await waitUntil({
    first,
    next: (remainingMs) => next(Math.min(refreshMs, remainingMs)),
    isDone: isHealthy,
    timeoutMs: options.waitMs ?? 0,
    onWaiting: (each) => report(awaitedLine(each)),
  });
  return print(snapshot, options, terminal);
}

function awaitedLine({ unhealthy, heldBack: [held], isOperatorAway, webhookFailures }: Snapshot): string {
  if (isOperatorAway) return 'waiting for an operator';
  if (webhookFailures.length > 0) return 'waiting for the API server to reach the operator';
  if (unhealthy.length === 0 && held !== undefined) return `waiting for the AgentRuntime of ${keyText(held)}`;
  const [first = 'an AgentRuntime', ...more] = unhealthy.map(({ namespace, name, troubles: [trouble] }) => {
    const why = trouble?.reason ?? trouble?.message;
    return `${namespace}/${name}${why === undefined ? '' : ` (${why})`}`;
  });
  return `waiting for ${first}${andMore(more.length)}`;
}

/** Prints the status after each change until the process ends. On a terminal, each screen replaces the previous one. */
async function showEach(
  first: Snapshot,
  next: NextSnapshot,
  options: StatusOptions,
  terminal: Terminal,
): Promise<never> {
  const isScreen = process.stdout.isTTY && options.format === undefined;
  const between = options.format === 'yaml' ? '---\n' : '\n';
  for (let snapshot = first, shown = ''; ; snapshot = await next(refreshMs)) {
    const text = textOf(snapshot, options.format);
    if (text !== shown) terminal.out(isScreen ? `\u001b[H\u001b[J${text}` : shown === '' ? text : `${between}${text}`);
    shown = text;
  }
}
