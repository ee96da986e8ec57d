/**
 * Schedules the attempts to bring a client up to date. It queues a client's entry when something has changed, runs `syncClient`
 * when the entry's turn comes, records the result, and sets the timer for a retry.
 */

import { delayMs } from '../../../process/back-off.ts';
import { failureOf, heldReasons, type RegistrationFailure } from '../failure.ts';
import type { DesiredClient, OwnClient } from '../provider.ts';
import type { RealmContext } from './context.ts';
import { type ClientEntry, isDue } from './entry.ts';
import { syncClient } from './sync-client.ts';

/** A disabled client is retried without back-off, so that the status follows soon after a person enables it again. */
const disabledRetryMs = 30_000;

export function enqueue(realm: RealmContext, entry: ClientEntry): void {
  if (isDue(entry)) return;
  entry.cancelTimer?.();
  entry.dueSinceMs = realm.clock.monotonicMs();
  realm.queue.add(entry);
}

/** Has the client read from the provider again. If an attempt is running, another one follows it. */
export function enqueueCheck(realm: RealmContext, identity: string): void {
  const entry = realm.entries.get(identity);
  if (entry === undefined) return;
  entry.isSuspect = true;
  entry.listing = undefined;
  enqueue(realm, entry);
}

/** Queues each of these clients whose inputs differ from those of its last attempt. A client that loses a permission goes first. */
export function enqueueChanged(realm: RealmContext, identities: readonly string[]): void {
  for (const entry of identities.flatMap((identity) => realm.entries.get(identity) ?? [])) {
    const desired = realm.members.desired(entry.identity);
    const isWithdrawal = losesPermission(desired, entry.lastDesired);
    entry.lastDesired = desired;
    entry.isUrgent ||= isWithdrawal;
    if (isDue(entry)) {
      if (isWithdrawal) realm.queue.hurry(entry);
    } else if (entry.isSuspect || entry.attemptedInputs !== inputsOf(realm, entry)) enqueue(realm, entry);
  }
}

/** Asks the controller to reconcile the AgentRuntimes that use this client. */
export function wakeRuntimes(realm: RealmContext, identity: string): void {
  for (const { key } of realm.members.of(identity)) realm.wake(key);
}

/** Resolves to a failure only if that failure concerns the whole realm. The queue then keeps the entry and pauses. */
export async function runAttempt(realm: RealmContext, entry: ClientEntry): Promise<RegistrationFailure | undefined> {
  const { connection } = realm;
  const { provider } = connection;
  const { identity, listing, isSuspect } = entry;
  const desired = realm.members.desired(identity);
  entry.attemptedInputs = inputsOf(realm, entry);
  entry.lastDesired = desired;
  entry.listing = undefined;
  entry.isUrgent = false;
  entry.isSuspect = false;
  if (desired === undefined) return finish(realm, entry);
  try {
    const registrations = realm.members.of(identity);
    const { client, afterMs } = await syncClient({
      realm,
      entry,
      provider,
      listing,
      desired,
      registrations,
      isSuspect,
    });
    const { clientId, audiences, notes, loginScope, secret } = client;
    entry.client = { clientId, logsIn: desired.logsIn, audiences, notes, loginScope };
    entry.podsSecret = secret?.value ?? entry.podsSecret;
    entry.failure = undefined;
    entry.failuresInARow = 0;
    return finish(realm, entry, afterMs, client);
  } catch (error) {
    const failure = failureOf(error, connection);
    if (failure.scope === 'realm') return failure;
    recordFailure(realm, entry, failure, desired);
    return finish(realm, entry, nextRetryMs(realm, entry, failure));
  }
}

function recordFailure(
  { log }: RealmContext,
  entry: ClientEntry,
  failure: RegistrationFailure,
  desired: DesiredClient,
): void {
  const { identity, client } = entry;
  if (failure.message !== entry.failure?.message) log.info('OAuth client fails', { identity, reason: failure.message });
  entry.failure = failure;
  // The provider removes withdrawn audiences before it fails for one of these reasons.
  if (client !== undefined && heldReasons.includes(failure.reason))
    entry.client = { ...client, audiences: client.audiences?.filter((each) => desired.audiences.includes(each)) };
  // The client may be disabled because its secret has leaked. If it is deleted now, its successor must get another secret.
  if (failure.reason === 'ClientDisabled') entry.podsSecret = undefined;
}

/** Returns the delay before the next attempt, and counts the failure towards the back-off. */
function nextRetryMs({ resyncMs, random }: RealmContext, entry: ClientEntry, { reason }: RegistrationFailure): number {
  if (reason === 'ClientDisabled') return disabledRetryMs;
  const baseMs = reason === 'ClientPending' ? 1_000 : 30_000;
  return delayMs({ baseMs, capMs: Math.max(baseMs, resyncMs), jitter: 0.1 }, entry.failuresInARow++, random);
}

/** Ends an attempt. `afterMs` is the delay before the next one, and `client` is given if the attempt succeeded. */
function finish(realm: RealmContext, entry: ClientEntry, afterMs?: number, client?: OwnClient): undefined {
  const { members, entries, clock } = realm;
  const { identity } = entry;
  entry.dueSinceMs = undefined;
  if (members.of(identity).length === 0) entries.delete(identity);
  else if (afterMs !== undefined && !realm.isStopped)
    entry.cancelTimer = clock.after(afterMs, () => enqueue(realm, entry));
  // The inputs may have changed during the attempt, and other clients may have been waiting for this one as their audience.
  enqueueChanged(realm, [identity, ...(client === undefined ? [] : members.learn(client))]);
  wakeRuntimes(realm, identity);
  return undefined;
}

/** Returns everything that an attempt depends on, as text that can be compared. */
function inputsOf({ members }: RealmContext, { identity }: ClientEntry): string {
  const owners = members.of(identity).filter(({ method }) => method === 'client-secret');
  return JSON.stringify([
    members.desired(identity),
    owners.map(({ workload, secretDays }) => [workload.uid, secretDays]),
  ]);
}

/** Whether the client loses an audience, or people lose the permission to log in to it as a tool. */
function losesPermission(now: DesiredClient | undefined, before: DesiredClient | undefined): boolean {
  if (now === undefined || before === undefined) return false;
  const losesLogin = before.allowsToolLogin && !now.allowsToolLogin;
  return losesLogin || before.audiences.some((audience) => !now.audiences.includes(audience));
}
