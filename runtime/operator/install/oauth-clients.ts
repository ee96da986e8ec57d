/**
 * Asks the running operator to remove its OAuth clients during an uninstall. The command line cannot do this itself,
 * because only the operator has the credentials and a network route to the identity provider.
 */

import type { ClientRemoval } from '../../api/client-removal.ts';
import { kinds } from '../../api/kinds.ts';
import { configMaps } from '../../api/names.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import { systemClock } from '../../process/clock.ts';
import { type InstalledObjects, remove, resourcesIn } from './installed-objects.ts';

interface RemovalOptions {
  readonly report: (line: string) => void;
  /** The timeout for each of the two steps: releasing the workloads and removing the clients. */
  readonly withinMs: number;
}

const pollMs = 250;

/** Deletes the AgentRuntimes first, because the operator never removes a client that an AgentRuntime still needs. */
export async function removeOAuthClients(
  client: Client,
  { resources, install }: InstalledObjects,
  { report, withinMs }: RemovalOptions,
): Promise<readonly ClientRemoval[]> {
  const failed = (what: string) => [{ outcome: 'failed', text: `${what} within ${withinMs / 1000} s` } as const];
  const runtimes = (all: typeof resources) => all.filter(({ kind }) => kind === kinds.agentRuntime);
  for (const each of runtimes(resources)) await remove(client, each);
  report('waiting for the operator to release the workloads and remove their OAuth clients');
  const isGone = async () => runtimes(await resourcesIn(client, install.namespaces)).length === 0 || undefined;
  if ((await until(withinMs, isGone)) === undefined) return failed('the operator has not released every AgentRuntime');

  const key = { namespace: install.namespace, name: configMaps.clientRemoval.name };
  const request = { kind: kinds.configMap, ...key };
  await remove(client, request);
  await client.create(kinds.configMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key });
  try {
    const read = async () =>
      (await liveReader(client).get(kinds.configMap, key))?.data?.[configMaps.clientRemoval.result];
    const result = await until(withinMs, read);
    return result === undefined ? failed('the operator has not answered') : (JSON.parse(result) as ClientRemoval[]);
  } finally {
    await remove(client, request);
  }
}

/** Polls until `find` returns a value. Returns undefined after the timeout. */
async function until<T>(withinMs: number, find: () => Promise<T | undefined>): Promise<T | undefined> {
  const endMs = systemClock.monotonicMs() + withinMs;
  for (let waitMs = pollMs; ; waitMs = Math.min(2 * waitMs, 2_000)) {
    const found = await find();
    if (found !== undefined || systemClock.monotonicMs() >= endMs) return found;
    await new Promise((resolve) => setTimeout(resolve, waitMs));
  }
}
