/** `rossoctl dashboard`: serves the operator's fleet page on 127.0.0.1 until the user stops the command. */

import type { NamespacesAnswer } from '../../api/fleet.ts';
import { liveReader } from '../../engine/client/client.ts';
import { errorCode, sentenceOf } from '../../process/errors.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { type Api, asCliError, withApi } from '../cluster/connection.ts';
import { requireNamespace } from '../cluster/status-read.ts';
import type { Terminal } from '../command.ts';
import { type FleetChoice, type FleetClient, openFleet } from '../fleet/client.ts';
import { withProgress } from '../progress.ts';
import { openBrowser } from './browser.ts';
import { defaultPort } from './port.ts';
import { type Dashboard, type FetchFromOperator, serveDashboard } from './server.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const [extra] = given.positionals;
  if (extra !== undefined) throw new CliError(`dashboard takes no argument; for a namespace: -n ${extra}`);
  const port = chosenPort(given);
  const namespace = givenNamespace(given);
  const choice = { namespace, operatorNamespace: givenNamespace(given, 'operator-namespace') };
  return withApi(given, async (api) => {
    const fleet = await withProgress(terminal, 'asking the operator', connectToFleet(api, choice));
    const dashboard = await listen(port, (path, headers) => fleet.get(path, headers));
    const ended = untilInterrupted();
    const screen = namespace === undefined ? '' : `#/agents/${namespace}`;
    terminal.out(`${dashboard.url}${screen}\n`);
    terminal.err(`The fleet page is at this address until you press Ctrl-C.`);
    if (!given.switches.has('no-open')) {
      openBrowser(`${dashboard.singleUseUrl}${screen}`, (reason) =>
        terminal.err(`No browser was opened: ${reason}. Open the address yourself.`),
      );
    }
    await ended;
    await dashboard.close();
    return exitCodes.ok;
  });
}

function chosenPort(given: Arguments): number | undefined {
  const text = valueOf(given, 'port');
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new CliError(`--port: ${JSON.stringify(text)} is not a port; give a number from 0 to 65535`);
}

/** Sends a first request, so that a permanent error is reported in the terminal and not in the browser. */
async function connectToFleet(api: Api, choice: FleetChoice): Promise<FleetClient> {
  if (choice.namespace !== undefined) {
    await requireNamespace(liveReader(api.client), choice.namespace).catch((error: unknown) => {
      throw asCliError(error, choice.namespace);
    });
  }
  const fleet = await openFleet(api, choice).catch((error: unknown) => {
    throw asCliError(error, choice.namespace);
  });
  const answer = await fleet.json<NamespacesAnswer>('namespaces');
  if ('error' in answer && answer.error !== 'busy' && answer.error !== 'unavailable')
    throw new CliError(answer.message);
  return fleet;
}

async function listen(port: number | undefined, fetchFromOperator: FetchFromOperator): Promise<Dashboard> {
  try {
    return await serveDashboard(port ?? defaultPort, fetchFromOperator);
  } catch (error) {
    if (port === undefined) return listen(0, fetchFromOperator);
    const reason = errorCode(error) === 'EADDRINUSE' ? 'is in use' : `cannot be used (${sentenceOf(error)})`;
    throw new CliError(`port ${port} of 127.0.0.1 ${reason}; choose another with --port, or a free one with --port 0`);
  }
}

function untilInterrupted(): Promise<void> {
  return new Promise((resolve) => {
    // `once` would not do, because Ctrl-C arrives twice under npx: from the terminal, and forwarded by npx.
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => resolve());
  });
}
