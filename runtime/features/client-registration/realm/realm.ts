/** Works off the registrations of one realm outside of reconciles, and wakes an AgentRuntime when there is news for it. */

import type { ClientRemoval } from '../../../api/client-removal.ts';
import type { Registrar } from '../../../config/registrars.ts';
import type { ObjectKey } from '../../../engine/types.ts';
import { failureOf, type RegistrationFailure } from '../failure.ts';
import type { ClientProvider, Listing, OwnClient } from '../provider.ts';
import type { Registration, Report } from '../registration.ts';
import { createChecks } from './checks.ts';
import { createEntry, type Entry, type EntryOptions } from './entry.ts';
import { createMembers } from './members.ts';
import { createOrphans, type OrphansOptions } from './orphans.ts';
import { createQueue, type Job, type Queue } from './queue.ts';
import { removeUnused } from './remove-unused.ts';
import { spreadMs } from './rotation.ts';

/** A registrar's way to its provider. */
export interface Connection {
  readonly registrar: Registrar;
  readonly provider: ClientProvider;
  hasNewCredentials(): Promise<boolean>;
  close(): void;
}

export interface RealmOptions
  extends Pick<EntryOptions, 'secrets' | 'newSecret' | 'resyncMs' | 'random' | 'unfitPods'>,
    Omit<OrphansOptions, 'members'> {
  readonly requestsAtOnce: number;
  readonly wake: (key: ObjectKey) => void;
}

export interface Realm {
  readonly registrar: Registrar;
  /** Adds or updates a registration. `podsSecret`: what `remove` returned in its previous realm. */
  add(registration: Registration, podsSecret?: string): void;
  /** Returns the secret that its pods have, if that is known. */
  remove(registration: Registration): string | undefined;
  report(registration: Registration): Report | undefined;
  /** For an uninstall. */
  removeUnused(): Promise<readonly ClientRemoval[]>;
  /** For a changed registrar. */
  reconnect(connection: Connection): void;
  /** Checks every client now, because the provider has just started or may have lost them. */
  recheck(): void;
  counts(): Readonly<Record<Entry['state'] | 'orphaned' | 'paused' | 'queued', number>>;
  stop(): void;
}

const credentialsPollMs = 5_000;
/** AgentRuntimes that a shared client's condition names. */
const mostSharers = 4;

export function createRealm(first: Connection, options: RealmOptions): Realm {
  const { clock, log, random } = options;
  const members = createMembers();
  const orphans = createOrphans({ ...options, members });
  const entries = new Map<string, Entry>();
  const checks = createChecks({ members, clock, random, check: (identity) => entries.get(identity)?.check() });
  let connection = first;
  let last: Pick<Listing, 'issuer' | 'requests'> | undefined;
  let isResyncDue = true;
  let nextRotationMs = 0;
  let logged: string | undefined;
  let cancelResync: (() => void) | undefined;
  let cancelPoll: (() => void) | undefined;
  let isStopped = false;

  const queue: Queue<Entry | Job> = createQueue({ limit: options.requestsAtOnce, clock, random, exclusive, onFailure });
  const wake = (identity: string) => members.of(identity).forEach(({ key }) => options.wake(key));
  const after = (ms: number, fn: () => void) => (isStopped ? undefined : clock.after(ms, fn));
  const reconsider = (identities: readonly string[]) => identities.forEach((each) => entries.get(each)?.reconsider());
  const dropListings = () => entries.forEach((entry) => void (entry.listing = undefined));

  function exclusive(next: Entry | Job | undefined) {
    if (isResyncDue) return resync;
    // One listing is cheaper than a look-up for each of many.
    const isWorthIt = queue.failure === undefined && queue.size > 2 * (last?.requests ?? 0) + 8;
    return isWorthIt && next !== undefined && 'listing' in next && next.listing === undefined ? list : undefined;
  }

  function onFailure(failure: RegistrationFailure | undefined): void {
    cancelPoll?.();
    const is = (...reasons: readonly string[]) => reasons.includes(failure?.reason ?? '');
    if (is('LoginRefused', 'RealmNotServed')) pollCredentials();
    // Keycloak may have lost its database, and with it every client.
    if (is('LoginRefused', 'RealmMissing')) isResyncDue = true;
    // A job that needs no request would end the pause without reason.
    if (failure !== undefined) dropListings();
    if (failure?.message === logged) return;
    logged = failure?.message;
    if (failure === undefined) log.info('OAuth clients are registered again');
    else log[is('RealmNotServed') ? 'info' : 'warn']('OAuth clients wait', { reason: failure.message });
    for (const identity of entries.keys()) wake(identity);
  }

  function pollCredentials(): void {
    const { failure } = queue;
    const goOn = (isNew: boolean) => queue.failure === failure && (isNew ? queue.resume() : pollCredentials());
    cancelPoll = after(credentialsPollMs, () => void connection.hasNewCredentials().then(goOn));
  }

  /** Hands a listing to the entries that are due and were there before it began. */
  async function list(use: (listing: Listing) => void = () => {}): Promise<RegistrationFailure | undefined> {
    const { provider, registrar } = connection;
    const before = [...entries.values()];
    try {
      const listing = await provider.list();
      if (provider !== connection.provider) return undefined;
      last = { issuer: listing.issuer, requests: listing.requests };
      members.reset(listing);
      use(listing);
      for (const entry of before) if (entry.isDue) entry.listing = listing;
      return undefined;
    } catch (error) {
      return provider === connection.provider ? failureOf(error, registrar) : undefined;
    }
  }

  function resync(): Promise<RegistrationFailure | undefined> {
    return list(({ clients }) => {
      isResyncDue = false;
      for (const entry of entries.values()) entry.enqueue();
      queue.add({ namespace: '', run: () => sweep(clients) });
      cancelResync?.();
      cancelResync = after(options.resyncMs, () => {
        isResyncDue = true;
        queue.pump();
      });
    });
  }

  async function sweep(clients: readonly OwnClient[]): Promise<undefined> {
    const { provider, registrar } = connection;
    await orphans.sweep(clients, provider).catch((error: unknown) => {
      log.warn('unused OAuth clients wait for the next resync', { reason: failureOf(error, registrar).message });
    });
    return undefined;
  }

  /** Clients without a registration have no entry that would notice a withdrawn consent. */
  function revokeFromUnused(): void {
    for (const client of members.unused().filter((each) => members.revoked(each).length > 0)) {
      const run = async () => {
        job.isUrgent = false;
        try {
          await orphans.revoke(client, connection.provider);
          return undefined;
        } catch (error) {
          const failure = failureOf(error, connection.registrar);
          // Otherwise the next resync tries again.
          return failure.scope === 'realm' ? failure : undefined;
        }
      };
      const job = { namespace: '', isUrgent: true, run };
      queue.add(job);
    }
  }

  const entryOptions: EntryOptions = {
    ...options,
    members,
    connection: () => connection,
    reserveRotation: () => (nextRotationMs = Math.max(clock.monotonicMs(), nextRotationMs + spreadMs)),
    onDue: (entry) => queue.add(entry),
    onUrgent: (entry) => queue.hurry(entry),
    onDone: (entry, client) => {
      const { identity } = entry;
      if (members.of(identity).length === 0 && entries.delete(identity)) entry.stop();
      reconsider([identity, ...(client === undefined ? [] : members.learn(client))]);
      wake(identity);
    },
  };

  const sharers = (identity: string) =>
    members
      .of(identity)
      .slice(0, mostSharers + 1)
      .map(({ key }) => key.name);

  /** Applies a change of the members, and wakes those whose condition names others. */
  function change(identity: string, apply: () => readonly string[]): void {
    const before = sharers(identity);
    reconsider(apply());
    if (before.length > 0 && before.join() !== sharers(identity).join()) wake(identity);
  }

  queueMicrotask(() => queue.pump());
  return {
    get registrar() {
      return connection.registrar;
    },
    add: (registration, podsSecret) => {
      const { identity, key, revision } = registration;
      const entry = entries.get(identity) ?? createEntry(registration, entryOptions);
      entries.set(identity, entry);
      entry.secret ??= podsSecret;
      const before = members.of(identity).find((each) => each.key.name === key.name);
      orphans.spare(identity);
      change(identity, () => members.add(registration));
      if (before?.revision !== revision && entry.state === 'failed') entry.enqueue();
      if (before?.callers.some((caller) => !registration.callers.includes(caller))) revokeFromUnused();
      checks.follow(registration, before);
    },
    remove: (registration) => {
      checks.forget(registration);
      change(registration.identity, () => members.remove(registration));
      return entries.get(registration.identity)?.secret;
    },
    report: ({ identity, key, logsIn }) => {
      const own = entries.get(identity)?.report();
      if (own === undefined) return undefined;
      return {
        ...own,
        client: logsIn && own.client?.logsIn === false ? undefined : own.client,
        failure: own.failure ?? queue.failure,
        sharedWith: sharers(identity)
          .filter((name) => name !== key.name)
          .slice(0, mostSharers),
        issuer: last?.issuer,
      };
    },
    removeUnused: () => removeUnused(connection, options),
    reconnect: (next) => {
      connection.close();
      connection = next;
      dropListings();
      isResyncDue = true;
      queue.resume();
    },
    recheck: () => {
      dropListings();
      isResyncDue = true;
      queue.restart();
    },
    counts: () => {
      const counts = { registered: 0, pending: 0, failed: 0 };
      for (const { state } of entries.values()) counts[state] += 1;
      return { ...counts, orphaned: orphans.count, queued: queue.pending, paused: Number(queue.failure !== undefined) };
    },
    stop: () => {
      isStopped = true;
      for (const part of [queue, checks, ...entries.values()]) part.stop();
      cancelResync?.();
      cancelPoll?.();
      connection.close();
    },
  };
}
