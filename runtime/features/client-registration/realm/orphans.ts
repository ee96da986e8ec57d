/** Removes our clients that no workload has needed for a while, a few at a time. There is no finalizer for them. */

import type { Clock, Log } from '../../../engine/types.ts';
import type { ClientProvider, OwnClient } from '../provider.ts';
import type { Members } from './members.ts';

/** What the cluster says about a client that has no registration. */
export interface Releases {
  /** By the cache. False in doubt. */
  isReleased(client: OwnClient): boolean;
  /** Asks the API server, and if it agrees, deletes the Secret that goes with the client. */
  release(client: OwnClient): Promise<boolean>;
}

export interface OrphansOptions {
  readonly members: Members;
  readonly releases: Releases;
  readonly removalMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

export interface Orphans {
  sweep(clients: readonly OwnClient[], provider: ClientProvider): Promise<void>;
  /** Takes from an unused client the audiences to which the called side no longer consents. */
  revoke(client: OwnClient, provider: ClientProvider): Promise<void>;
  /** The identity is in use again. */
  spare(identity: string): void;
  /** Clients without a registration, at the last sweep. */
  readonly count: number;
}

/** A mistake that releases everything costs few clients before somebody notices. */
const maxRemovalsPerSweep = 20;

export function createOrphans({ members, releases, removalMs, clock, log }: OrphansOptions): Orphans {
  let releasedAtMs = new Map<string, number>();
  let count = 0;
  const isUnused = ({ identity }: OwnClient) => members.of(identity).length === 0;

  /** A client that the provider will not delete must not hold up the others. */
  async function remove(client: OwnClient, provider: ClientProvider): Promise<boolean> {
    const fields = { client: client.clientId, workload: client.workload };
    const obstacle = await provider.remove(client);
    if (obstacle === undefined) log.info('OAuth client removed', fields);
    else log.warn('an unused OAuth client is left', { ...fields, reason: obstacle });
    return obstacle === undefined;
  }

  /** Opting out must not let a workload keep an audience that the called side has taken back. */
  async function revoke(client: OwnClient, provider: ClientProvider): Promise<void> {
    const audiences = members.revoked(client);
    if (audiences.length > 0 && isUnused(client)) await provider.revoke?.(client, audiences);
  }

  return {
    revoke,
    sweep: async (clients, provider) => {
      const nowMs = clock.monotonicMs();
      const unused = clients.filter(isUnused);
      const released = unused.filter(
        (client) => !client.isRetained && !client.isDisabled && releases.isReleased(client),
      );
      releasedAtMs = new Map(released.map(({ identity }) => [identity, releasedAtMs.get(identity) ?? nowMs]));
      count = unused.length;
      for (const client of unused) {
        await revoke(client, provider).catch((err: unknown) => {
          log.warn('an unused OAuth client keeps an audience until the next resync', { client: client.clientId, err });
        });
      }
      const isDue = ({ identity }: OwnClient) => nowMs - (releasedAtMs.get(identity) ?? Infinity) >= removalMs;
      for (const client of released.filter(isDue)) {
        if (unused.length - count === maxRemovalsPerSweep) break;
        if ((await releases.release(client)) && isDue(client) && (await remove(client, provider))) count -= 1;
      }
    },
    spare: (identity) => void releasedAtMs.delete(identity),
    get count() {
      return count;
    },
  };
}
