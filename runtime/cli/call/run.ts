/**
 * `rossoctl call`: uses the user's Kubernetes permissions to get a token, calls an agent from inside the cluster, and
 * prints the response.
 */

import { plainText } from '../../encoding/plain-text.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import type { Arguments } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { withApi } from '../cluster/connection.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { withCleanupOnSignal } from '../signals.ts';
import { CallFailure } from './failure.ts';
import { readOptions } from './options.ts';
import { callFromPod, type PodCall } from './pod.ts';
import { createPrinter } from './printer.ts';
import { awaitTarget } from './target.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = await readOptions(given, terminal);
  try {
    return await withApi(given, async (api) => {
      let doing = 'reading the cluster';
      const waiting = awaitTarget(api, options, (why) => (doing = `waiting for ${options.name}: ${why}`));
      const target = await withProgress(terminal, () => doing, waiting);
      const status = await withCleanupOnSignal((signal) => printedCall({ ...api, target, options, signal }, terminal));
      return status < 400 ? exitCodes.ok : exitCodes.denied;
    });
  } catch (error) {
    if (error instanceof ApiError || error instanceof ApiUnreachable)
      throw new CliError(`the cluster cannot be used: ${error.message}`);
    if (!(error instanceof CallFailure)) throw error;
    terminal.err(`rossoctl: ${plainText(error.message)}`);
    return exitCodes.denied;
  }
}

/**
 * Makes the call and returns its HTTP status. The progress line stops when the response begins, so that it cannot
 * overwrite the output.
 */
async function printedCall(call: Omit<PodCall, 'onReport' | 'onLeftBehind'>, terminal: Terminal): Promise<number> {
  const { name, printsHead } = call.options;
  const printer = createPrinter(terminal, { printsHead, isScreen: process.stdout.isTTY });
  const begun = Promise.withResolvers<void>();
  let doing = `calling ${name} from a pod in namespace ${call.target.namespace}`;
  const progress = withProgress(terminal, () => doing, begun.promise);
  try {
    await callFromPod({
      ...call,
      onLeftBehind: (line) => terminal.err(line),
      onReport: (report) => {
        if (report.kind === 'waiting') doing = `calling ${name} again: ${report.why}`;
        if (report.kind === 'head') {
          terminal.progress?.(undefined);
          begun.resolve();
        }
        printer.print(report);
      },
    });
  } finally {
    begun.resolve();
    await progress;
    printer.end();
  }
  return printer.status();
}
