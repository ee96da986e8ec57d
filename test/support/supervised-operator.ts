/** An operator process that is started again whenever it ends, as a kubelet would. */

import type { OperatorBed, StartOptions } from './operator-bed.ts';

export type Supervised = Awaited<ReturnType<typeof supervise>>;

/** Starts the first process. Each process is named `name` plus the number of its start. */
export async function supervise(bed: OperatorBed, name: string, options: StartOptions = {}) {
  let isOver = false;
  let current = await bed.start(`${name}-1`, options);
  const started = [current];
  const loop = (async () => {
    for (;;) {
      await current.exit;
      if (isOver) return;
      current = await bed.start(`${name}-${started.length + 1}`, options);
      started.push(current);
      if (isOver) await current.kill();
    }
  })();
  return {
    /** The running process, or the one that has just ended. */
    get current() {
      return current;
    },
    started,
    /** Stops the process without restarting it. */
    end: async (how: 'kill' | 'stop' = 'kill') => {
      isOver = true;
      const exit = await current[how]();
      await loop;
      return exit;
    },
  };
}
