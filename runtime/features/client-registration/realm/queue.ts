/** Runs a realm's jobs: a few at once, namespaces in turn, and none while the realm is paused after a failure. */

import { passingClientReasons } from '../../../api/conditions.ts';
import type { Clock } from '../../../engine/types.ts';
import { type BackOff, delayMs } from '../../../process/back-off.ts';
import type { RegistrationFailure } from '../failure.ts';

/** Resolves to a failure that concerns the whole realm, if there is one. Never rejects. */
type Outcome = Promise<RegistrationFailure | undefined>;

export interface Job {
  readonly namespace: string;
  /** It takes a right away. So it goes first, and is tried once even during a pause, which another client may have caused. */
  readonly isUrgent?: boolean;
  run(): Outcome;
}

export interface QueueOptions<J extends Job> {
  readonly limit: number;
  readonly clock: Clock;
  readonly random: () => number;
  /** Work that must run alone before `next`, if there is any. */
  readonly exclusive: (next: J | undefined) => (() => Outcome) | undefined;
  /** Called after each failure, and with undefined after the next success. */
  readonly onFailure: (failure: RegistrationFailure | undefined) => void;
}

export interface Queue<J extends Job> {
  /** A job that fails for the realm stays queued. */
  add(job: J): void;
  /** For a job that has become urgent while it waits. */
  hurry(job: J): void;
  /** Starts what may start. */
  pump(): void;
  /** Ends a pause. */
  resume(): void;
  /** Ends a pause, and makes the next one as short as the first. */
  restart(): void;
  stop(): void;
  /** The jobs that wait. */
  readonly size: number;
  /** All work that waits or runs. */
  readonly pending: number;
  readonly failure: RegistrationFailure | undefined;
}

/** An outage costs about two requests a minute, and its end is noticed within 45 s. */
const outage: BackOff = { baseMs: 1_000, capMs: 45_000, jitter: 0.3 };
/** A person must act. */
const refusal: BackOff = { baseMs: 30_000, capMs: 300_000, jitter: 0.1 };

export function createQueue<J extends Job>(options: QueueOptions<J>): Queue<J> {
  const { limit, clock, random, exclusive, onFailure } = options;
  const waiting = new Map<string, Set<J>>();
  const urgent = new Set<J>();
  let running = 0;
  let size = 0;
  let isBlocked = false;
  let isStopped = false;
  let endPause: (() => void) | undefined;
  let failure: RegistrationFailure | undefined;
  let failures = 0;

  function enqueue(job: J): void {
    const jobs = waiting.get(job.namespace) ?? new Set();
    if (!jobs.has(job)) size += 1;
    waiting.set(job.namespace, jobs.add(job));
    if (job.isUrgent) urgent.add(job);
  }

  /** Its namespace goes to the back. */
  function dequeue(job: J): void {
    const jobs = waiting.get(job.namespace);
    jobs?.delete(job);
    urgent.delete(job);
    size -= 1;
    waiting.delete(job.namespace);
    if (jobs !== undefined && jobs.size > 0) waiting.set(job.namespace, jobs);
  }

  function hasRoom(): boolean {
    if (isStopped || isBlocked) return false;
    if (urgent.size > 0 && !failure?.retryAfterMs) return running < limit;
    // After a failure, one job alone finds out whether the realm works again.
    return endPause === undefined && running < (failure ? 1 : limit);
  }

  function pump(): void {
    while (hasRoom()) {
      const next = urgent.values().next().value ?? waiting.values().next().value?.values().next().value;
      const first = exclusive(next);
      if (first !== undefined) return void (running === 0 && runAlone(first));
      if (next === undefined) return;
      dequeue(next);
      void run(next);
    }
  }

  async function runAlone(work: () => Outcome): Promise<void> {
    isBlocked = true;
    const outcome = await work();
    isBlocked = false;
    // The whole realm fails, so they wait like the others.
    if (outcome !== undefined) urgent.clear();
    settle(outcome);
  }

  async function run(job: J): Promise<void> {
    running += 1;
    const outcome = await job.run();
    if (outcome !== undefined) enqueue(job);
    running -= 1;
    settle(outcome);
  }

  function settle(outcome: RegistrationFailure | undefined): void {
    // Jobs that began before a pause neither prolong nor end it.
    if (isStopped || endPause !== undefined) return pump();
    const isNews = outcome !== undefined || failure !== undefined;
    failure = outcome;
    if (outcome !== undefined) {
      const backOff = passingClientReasons.includes(outcome.reason) ? outage : refusal;
      endPause = clock.after(Math.max(delayMs(backOff, failures, random), outcome.retryAfterMs), resume);
    }
    failures = outcome === undefined ? 0 : failures + 1;
    if (isNews) onFailure(failure);
    pump();
  }

  function resume(): void {
    endPause?.();
    endPause = undefined;
    pump();
  }

  return {
    add: (job) => {
      enqueue(job);
      // Later, so that what is added together is seen together.
      queueMicrotask(pump);
    },
    hurry: (job) => {
      if (waiting.get(job.namespace)?.has(job)) urgent.add(job);
      queueMicrotask(pump);
    },
    pump,
    resume,
    restart: () => {
      failures = 0;
      resume();
    },
    stop: () => {
      isStopped = true;
      endPause?.();
    },
    get size() {
      return size;
    },
    get pending() {
      return size + running + Number(isBlocked);
    },
    get failure() {
      return failure;
    },
  };
}
