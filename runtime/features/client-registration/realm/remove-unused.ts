/**
 * Removes all unused clients of a realm at once, for `rossoctl uninstall`, and reports what happened to each client.
 */

import type { ClientRemoval } from '../../../api/client-removal.ts';
import { whereOf } from '../../../config/providers.ts';
import { failureOf } from '../failure.ts';
import type { OwnClient } from '../provider.ts';
import type { RealmContext } from './context.ts';

/** Stops at the first error, so that a provider that is down costs only one timeout. It never throws. */
export async function removeUnused({ connection, releases, log }: RealmContext): Promise<readonly ClientRemoval[]> {
  const { provider, registrar } = connection;

  async function remove(client: OwnClient): Promise<ClientRemoval> {
    const name = `client ${client.clientId} ${whereOf(registrar)}`;
    if (client.isRetained) return { outcome: 'kept', text: `${name}: oauthClients.deletion is retain` };
    if (client.isDisabled) return { outcome: 'kept', text: `${name}: somebody has disabled it` };
    if (!(await releases.release(client))) {
      return { outcome: 'kept', text: `${name}: an AgentRuntime may still name ${client.workload}` };
    }
    const obstacle = await provider.remove(client);
    if (obstacle !== undefined) return { outcome: 'failed', text: `${name}: ${obstacle}` };
    log.info('OAuth client removed', { client: client.clientId, workload: client.workload });
    return { outcome: 'removed', text: name };
  }

  const removals: ClientRemoval[] = [];
  try {
    for (const client of (await provider.list()).clients) removals.push(await remove(client));
  } catch (error) {
    const { reason, message } = failureOf(error, connection);
    const text = `the remaining clients ${whereOf(registrar)}: ${message}`;
    // A registrar that is only implied by the settings, and whose Secret does not exist, has no clients to report.
    if (reason !== 'RealmNotServed') removals.push({ outcome: 'failed', text });
  }
  return removals;
}
