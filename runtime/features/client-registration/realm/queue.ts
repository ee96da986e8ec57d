/**
 * Runs the jobs of one realm. A limited number run at once, and namespaces take turns. When a job fails for a reason that concerns
 * the whole realm, the queue pauses with back-off, and then runs one job at a time until one succeeds.
 */

import { transientClientReasons } from '../../../api/conditions.ts';
import { createFairQueue } from '../../../encoding/fair-queue.ts';
import type { Clock } from '../../../engine/types.ts';
import { type BackOff, delayMs } from '../../../process/back-off.ts';
import type { RegistrationFailure } from '../failure.ts';

/** Resolves to a failure that concerns the whole realm, if there is one. It never rejects. */
export type JobResult = Promise<RegistrationFailure | undefined>;

export interface Job {
  readonly namespace: string;
  /** The job withdraws a permission. It goes first, and is tried once even during a pause, which another client may have caused. */
  readonly isUrgent?: boolean;
}

export interface QueueOptions<J extends Job> {
  /** The maximum number of jobs that run at once. */
  readonly limit: number;
  readonly clock: Clock;
  readonly random: () => number;
  readonly run: (job: J) => JobResult;
  /** Returns work that must run before the job `next`, while no job is running. Returns undefined if there is none. */
  readonly exclusive: (next: J | undefined) => (() => JobResult) | undefined;
  /** Called after each failure, and with undefined after the next success. */
  readonly onFailure: (failure: RegistrationFailure | undefined) => void;
}

export interface Queue<J extends Job> {
  /** Queues a job. If it fails for the whole realm, it is queued again. */
  add(job: J): void;
  /** Makes a waiting job urgent. */
  hurry(job: J): void;
  /** Starts as much work as the limit and a pause allow. */
  startJobs(): void;
  /** Ends a pause. */
  resume(): void;
  /** Ends a pause and resets the back-off. */
  restart(): void;
  stop(): void;
  /** The number of waiting jobs. */
  readonly size: number;
  /** The number of waiting and running jobs, including exclusive work. */
  readonly pending: number;
  /** The last failure of the realm. The next success clears it. */
  readonly failure: RegistrationFailure | undefined;
}

/** During an outage the operator sends about two requests a minute, and it notices the recovery within 45 seconds. */
const outageBackOff: BackOff = { baseMs: 1_000, capMs: 45_000, jitter: 0.3 };
/** Other failures last until a person acts, so they are retried less often. */
const refusalBackOff: BackOff = { baseMs: 30_000, capMs: 300_000, jitter: 0.1 };

export function createQueue<J extends Job>(options: QueueOptions<J>): Queue<J> {
  const { limit, clock, random, exclusive, onFailure } = options;
  const waiting = createFairQueue<J>();
  /** The urgent ones among the waiting jobs. */
  const urgent = new Set<J>();
  let running = 0;
  let isExclusiveRunning = false;
  let isStopped = false;
  /** Defined while the queue is paused. */
  let cancelPause: (() => void) | undefined;
  let failure: RegistrationFailure | undefined;
  let failuresInARow = 0;

  function enqueue(job: J): void {
    waiting.add(job.namespace, job);
    if (job.isUrgent) urgent.add(job);
  }

  function canStart(): boolean {
    if (isStopped || isExclusiveRunning) return false;
    if (urgent.size > 0 && !failure?.retryAfterMs) return running < limit;
    // After a failure, a single job finds out whether the realm works again.
    return cancelPause === undefined && running < (failure ? 1 : limit);
  }

  function startJobs(): void {
    while (canStart()) {
      const next = urgent.values().next().value ?? waiting.peek();
      const work = exclusive(next);
      if (work !== undefined) {
        if (running === 0) void runExclusive(work);
        return;
      }
      if (next === undefined) return;
      waiting.take(next);
      urgent.delete(next);
      void runJob(next);
    }
  }

  async function runExclusive(work: () => JobResult): Promise<void> {
    isExclusiveRunning = true;
    const result = await work();
    isExclusiveRunning = false;
    // Otherwise the urgent jobs would make the failed work run again at once, despite the pause.
    if (result !== undefined) urgent.clear();
    onResult(result);
  }

  async function runJob(job: J): Promise<void> {
    running += 1;
    const result = await options.run(job);
    if (result !== undefined) enqueue(job);
    running -= 1;
    onResult(result);
  }

  function onResult(result: RegistrationFailure | undefined): void {
    // A job that finishes during a pause neither extends nor ends that pause.
    if (isStopped || cancelPause !== undefined) return startJobs();
    const isFailureOrRecovery = result !== undefined || failure !== undefined;
    failure = result;
    if (result !== undefined) {
      const backOff = transientClientReasons.includes(result.reason) ? outageBackOff : refusalBackOff;
      cancelPause = clock.after(Math.max(delayMs(backOff, failuresInARow, random), result.retryAfterMs), resume);
    }
    failuresInARow = result === undefined ? 0 : failuresInARow + 1;
    if (isFailureOrRecovery) onFailure(failure);
    startJobs();
  }

  function resume(): void {
    cancelPause?.();
    cancelPause = undefined;
    startJobs();
  }

  return {
    add: (job) => {
      enqueue(job);
      // Starting later lets `exclusive` see all the jobs that are added together.
      queueMicrotask(startJobs);
    },
    hurry: (job) => {
      if (waiting.has(job)) urgent.add(job);
      queueMicrotask(startJobs);
    },
    startJobs,
    resume,
    restart: () => {
      failuresInARow = 0;
      resume();
    },
    stop: () => {
      isStopped = true;
      cancelPause?.();
    },
    get size() {
      return waiting.size;
    },
    get pending() {
      return waiting.size + running + Number(isExclusiveRunning);
    },
    get failure() {
      return failure;
    },
  };
}
