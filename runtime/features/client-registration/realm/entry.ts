/** One client in a realm's queue: when it is due, how its last attempt ended, and what its AgentRuntimes are told. */

import type { Registrar } from '../../../config/registrars.ts';
import type { KubeEvent, Log } from '../../../engine/types.ts';
import { delayMs } from '../../../process/back-off.ts';
import { failureOf, heldReasons, type RegistrationFailure } from '../failure.ts';
import type { ClientProvider, DesiredClient, Listing, OwnClient } from '../provider.ts';
import type { Registered, Registration, Report } from '../registration.ts';
import { createClientKeeper, type KeeperOptions } from './client-keeper.ts';
import type { Members } from './members.ts';
import type { Job } from './queue.ts';

export interface EntryOptions extends Omit<KeeperOptions, 'emit' | 'onNewSecret'> {
  readonly members: Members;
  readonly log: Log;
  readonly resyncMs: number;
  readonly random: () => number;
  readonly unfitPods: (registration: Registration) => readonly string[];
  readonly connection: () => { readonly provider: ClientProvider; readonly registrar: Registrar };
  readonly onDue: (entry: Entry) => void;
  /** An entry that is due already has become urgent. */
  readonly onUrgent: (entry: Entry) => void;
  /** After each attempt, unless it failed for the whole realm. `client`: if it succeeded. */
  readonly onDone: (entry: Entry, client: OwnClient | undefined) => void;
}

export interface Entry extends Job {
  readonly identity: string;
  /** A listing that began after the entry became due, and so spares it the look-up. */
  listing: Listing | undefined;
  /** The secret that the pods have, if it is known. */
  secret: string | undefined;
  readonly state: 'registered' | 'pending' | 'failed';
  readonly isDue: boolean;
  enqueue(): void;
  /** Has the client read afresh, also if an attempt is under way. */
  check(): void;
  /** Enqueues it if something else is desired than at its last attempt. */
  reconsider(): void;
  /** Hands each event out once. */
  report(): Pick<Report, 'client' | 'failure' | 'waitingMs' | 'events' | 'isSecretNew'>;
  stop(): void;
}

/** So that the status follows soon after a person has enabled the client again. */
const whileDisabledMs = 30_000;

export function createEntry({ identity, key: { namespace } }: Registration, options: EntryOptions): Entry {
  const { members, clock } = options;
  let attempted: string | undefined;
  let dueSinceMs: number | undefined;
  let client: Registered | undefined;
  let failure: RegistrationFailure | undefined;
  let failures = 0;
  let cancelTimer: (() => void) | undefined;
  let isStopped = false;
  const events: KubeEvent[] = [];
  let considered: DesiredClient | undefined;
  let [isUrgent, isSuspect, isSecretNew] = [false, false, false];
  const keep = createClientKeeper({
    ...options,
    emit: (event) => void events.push(event),
    onNewSecret: () => void (isSecretNew = true),
  });

  /** Everything that an attempt depends on. */
  function inputs(): string {
    const owners = members.of(identity).filter(({ method }) => method === 'client-secret');
    return JSON.stringify([
      members.desired(identity),
      owners.map(({ workload, secretDays }) => [workload.uid, secretDays]),
    ]);
  }

  function finish(ensured: OwnClient | undefined, afterMs: number | undefined): undefined {
    dueSinceMs = undefined;
    if (afterMs !== undefined && !isStopped) cancelTimer = clock.after(afterMs, () => entry.enqueue());
    options.onDone(entry, ensured);
    return undefined;
  }

  async function run(): Promise<RegistrationFailure | undefined> {
    const { provider, registrar } = options.connection();
    const { ensure } = entry.listing ?? provider;
    const [all, desired] = [members.of(identity), members.desired(identity)];
    entry.listing = undefined;
    attempted = inputs();
    const wasSuspect = isSuspect;
    [considered, isUrgent, isSuspect] = [desired, false, false];
    if (desired === undefined) return finish(undefined, undefined);
    try {
      const kept = await keep({
        desired,
        namespace,
        owners: all.map(({ workload }) => workload),
        secretDays: all[0]?.secretDays ?? 0,
        wasRegistered: all.some(({ wasRegistered }) => wasRegistered),
        isSuspect: wasSuspect,
        checkRequest: all.map(({ checkRequest }) => checkRequest).join(),
        podsSecret: entry.secret,
        unfitPods: () => all.flatMap(options.unfitPods),
        provider: { ...provider, ensure },
      });
      const { clientId, audiences, notes, loginScope, secret } = kept.client;
      client = { clientId, logsIn: desired.logsIn, audiences, notes, loginScope };
      entry.secret = secret?.value ?? entry.secret;
      [failure, failures] = [undefined, 0];
      return finish(kept.client, kept.afterMs);
    } catch (error) {
      const found = failureOf(error, registrar);
      return found.scope === 'realm' ? found : fail(found, desired);
    }
  }

  /** Records a failure of this client alone, and plans the next attempt. */
  function fail(found: RegistrationFailure, desired: DesiredClient): undefined {
    if (found.message !== failure?.message) options.log.info('OAuth client fails', { identity, reason: found.message });
    failure = found;
    if (client !== undefined && heldReasons.includes(found.reason))
      client = { ...client, audiences: client.audiences?.filter((each) => desired.audiences.includes(each)) };
    if (found.reason === 'ClientDisabled') {
      // The secret may have leaked. If the client is deleted now, its successor gets another.
      entry.secret = undefined;
      return finish(undefined, whileDisabledMs);
    }
    const baseMs = found.reason === 'ClientPending' ? 1_000 : 30_000;
    const backOff = { baseMs, capMs: Math.max(baseMs, options.resyncMs), jitter: 0.1 };
    return finish(undefined, delayMs(backOff, failures++, options.random));
  }

  const entry: Entry = {
    identity,
    namespace,
    listing: undefined,
    secret: undefined,
    run,
    get state() {
      if (failure !== undefined) return 'failed';
      return client === undefined ? 'pending' : 'registered';
    },
    get isDue() {
      return dueSinceMs !== undefined;
    },
    get isUrgent() {
      return isUrgent;
    },
    enqueue: () => {
      if (entry.isDue) return;
      cancelTimer?.();
      dueSinceMs = clock.monotonicMs();
      options.onDue(entry);
    },
    check: () => {
      [isSuspect, entry.listing] = [true, undefined];
      entry.enqueue();
    },
    reconsider: () => {
      const desired = members.desired(identity);
      const isNarrowed = isNarrower(desired, considered);
      [considered, isUrgent] = [desired, isUrgent || isNarrowed];
      if (entry.isDue && isNarrowed) options.onUrgent(entry);
      if (!entry.isDue && (isSuspect || attempted !== inputs())) entry.enqueue();
    },
    report: () => {
      const waitingMs = dueSinceMs === undefined ? undefined : clock.monotonicMs() - dueSinceMs;
      const report = { client, failure, waitingMs, events: events.splice(0), isSecretNew };
      isSecretNew = false;
      return report;
    },
    stop: () => {
      isStopped = true;
      cancelTimer?.();
    },
  };
  return entry;
}

/** Whether an audience, or people's login to a tool, has been withdrawn. */
function isNarrower(now: DesiredClient | undefined, before: DesiredClient | undefined): boolean {
  if (now === undefined || before === undefined) return false;
  const isClosed = before.allowsToolLogin && !now.allowsToolLogin;
  return isClosed || before.audiences.some((audience) => !now.audiences.includes(audience));
}
