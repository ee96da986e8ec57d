/**
 * `rossoctl doctor`: runs the checks in `table.ts` and prints their results. With `--wait`, it repeats them until none
 * fails.
 */

import { unknown } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { install } from '../../api/names.ts';
import { liveReader } from '../../engine/client/client.ts';
import { isNotFound } from '../../engine/errors.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { type Api, unreadable, withApi } from '../cluster/connection.ts';
import { waitMsOf } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { type PollInterval, polling, waitUntil } from '../wait.ts';
import { askOperator } from './by-operator.ts';
import { type Cluster, notLooked } from './check.ts';
import { networkEnforced } from './probe.ts';
import { type Checked, isOperatorAway, reportLines } from './report.ts';
import { probeRow, rows } from './table.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = optionsOf(given);
  const checks = await withApi(given, async (api) => {
    const version = await withProgress(terminal, 'reaching the cluster', versionOf(api));
    const look = () => clusterOf(api, version, options);
    const found = await untilSound(look, options, terminal);
    return options.probe === undefined ? found : [...found, await probed(look(), options.probe, terminal)];
  });
  if (given.switches.has('json')) {
    const shown = checks.map(({ id, group, result, message }) => ({ id, group, result, message }));
    terminal.out(`${JSON.stringify({ checks: shown, operatorAway: isOperatorAway(checks) }, undefined, 2)}\n`);
  } else terminal.out(`${reportLines(checks, given.switches.has('verbose')).join('\n')}\n`);
  if (checks.some(({ result }) => result === 'failed')) return exitCodes.denied;
  if (checks.every(({ result, isIncidental }) => result === 'unknown' || isIncidental)) {
    throw new CliError(
      'nothing of the platform could be checked; give -n with your namespace, or ask an administrator',
    );
  }
  return exitCodes.ok;
}

type Options = ReturnType<typeof optionsOf>;

function optionsOf(given: Arguments) {
  const [unexpected] = given.positionals;
  if (unexpected !== undefined) throw new CliError(`unexpected argument ${unexpected}; doctor takes flags only`);
  const [probed, image] = [givenNamespace(given, 'probe'), valueOf(given, 'probe-image')];
  if (probed === undefined && image !== undefined)
    throw new CliError('--probe-image says nothing without --probe NAMESPACE');
  return {
    namespace: givenNamespace(given),
    operatorNamespace: givenNamespace(given, 'operator-namespace') ?? install.namespace,
    isBeforeInstall: given.switches.has('before-install'),
    waitMs: waitMsOf(given, 's') ?? 0,
    probe: probed === undefined ? undefined : { namespace: probed, image },
  };
}

/** Every user may read `/version`, so a failure here means that nothing can be checked. */
async function versionOf({ transport }: Api): Promise<string> {
  try {
    const answer = (await transport.request({ method: 'GET', path: '/version' })) as { readonly gitVersion?: string };
    return answer.gitVersion ?? '';
  } catch (error) {
    throw unreadable(error, undefined);
  }
}

function clusterOf(api: Api, version: string, { namespace, operatorNamespace }: Options): Cluster {
  const place = { ...api, reader: liveReader(api.client), version, namespace, operatorNamespace };
  const runtimes = () =>
    place.reader.list(kinds.agentRuntime, { namespace }).catch((error: unknown) => {
      if (isNotFound(error)) return [];
      throw error;
    });
  return { ...place, runtimes: once(runtimes), operatorFindings: once(() => askOperator(place)) };
}

function once<T>(read: () => Promise<T>): () => Promise<T> {
  let reading: Promise<T> | undefined;
  return () => (reading ??= read());
}

/** Each round lists objects, so the interval grows to limit the load on the API server. */
const pollInterval: PollInterval = { firstMs: 1_000, maxMs: 10_000 };

async function untilSound(look: () => Cluster, options: Options, terminal: Terminal): Promise<readonly Checked[]> {
  const running = new Set<string>();
  let awaited: readonly string[] = [];
  const runChecks = () => round(look(), options, running);
  const rounds = waitUntil({
    first: runChecks(),
    next: polling(runChecks, pollInterval),
    isDone: (checks) => failedOrPending(checks).length === 0,
    timeoutMs: options.waitMs,
    onWaiting: (checks) => (awaited = failedOrPending(checks)),
  });
  const howFar = () =>
    awaited.length > 0
      ? `waiting for ${awaited.join(', ')}`
      : `checking, ${running.size} left: ${[...running].join(', ')}`;
  return withProgress(terminal, howFar, rounds);
}

function failedOrPending(checks: readonly Checked[]): readonly string[] {
  return checks.filter(({ result, isPending }) => result === 'failed' || isPending).map(({ id }) => id);
}

/**
 * Runs all checks in parallel. `running` is kept up to date with the ids of the unfinished ones. If no operator is
 * running, results that depend on the operator become `unknown`, because they may be out of date.
 */
async function round(
  cluster: Cluster,
  { isBeforeInstall }: Options,
  running: Set<string>,
): Promise<readonly Checked[]> {
  const looks = rows.map(async (row): Promise<readonly Checked[]> => {
    const look = isBeforeInstall ? row.lookBeforeInstall : row.look;
    if (look === undefined) return [];
    running.add(row.id);
    const finding = await look(cluster).catch(notLooked);
    running.delete(row.id);
    return [{ ...row, ...finding }];
  });
  const checks = (await Promise.all(looks)).flat();
  if (!isOperatorAway(checks)) return checks;
  const unvouched = unknown('Not checked: no operator is at work.');
  return checks.map((check) => {
    const isEffect = check.source === 'status' ? check.result === 'ok' : check.source === 'operator' && check.isPending;
    return isEffect ? { ...check, ...unvouched } : check;
  });
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** A signal ends the process only once the probe has removed its objects. `npx` sends Ctrl-C twice, so a second one must not hurry it. */
async function probed(cluster: Cluster, where: NonNullable<Options['probe']>, terminal: Terminal): Promise<Checked> {
  const interrupted = new AbortController();
  const interrupt = (signal: NodeJS.Signals) => interrupted.abort(signal);
  for (const signal of signals) process.on(signal, interrupt);
  let step = 'reading the cluster';
  const probing = networkEnforced(cluster, {
    ...where,
    signal: interrupted.signal,
    onStep: (doing) => (step = doing),
    onLeft: (line) => terminal.err(line),
  });
  try {
    return {
      ...probeRow,
      ...(await withProgress(terminal, () => `probing the network, ${step}`, probing.catch(notLooked))),
    };
  } finally {
    for (const signal of signals) process.off(signal, interrupt);
    if (interrupted.signal.aborted) process.kill(process.pid, String(interrupted.signal.reason));
  }
}
