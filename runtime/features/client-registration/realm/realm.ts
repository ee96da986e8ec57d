/**
 * Keeps the OAuth clients of one realm up to date, outside of reconciles, so that a slow provider does not block the controller.
 * The controller adds registrations and reads reports, and the realm wakes an AgentRuntime when its report may have changed.
 *
 * Start reading this folder here. `members.ts` merges registrations into desired clients, each client has an entry (`entry.ts`),
 * `attempts.ts` puts entries into the queue (`queue.ts`), and `sync-client.ts` does the work for one of them. This file adds the
 * work that concerns the whole realm: the periodic resync, unused clients (`orphans.ts`), and outages.
 */

import type { ClientRemoval } from '../../../api/client-removal.ts';
import type { Registrar } from '../../../config/registrars.ts';
import { failureOf, type RegistrationFailure } from '../failure.ts';
import type { Listing } from '../provider.ts';
import type { Registration, Report } from '../registration.ts';
import { enqueue, enqueueChanged, enqueueCheck, runAttempt, wakeRuntimes } from './attempts.ts';
import { createChecks } from './checks.ts';
import type { Connection, RealmContext, RealmJob, RealmOptions } from './context.ts';
import { type ClientState, isDue, newEntry, stateOf } from './entry.ts';
import { createMembers } from './members.ts';
import { createOrphans } from './orphans.ts';
import { createQueue, type JobResult } from './queue.ts';
import { removeUnused } from './remove-unused.ts';

export interface Realm {
  readonly registrar: Registrar;
  /** Adds or updates a registration. If it has moved here from another realm, `podsSecret` is what `remove` returned there. */
  add(registration: Registration, podsSecret?: string): void;
  /** Returns the secret that the workload's pods have, if it is known. */
  remove(registration: Registration): string | undefined;
  /** Returns the state of the registration's client. Each event, and each change of the Secret, is reported only once. */
  report(registration: Registration): Report | undefined;
  /** Removes all unused clients now, for an uninstall. */
  removeUnused(): Promise<readonly ClientRemoval[]>;
  /** Replaces the connection after the registrar's settings have changed. */
  reconnect(connection: Connection): void;
  /** Checks every client now, because the provider has just started or may have lost its clients. */
  recheck(): void;
  counts(): Readonly<Record<ClientState | 'orphaned' | 'paused' | 'queued', number>>;
  stop(): void;
}

const credentialsPollMs = 5_000;
/** The condition of a shared client names at most this many other AgentRuntimes. */
const maxNamedSharers = 4;

export function createRealm(firstConnection: Connection, options: RealmOptions): Realm {
  const { clock, log, random } = options;
  const realm: RealmContext = {
    ...options,
    connection: firstConnection,
    members: createMembers(),
    entries: new Map(),
    queue: createQueue({ limit: options.requestsAtOnce, clock, random, run, exclusive, onFailure }),
    lastRotationSlotMs: 0,
    isStopped: false,
  };
  const { members, entries, queue } = realm;
  const orphans = createOrphans(realm);
  const checks = createChecks({ members, clock, random, check: (identity) => enqueueCheck(realm, identity) });
  let lastListing: Pick<Listing, 'issuer' | 'requests'> | undefined;
  let isResyncDue = true;
  let loggedFailure: string | undefined;
  let cancelResync: (() => void) | undefined;
  let cancelCredentialsPoll: (() => void) | undefined;

  const after = (ms: number, fn: () => void) => (realm.isStopped ? undefined : clock.after(ms, fn));
  const dropListings = () => entries.forEach((entry) => void (entry.listing = undefined));

  async function run(job: RealmJob): JobResult {
    if (job.kind === 'client') return runAttempt(realm, job);
    const { connection } = realm;
    if (job.kind === 'sweep') {
      await orphans.sweep(job.clients, connection.provider).catch((error: unknown) => {
        log.warn('unused OAuth clients wait for the next resync', { reason: failureOf(error, connection).message });
      });
      return undefined;
    }
    job.isUrgent = false;
    try {
      await orphans.revoke(job.client, connection.provider);
      return undefined;
    } catch (error) {
      const failure = failureOf(error, connection);
      // If only this client has failed, the next resync tries again.
      return failure.scope === 'realm' ? failure : undefined;
    }
  }

  /** Lists the realm before the next job if a resync is due, or if that takes far fewer requests than looking up each queued client. */
  function exclusive(next: RealmJob | undefined): (() => JobResult) | undefined {
    if (isResyncDue) return resync;
    const isListingCheaper = queue.failure === undefined && queue.size > 2 * (lastListing?.requests ?? 0) + 8;
    return isListingCheaper && next?.kind === 'client' && next.listing === undefined ? list : undefined;
  }

  /** Lists the realm's clients and gives the listing to the queued entries. An entry that was created meanwhile does not get it. */
  async function list(onListed?: (listing: Listing) => void): JobResult {
    const { connection } = realm;
    const before = [...entries.values()];
    try {
      const listing = await connection.provider.list();
      // The result of a connection that has been replaced meanwhile is ignored.
      if (connection !== realm.connection) return undefined;
      lastListing = { issuer: listing.issuer, requests: listing.requests };
      members.reset(listing);
      onListed?.(listing);
      for (const entry of before) if (isDue(entry)) entry.listing = listing;
      return undefined;
    } catch (error) {
      return connection === realm.connection ? failureOf(error, connection) : undefined;
    }
  }

  /** Queues every client and a sweep of the unused ones, and sets the timer for the next resync. */
  function resync(): JobResult {
    return list(({ clients }) => {
      isResyncDue = false;
      for (const entry of entries.values()) enqueue(realm, entry);
      queue.add({ kind: 'sweep', namespace: '', clients });
      cancelResync?.();
      cancelResync = after(options.resyncMs, () => {
        isResyncDue = true;
        queue.startJobs();
      });
    });
  }

  /** Called when the whole realm fails, and with undefined when it works again. */
  function onFailure(failure: RegistrationFailure | undefined): void {
    cancelCredentialsPoll?.();
    const hasReason = (...reasons: readonly string[]) => reasons.includes(failure?.reason ?? '');
    if (hasReason('LoginRefused', 'RealmNotServed')) pollCredentials();
    // Keycloak may have lost its database, and with it every client.
    if (hasReason('LoginRefused', 'RealmMissing')) isResyncDue = true;
    // An attempt with a listing may succeed without any request, which would look as if the realm had recovered.
    if (failure !== undefined) dropListings();
    if (failure?.message === loggedFailure) return;
    loggedFailure = failure?.message;
    if (failure === undefined) log.info('OAuth clients are registered again');
    else log[hasReason('RealmNotServed') ? 'info' : 'warn']('OAuth clients wait', { reason: failure.message });
    for (const identity of entries.keys()) wakeRuntimes(realm, identity);
  }

  /** Ends the queue's pause as soon as the registrar has new credentials. */
  function pollCredentials(): void {
    const { failure } = queue;
    const onResult = (isNew: boolean): void => {
      if (queue.failure !== failure) return;
      if (isNew) queue.resume();
      else pollCredentials();
    };
    cancelCredentialsPoll = after(credentialsPollMs, () => void realm.connection.hasNewCredentials().then(onResult));
  }

  /** An unused client has no entry, so nothing else would notice before the next resync that it may no longer call a workload. */
  function revokeFromUnused(): void {
    for (const client of members.unused().filter((each) => members.revoked(each).length > 0))
      queue.add({ kind: 'revoke', namespace: '', isUrgent: true, client });
  }

  queueMicrotask(() => queue.startJobs());
  return {
    get registrar() {
      return realm.connection.registrar;
    },
    add: (registration, podsSecret) => {
      const { identity, key, revision } = registration;
      const entry = entries.get(identity) ?? newEntry(registration);
      entries.set(identity, entry);
      entry.podsSecret ??= podsSecret;
      const before = members.of(identity).find((each) => each.key.name === key.name);
      orphans.spare(identity);
      changeMembers(realm, identity, () => members.add(registration));
      if (before?.revision !== revision && stateOf(entry) === 'failed') enqueue(realm, entry);
      if (before?.callers.some((caller) => !registration.callers.includes(caller))) revokeFromUnused();
      checks.follow(registration, before);
    },
    remove: (registration) => {
      checks.forget(registration);
      changeMembers(realm, registration.identity, () => members.remove(registration));
      return entries.get(registration.identity)?.podsSecret;
    },
    report: (registration) => takeReport(realm, registration, lastListing?.issuer),
    removeUnused: () => removeUnused(realm),
    reconnect: (next) => {
      realm.connection.close();
      realm.connection = next;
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
      for (const entry of entries.values()) counts[stateOf(entry)] += 1;
      return { ...counts, orphaned: orphans.count, queued: queue.pending, paused: Number(queue.failure !== undefined) };
    },
    stop: () => {
      realm.isStopped = true;
      queue.stop();
      checks.stop();
      for (const entry of entries.values()) entry.cancelTimer?.();
      cancelResync?.();
      cancelCredentialsPoll?.();
      realm.connection.close();
    },
  };
}

/**
 * Adds or removes a registration with `apply`, and queues the affected clients. It also wakes the other AgentRuntimes of a shared
 * client, because their condition names those that share it.
 */
function changeMembers(realm: RealmContext, identity: string, apply: () => readonly string[]): void {
  const before = sharersOf(realm, identity);
  enqueueChanged(realm, apply());
  if (before.length > 0 && before.join() !== sharersOf(realm, identity).join()) wakeRuntimes(realm, identity);
}

/** Returns the names of the first AgentRuntimes that use a client. There is one extra, because each leaves itself out. */
function sharersOf({ members }: RealmContext, identity: string): readonly string[] {
  return members
    .of(identity)
    .slice(0, maxNamedSharers + 1)
    .map(({ key }) => key.name);
}

function takeReport(
  realm: RealmContext,
  { identity, key, logsIn }: Registration,
  issuer: string | undefined,
): Report | undefined {
  const entry = realm.entries.get(identity);
  if (entry === undefined) return undefined;
  const { client, failure, dueSinceMs, isSecretNew } = entry;
  entry.isSecretNew = false;
  return {
    // A client that so far was only an audience is not ready for pods that must log in.
    client: logsIn && client?.logsIn === false ? undefined : client,
    failure: failure ?? realm.queue.failure,
    waitingMs: dueSinceMs === undefined ? undefined : realm.clock.monotonicMs() - dueSinceMs,
    sharedWith: sharersOf(realm, identity)
      .filter((name) => name !== key.name)
      .slice(0, maxNamedSharers),
    issuer,
    events: entry.events.splice(0),
    isSecretNew,
  };
}
