/**
 * Runs just enough test files in parallel to keep the cores busy. More would starve the servers that the tests wait
 * for.
 */

import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** The limit on parallel jobs. Each job may hold a cluster in memory, and all of them may become busy at once. */
const most = 8;
const least = Math.min(most, availableParallelism());

export interface Job {
  readonly run: () => Promise<void>;
  /**
   * Marks a job that is idle at first and needs a whole core later. Running more of these than there are cores would
   * stall their pods for seconds.
   */
  readonly isHeavy?: boolean;
}

/**
 * Starts the jobs in order, one per core, and starts another whenever more than a tenth of a core is idle. At most one
 * heavy job per core runs at a time.
 */
export async function runWhileIdle(jobs: readonly Job[]): Promise<void> {
  const waiting = new Set(jobs);
  const running = new Map<Job, Promise<unknown>>();
  while (waiting.size > 0) {
    while (running.size >= least) {
      const idle = await Promise.race([idleCores(), ...running.values()]);
      if (typeof idle === 'number' && idle > 1 / 10 && running.size < most) break;
    }
    const hasRoom = [...running.keys()].filter(({ isHeavy }) => isHeavy).length < least;
    const job = [...waiting].find(({ isHeavy }) => hasRoom || isHeavy !== true);
    if (job === undefined) await Promise.race(running.values());
    else {
      waiting.delete(job);
      running.set(
        job,
        job.run().finally(() => running.delete(job)),
      );
    }
  }
  await Promise.all(running.values());
}

/**
 * Measures how many cores are idle over the next half second. Background builds run at low priority and count as idle
 * time.
 */
async function idleCores(): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0);
  const [before, began] = [idleMs(), performance.now()];
  await sleep(500);
  return (idleMs() - before) / (performance.now() - began);
}
