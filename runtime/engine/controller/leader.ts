/** Elects the one replica that may write, using a Lease, and stops it from writing once it loses the Lease. */

import { isEqualJson } from '../../encoding/json.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Client } from '../client/client.ts';
import { isConflict, isNotFound, LostLease } from '../errors.ts';
import type { Log, ObjectKey } from '../types.ts';
import { type LeaseObject, leaseKind, newLease, released, taken } from './lease-record.ts';

/** Tells whether this replica is the leader and may therefore write. */
export interface Leadership {
  readonly isHeld: boolean;
  /** Throws `LostLease` unless the last renewal is younger than the renew deadline by the monotonic clock. Called before each write. */
  assertHeld(): void;
}

export interface LeaderOptions {
  /** A client that is used for nothing else, so that renewals never wait behind other requests. */
  readonly client: Client;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly lease: Required<ObjectKey>;
  /** An id that is unique to this process, made of the pod name and a random part. */
  readonly identity: string;
  /** Written on the Lease while this process holds it. */
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** How long other replicas wait for a leader that stops renewing. Default 15,000. */
  readonly durationMs?: number;
  /**
   * How long the leader keeps working without a successful renewal. It must be less than `durationMs`. Default 10,000.
   */
  readonly renewDeadlineMs?: number;
  /** The interval between attempts to acquire or renew. Up to 20% of jitter is added. Default 2,000. */
  readonly retryMs?: number;
  readonly random?: () => number;
  /** Called on acquiring the lease. Another leader may have written until now, even if the Lease was missing (deleted). */
  readonly onHeld: () => void;
  /** Called on losing the lease, except through `stop`. All writing must stop until the next `onHeld`. */
  readonly onLost: (reason: string) => void;
}

export interface LeaderElection extends Leadership {
  start(): void;
  /** Releases the lease, so that another replica can take it immediately. */
  stop(): Promise<void>;
  /** Why the lease currently cannot be created or renewed, for health checks. */
  readonly problem: string | undefined;
  /** The identity of the leader in the Lease that was last seen. */
  readonly holder: string | undefined;
}

/** Two missed deadlines within this many lease durations suggest that the process is starved of CPU. */
const starvationWindowLeases = 8;

/**
 * After losing the lease, the process competes again, and usually wins while the Lease still names it. If it misses its
 * renew deadline twice in a short time, it pauses long enough for another replica to take over.
 */
export function createLeaderElection(options: LeaderOptions): LeaderElection {
  const { clock, log, retryMs = 2_000, renewDeadlineMs = 10_000, durationMs = 15_000, random = Math.random } = options;
  const stopping = new AbortController();
  const lock = createLeaseLock(options);
  const isLeader = leaderGauge(options);
  let state: 'standby' | 'held' | 'over' = 'standby';
  let problem: string | undefined;
  let renewedMs = -Infinity;
  let missedMs = -Infinity;
  let pausedUntilMs = -Infinity;
  let running = Promise.resolve();
  let cancelLoss = (): void => {};

  const isFresh = (): boolean => clock.monotonicMs() - renewedMs < renewDeadlineMs;
  const lose = (reason: string): void => {
    if (state !== 'held') return;
    state = 'standby';
    cancelLoss();
    isLeader(false);
    log.error('lease lost', { lease: options.lease.name, reason });
    options.onLost(reason);
  };
  const checkLoss = (): void => {
    const nowMs = clock.monotonicMs();
    if (isFresh()) {
      cancelLoss = clock.after(renewDeadlineMs - (nowMs - renewedMs), checkLoss);
      return;
    }
    if (nowMs - missedMs < starvationWindowLeases * durationMs) pausedUntilMs = nowMs + durationMs + 3 * retryMs;
    missedMs = nowMs;
    lose(`it could not be renewed for ${renewDeadlineMs} ms: ${problem ?? 'no answer'}`);
  };
  const isPaused = (): boolean => clock.monotonicMs() < pausedUntilMs;
  const renewed = (sentMs: number): void => {
    // Count from before the request, because other replicas may start counting at any moment after that.
    renewedMs = sentMs;
    problem = undefined;
    if (state !== 'standby' || !isFresh() || isPaused()) return;
    state = 'held';
    isLeader(true);
    log.info('lease acquired', { lease: options.lease.name, identity: options.identity });
    checkLoss();
    options.onHeld();
  };

  async function run(): Promise<void> {
    while (!stopping.signal.aborted) {
      const sentMs = clock.monotonicMs();
      try {
        const isOurs = await lock.attempt(stopping.signal);
        if (isOurs) renewed(sentMs);
        else lose(`${lock.holder() ?? 'an unknown replica'} has taken it`);
        if (!isOurs) problem = undefined;
      } catch (error) {
        if (stopping.signal.aborted) return;
        const isNew = problem === undefined;
        problem = sentenceOf(error);
        log[isNew ? 'warn' : 'debug']('lease cannot be created or renewed', {
          reason: problem,
          isHeld: state === 'held',
        });
      }
      // The period counts from the request, so that a slow attempt leaves time for another before the deadline.
      await pause(clock, sentMs + retryMs * (1 + 0.2 * random()) - clock.monotonicMs(), stopping.signal);
      if (isPaused()) await pause(clock, pausedUntilMs - clock.monotonicMs(), stopping.signal);
    }
  }

  return {
    get isHeld() {
      return state === 'held' && isFresh();
    },
    assertHeld: () => {
      if (state === 'held' && isFresh()) return;
      if (state === 'held') checkLoss();
      throw new LostLease(`this replica may no longer hold the lease (${state})`);
    },
    get problem() {
      return problem;
    },
    get holder() {
      return lock.holder();
    },
    start: () => {
      running = run();
    },
    stop: async () => {
      const wasHeld = state === 'held' && isFresh();
      state = 'over';
      cancelLoss();
      isLeader(false);
      stopping.abort(new Error('the election has stopped'));
      await running;
      if (wasHeld) await lock.release();
    },
  };
}

/** Tracks the last observed Lease and makes single attempts to acquire or renew it. */
function createLeaseLock({ client, clock, log, lease, identity, durationMs = 15_000, ...options }: LeaderOptions) {
  const { annotations } = options;
  const holder = { identity, durationSeconds: Math.max(1, Math.round(durationMs / 1000)), annotations };
  // A request that hangs must leave time for more attempts.
  const deadlineMs = Math.min((options.renewDeadlineMs ?? 10_000) / 2, 10_000);
  let seen: LeaseObject | undefined;
  let seenMs = 0;
  const see = (next: LeaseObject): void => {
    // Measure expiry by our own clock, because the times in the Lease come from another machine. Only a change of the
    // spec shows that the leader is alive, since other clients may write labels and annotations.
    if (!isEqualJson(next.spec, seen?.spec)) seenMs = clock.monotonicMs();
    seen = next;
  };
  const isOurs = (): boolean => seen?.spec?.holderIdentity === identity;
  const isFree = (): boolean => {
    const { holderIdentity = '', leaseDurationSeconds = holder.durationSeconds } = seen?.spec ?? {};
    return holderIdentity === '' || clock.monotonicMs() - seenMs > leaseDurationSeconds * 1000;
  };

  async function read(call: Call): Promise<void> {
    try {
      see(await client.get(leaseKind, lease, call));
    } catch (error) {
      if (!isNotFound(error)) throw error;
      seen = undefined;
    }
  }

  /** Returns false if the Lease changed since it was read. */
  async function write(call: Call): Promise<boolean> {
    const now = clock.now();
    try {
      if (seen === undefined) see(await client.create(leaseKind, newLease(lease, holder, now), call));
      else see(await client.replace(leaseKind, taken(seen, holder, now), call));
      return true;
    } catch (error) {
      if (isConflict(error) || (isNotFound(error) && seen !== undefined)) return false;
      throw error;
    }
  }

  return {
    holder: () => seen?.spec?.holderIdentity,
    /** Makes one attempt to acquire or renew the lease, and returns whether this process now holds it. */
    attempt: async (signal: AbortSignal): Promise<boolean> => {
      const call: Call = { signal, deadlineMs, retries: 0 };
      if (!isOurs()) await read(call);
      if (seen !== undefined && !isOurs() && !isFree()) return false;
      if (await write(call)) return true;
      // The Lease changed concurrently (an annotation, or our own renewal whose response was lost). Renew it if it is
      // still ours.
      await read(call);
      return isOurs() && write(call);
    },
    release: async (): Promise<void> => {
      const call: Call = { signal: new AbortController().signal, deadlineMs: 2_000, retries: 0 };
      try {
        // Read the Lease again, because an aborted renewal may have been written without our seeing the response.
        await read(call);
        if (seen !== undefined && isOurs()) await client.replace(leaseKind, released(seen, clock.now()), call);
      } catch (error) {
        log.warn('lease cannot be released', { reason: sentenceOf(error) });
      }
    },
  };
}

type Call = { readonly signal: AbortSignal; readonly deadlineMs: number; readonly retries: 0 };

function leaderGauge({ metrics, lease }: LeaderOptions): (isLeader: boolean) => void {
  const gauge = metrics.gauge<'name'>({
    name: 'leader_election_master_status',
    help: '1 on the replica that holds the lease, 0 on the others.',
    labels: ['name'],
  });
  gauge.set({ name: lease.name }, 0);
  return (isLeader) => gauge.set({ name: lease.name }, isLeader ? 1 : 0);
}
