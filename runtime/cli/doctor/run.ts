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
import { type Api, asCliError, withApi } from '../cluster/connection.ts';
import { waitMsOf } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { withCleanupOnSignal } from '../signals.ts';
import { type PollInterval, polling, waitUntil } from '../wait.ts';
import { askOperator } from './by-operator.ts';
import { type Cluster, findingForError } from './check.ts';
import { networkEnforced } from './probe.ts';
import { type Checked, isOperatorAway, reportLines } from './report.ts';
import { probeRow, rows } from './table.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = optionsOf(given);
  const checks = await withApi(given, async (api) => {
    const version = await withProgress(terminal, 'reaching the cluster', versionOf(api));
    const newRound = () => clusterOf(api, version, options);
    const found = await checkUntilHealthy(newRound, options, terminal);
    return options.probe === undefined ? found : [...found, await runProbe(newRound(), options.probe, terminal)];
  });
  if (given.switches.has('json')) {
    const shown = checks.map(({ id, group, result, message }) => ({ id, group, result, message }));
    terminal.out(`${JSON.stringify({ checks: shown, operatorAway: isOperatorAway(checks) }, undefined, 2)}\n`);
  } else terminal.out(`${reportLines(checks, given.switches.has('verbose')).join('\n')}\n`);
  if (checks.some(({ result }) => result === 'failed')) return exitCodes.denied;
  if (checks.every(({ result, isIncidental }) => result === 'unknown' || isIncidental)) {
    throw new CliError(
      'no part of the platform could be checked; give -n with your namespace, or ask an administrator',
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
    throw new CliError('--probe-image has no effect without --probe NAMESPACE');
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
    throw asCliError(error, undefined);
  }
}

function clusterOf(api: Api, version: string, { namespace, operatorNamespace }: Options): Cluster {
  const base = { ...api, reader: liveReader(api.client), version, namespace, operatorNamespace };
  const runtimes = () =>
    base.reader.list(kinds.agentRuntime, { namespace }).catch((error: unknown) => {
      if (isNotFound(error)) return [];
      throw error;
    });
  return { ...base, runtimes: once(runtimes), operatorFindings: once(() => askOperator(base)) };
}

function once<T>(read: () => Promise<T>): () => Promise<T> {
  let reading: Promise<T> | undefined;
  return () => (reading ??= read());
}

/** Each round lists objects, so the interval grows to limit the load on the API server. */
const pollInterval: PollInterval = { firstMs: 1_000, maxMs: 10_000 };

async function checkUntilHealthy(
  newRound: () => Cluster,
  options: Options,
  terminal: Terminal,
): Promise<readonly Checked[]> {
  const running = new Set<string>();
  let awaited: readonly string[] = [];
  const runChecks = () => runAllChecks(newRound(), options, running);
  const rounds = waitUntil({
    first: runChecks(),
    next: polling(runChecks, pollInterval),
    isDone: (checks) => failedOrPending(checks).length === 0,
    timeoutMs: options.waitMs,
    onWaiting: (checks) => (awaited = failedOrPending(checks)),
  });
  const progressText = () =>
    awaited.length > 0
      ? `waiting for ${awaited.join(', ')}`
      : `checking, ${running.size} left: ${[...running].join(', ')}`;
  return withProgress(terminal, progressText, rounds);
}

function failedOrPending(checks: readonly Checked[]): readonly string[] {
  return checks.filter(({ result, isPending }) => result === 'failed' || isPending).map(({ id }) => id);
}

/**
 * Runs all checks in parallel. `running` is kept up to date with the ids of the unfinished ones. If no operator is
 * running, results that depend on the operator become `unknown`, because they may be out of date.
 */
async function runAllChecks(
  cluster: Cluster,
  { isBeforeInstall }: Options,
  running: Set<string>,
): Promise<readonly Checked[]> {
  const results = rows.map(async (row): Promise<readonly Checked[]> => {
    const check = isBeforeInstall ? row.runBeforeInstall : row.run;
    if (check === undefined) return [];
    running.add(row.id);
    const finding = await check(cluster).catch(findingForError);
    running.delete(row.id);
    return [{ ...row, ...finding }];
  });
  const checks = (await Promise.all(results)).flat();
  if (!isOperatorAway(checks)) return checks;
  const notChecked = unknown('Not checked: no operator is running.');
  return checks.map((check) => {
    const dependsOnOperator =
      check.source === 'status' ? check.result === 'ok' : check.source === 'operator' && check.isPending;
    return dependsOnOperator ? { ...check, ...notChecked } : check;
  });
}

function runProbe(cluster: Cluster, where: NonNullable<Options['probe']>, terminal: Terminal): Promise<Checked> {
  return withCleanupOnSignal(async (signal) => {
    let step = 'reading the cluster';
    const probing = networkEnforced(cluster, {
      ...where,
      signal,
      onStep: (doing) => (step = doing),
      onLeftBehind: (line) => terminal.err(line),
    });
    const finding = await withProgress(terminal, () => `probing the network, ${step}`, probing.catch(findingForError));
    return { ...probeRow, ...finding };
  });
}
