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
import { named } from '../cluster/configuration.ts';
import { type Api, unreadable, withApi } from '../cluster/connection.ts';
import { formOf, selectedNamespace, textIn, waitMsOf } from '../cluster/report-flags.ts';
import { refuseUnknownNamespace } from '../cluster/status-read.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { changePrinter, type PollInterval, polling, waitUntil } from '../wait.ts';
import { awaitedLine, type Proof, proofLines, proofOf, type Stored } from './proof.ts';
import { readSidecarsPage } from './read.ts';

interface Query {
  readonly names: readonly string[];
  readonly namespace: string | undefined;
  readonly operatorNamespace: string;
}

type Answer = Proof | { readonly unavailable: string };

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const namespace = selectedNamespace(given);
  const operatorNamespace = givenNamespace(given, 'operator-namespace') ?? install.namespace;
  const [form, waitMs] = [formOf(given), waitMsOf(given)];
  const answer = await withApi(given, async (api) => {
    const next = () => readProof(api, { names: given.positionals, namespace, operatorNamespace });
    let last = await withProgress(terminal, 'asking the operator', next());
    const report = changePrinter(terminal);
    const waiting = waitUntil<Answer>({
      first: last,
      next: polling(async () => (last = await next()), pollInterval),
      isDone: (each) => 'isCurrent' in each && each.isCurrent,
      timeoutMs: waitMs ?? 0,
      onWaiting: (each) => report(plainText(awaitedOf(each))),
    });
    return withProgress(terminal, () => awaitedOf(last), waiting);
  }).catch((error: unknown) => {
    throw unreadable(error, namespace);
  });
  if ('unavailable' in answer) throw new CliError(`${answer.unavailable}. ${instead(namespace)}`);
  const { isCurrent, unread, runtimes } = answer;
  terminal.out(
    form === undefined
      ? `${proofLines(answer, new Date()).join('\n')}\n`
      : textIn(form, { isCurrent, unread, runtimes }),
  );
  const isJudged = waitMs !== undefined || given.switches.has('exit-code');
  return isJudged && !isCurrent ? exitCodes.denied : exitCodes.ok;
}

function instead(namespace = 'NAMESPACE'): string {
  return `Read the condition ConfigPropagated instead: rossoctl status -n ${namespace}, or kubectl wait --for=condition=ConfigPropagated agentruntime --all -n ${namespace}`;
}

/** A change usually takes less than two seconds. After that the interval grows, because each round lists objects. */
const pollInterval: PollInterval = { firstMs: 100, maxMs: 2_000 };

function awaitedOf(answer: Answer): string {
  return 'unavailable' in answer ? `waiting for the operator: ${answer.unavailable}` : awaitedLine(answer);
}

/**
 * The objects are read after the operator's list, so a list that matches them includes every change made before the
 * command started.
 */
async function readProof(api: Api, query: Query): Promise<Answer> {
  const { namespace, operatorNamespace } = query;
  const answer = await readSidecarsPage(api, operatorNamespace, namespace);
  if ('forbidden' in answer) throw new CliError(`${answer.forbidden}. ${instead(namespace)}`);
  if ('unavailable' in answer) return answer;
  return proofOf(answer.page, await readStored(liveReader(api.client), answer.page, query));
}

async function readStored(reader: LiveReader, page: SidecarsPage, query: Query): Promise<Stored> {
  const { names, namespace, operatorNamespace } = query;
  const isWatched = (name = '') => page.namespaces.length === 0 || page.namespaces.includes(name);
  if (namespace !== undefined && !isWatched(namespace)) {
    throw new CliError(
      `the operator in ${operatorNamespace} does not watch namespace ${namespace}; name the one that does with --operator-namespace`,
    );
  }
  // An install that watches some namespaces may be run by someone who can read only those.
  const places = namespace === undefined && page.namespaces.length > 0 ? page.namespaces : [namespace];
  const own = page.configMaps.filter((each) => each.namespace === operatorNamespace);
  const [runtimes, defaults, platform] = await Promise.all([
    Promise.all(places.map((at) => reader.list(kinds.agentRuntime, { namespace: at }))),
    Promise.all(places.map((at) => reader.list(kinds.configMap, { namespace: at, labels: `${labels.defaults}=true` }))),
    Promise.all(own.map(({ name }) => reader.get(kinds.configMap, { namespace: operatorNamespace, name }))),
  ]);
  if (namespace !== undefined && runtimes.flat().length === 0) await refuseUnknownNamespace(reader, namespace);
  return {
    operatorNamespace,
    runtimes: named(runtimes.flat(), names, namespace).filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    ),
    configMaps: [...platform.filter((each) => each !== undefined), ...defaults.flat()],
  };
}
