/** Runs as many test files at a time as keep the cores busy. More would only starve the servers that they wait for. */

import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** Each may hold a cluster in memory, and all may stop waiting at once. */
const most = 8;
const least = Math.min(most, availableParallelism());

/** Starts the jobs in order: one a core, and another whenever a tenth of a core has been idle. */
export async function runWhileIdle(jobs: readonly (() => Promise<void>)[]): Promise<void> {
  const running = new Set<Promise<void>>();
  for (const job of jobs) {
    while (running.size >= least) {
      const idle = await Promise.race([idleCores(), ...running]);
      if (typeof idle === 'number' && idle > 1 / 10 && running.size < most) break;
    }
    const done: Promise<void> = job().finally(() => running.delete(done));
    running.add(done);
  }
  await Promise.all(running);
}

/** Over the next half second. Builds in the background have a low priority, and count as idle time. */
async function idleCores(): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0);
  const [before, began] = [idleMs(), performance.now()];
  await sleep(500);
  return (idleMs() - before) / (performance.now() - began);
}
