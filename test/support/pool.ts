/** Runs as many test files at a time as keep the cores busy. More would only starve the servers that they wait for. */

import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** Each may hold a cluster in memory, and all may stop waiting at once. */
const most = 8;
const least = Math.min(most, availableParallelism());

export interface Job {
  readonly run: () => Promise<void>;
  /** It waits at first and takes a core later. More of these than cores would stall each other's pods for seconds. */
  readonly isHeavy?: boolean;
}

/** Starts the jobs in order: one a core, and another whenever a tenth of a core has been idle. A heavy one waits for its turn. */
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

/** Over the next half second. Builds in the background have a low priority, and count as idle time. */
async function idleCores(): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0);
  const [before, began] = [idleMs(), performance.now()];
  await sleep(500);
  return (idleMs() - before) / (performance.now() - began);
}
