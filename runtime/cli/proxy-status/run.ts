/**
 * `rossoctl proxy-status`: shows which version of its settings each sidecar has. With `--wait`, it waits until all have
 * the wanted version.
 */

import { kinds } from '../../api/kinds.ts';
import { install, labels } from '../../api/names.ts';
import type { SidecarsPage } from '../../api/sidecars-page.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { LiveReader } from '../../engine/types.ts';
import { type Arguments, givenNamespace } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { filterByName } from '../cluster/configuration.ts';
import { type Api, asCliError, withApi } from '../cluster/connection.ts';
import { formatReport, outputFormatOf, selectedNamespace, waitMsOf } from '../cluster/report-flags.ts';
import { requireNamespace } from '../cluster/status-read.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { changePrinter, type PollInterval, polling, waitUntil } from '../wait.ts';
import { readSidecarsPage } from './read.ts';
import { awaitedLine, buildReport, reportLines, type SidecarsReport, type StoredObjects } from './report.ts';

interface Query {
  readonly names: readonly string[];
  readonly namespace: string | undefined;
  readonly operatorNamespace: string;
}

type ReportResult = SidecarsReport | { readonly unavailable: string };

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const namespace = selectedNamespace(given);
  const operatorNamespace = givenNamespace(given, 'operator-namespace') ?? install.namespace;
  const [format, waitMs] = [outputFormatOf(given), waitMsOf(given)];
  const answer = await withApi(given, async (api) => {
    const next = () => readReport(api, { names: given.positionals, namespace, operatorNamespace });
    let last = await withProgress(terminal, 'asking the operator', next());
    const report = changePrinter(terminal);
    const waiting = waitUntil<ReportResult>({
      first: last,
      next: polling(async () => (last = await next()), pollInterval),
      isDone: (each) => 'isCurrent' in each && each.isCurrent,
      timeoutMs: waitMs ?? 0,
      onWaiting: (each) => report(plainText(awaitedOf(each))),
    });
    return withProgress(terminal, () => awaitedOf(last), waiting);
  }).catch((error: unknown) => {
    throw asCliError(error, namespace);
  });
  if ('unavailable' in answer) throw new CliError(`${answer.unavailable}. ${fallbackAdvice(namespace)}`);
  const { isCurrent, unread, runtimes } = answer;
  terminal.out(
    format === undefined
      ? `${reportLines(answer, new Date()).join('\n')}\n`
      : formatReport(format, { isCurrent, unread, runtimes }),
  );
  const checksHealth = waitMs !== undefined || given.switches.has('exit-code');
  return checksHealth && !isCurrent ? exitCodes.denied : exitCodes.ok;
}

function fallbackAdvice(namespace = 'NAMESPACE'): string {
  return `Read the condition ConfigPropagated instead: rossoctl status -n ${namespace}, or kubectl wait --for=condition=ConfigPropagated agentruntime --all -n ${namespace}`;
}

/** A change usually takes less than two seconds. After that the interval grows, because each round lists objects. */
const pollInterval: PollInterval = { firstMs: 100, maxMs: 2_000 };

function awaitedOf(answer: ReportResult): string {
  return 'unavailable' in answer ? `waiting for the operator: ${answer.unavailable}` : awaitedLine(answer);
}

/**
 * The objects are read after the operator's list, so a list that matches them includes every change made before the
 * command started.
 */
async function readReport(api: Api, query: Query): Promise<ReportResult> {
  const { namespace, operatorNamespace } = query;
  const answer = await readSidecarsPage(api, operatorNamespace, namespace);
  if ('forbidden' in answer) throw new CliError(`${answer.forbidden}. ${fallbackAdvice(namespace)}`);
  if ('unavailable' in answer) return answer;
  return buildReport(answer.page, await readStored(liveReader(api.client), answer.page, query));
}

async function readStored(reader: LiveReader, page: SidecarsPage, query: Query): Promise<StoredObjects> {
  const { names, namespace, operatorNamespace } = query;
  const isWatched = (name = '') => page.namespaces.length === 0 || page.namespaces.includes(name);
  if (namespace !== undefined && !isWatched(namespace)) {
    throw new CliError(
      `the operator in ${operatorNamespace} does not watch namespace ${namespace}; name the one that does with --operator-namespace`,
    );
  }
  // An install that watches some namespaces may be run by someone who can read only those.
  const namespaces = namespace === undefined && page.namespaces.length > 0 ? page.namespaces : [namespace];
  const own = page.configMaps.filter((each) => each.namespace === operatorNamespace);
  const [runtimes, defaults, platform] = await Promise.all([
    Promise.all(namespaces.map((at) => reader.list(kinds.agentRuntime, { namespace: at }))),
    Promise.all(
      namespaces.map((at) => reader.list(kinds.configMap, { namespace: at, labels: `${labels.defaults}=true` })),
    ),
    Promise.all(own.map(({ name }) => reader.get(kinds.configMap, { namespace: operatorNamespace, name }))),
  ]);
  if (namespace !== undefined && runtimes.flat().length === 0) await requireNamespace(reader, namespace);
  return {
    operatorNamespace,
    runtimes: filterByName(runtimes.flat(), names, namespace).filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    ),
    configMaps: [...platform.filter((each) => each !== undefined), ...defaults.flat()],
  };
}
