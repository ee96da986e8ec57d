/**
 * Removes the operator's clients that no workload has needed for a while. AgentRuntimes have no finalizer for their
 * client, so each resync sweeps the realm for unused ones instead.
 */

import type { Clock, Log } from '../../../engine/types.ts';
import type { ClientProvider, OwnClient } from '../provider.ts';
import type { Members } from './members.ts';

/** Tells whether the cluster still needs a client that has no registration. `../releases.ts` implements it. */
export interface Releases {
  /** Answers from the cache, and returns false in doubt. */
  isReleased(client: OwnClient): boolean;
  /**
   * Confirms with the API server that the client is not needed. If so, it deletes the workload's Secret and resolves to
   * true.
   */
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
  /**
   * Revokes withdrawn audiences from the unused ones among `clients`, and removes those that have been released for
   * `removalMs`.
   */
  sweep(clients: readonly OwnClient[], provider: ClientProvider): Promise<void>;
  /** Takes from an unused client the audiences whose workloads no longer allow it as a caller. */
  revoke(client: OwnClient, provider: ClientProvider): Promise<void>;
  /** Records that the identity is in use again, which resets the wait before its removal. */
  spare(identity: string): void;
  /** The number of unused clients that the last sweep left. */
  readonly count: number;
}

/** Limits the damage of a mistake that makes every client look unused. */
const maxRemovalsPerSweep = 20;

export function createOrphans({ members, releases, removalMs, clock, log }: OrphansOptions): Orphans {
  let releasedAtMs = new Map<string, number>();
  let count = 0;
  const isUnused = ({ identity }: OwnClient) => members.of(identity).length === 0;

  /**
   * Resolves to false instead of throwing if the provider will not delete the client, so that the others are still
   * removed.
   */
  async function remove(client: OwnClient, provider: ClientProvider): Promise<boolean> {
    const fields = { client: client.clientId, workload: client.workload };
    const obstacle = await provider.remove(client);
    if (obstacle === undefined) log.info('OAuth client removed', fields);
    else log.warn('an unused OAuth client is left', { ...fields, reason: obstacle });
    return obstacle === undefined;
  }

  /** A workload that leaves the platform must not keep an audience that the called workload has withdrawn. */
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
