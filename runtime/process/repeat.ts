/** Runs a task periodically and on demand, and sooner after it fails or is unfinished. */

import { type Clock, pause } from './clock.ts';

export interface RepeatOptions {
  readonly clock: Clock;
  readonly failed: (error: unknown) => void;
}

export interface RepeatedTask {
  readonly wake: () => void;
  /** Prevents further runs. */
  readonly stop: () => void;
}

const wakeDelayMs = 250;
const firstBackOffMs = 1_000;
const maxBackOffMs = 16_000;

/**
 * Runs `task` immediately and then every `everyMs`, never twice at once. If the task fails or returns `soon`, the next
 * run follows after a back-off of 1 to 16 seconds, but no later than `everyMs`.
 */
export function repeatTask(parts: RepeatOptions, everyMs: number, task: () => Promise<'done' | 'soon'>): RepeatedTask {
  const end = new AbortController();
  let waiting = new AbortController();
  let isWoken = false;
  let backOffMs = firstBackOffMs;

  async function run(): Promise<void> {
    while (!end.signal.aborted) {
      isWoken = false;
      const outcome = await task().catch((error: unknown) => {
        parts.failed(error);
        return 'soon' as const;
      });
      waiting = new AbortController();
      if (isWoken) waiting.abort();
      const ms = outcome === 'soon' ? Math.min(backOffMs, everyMs) : everyMs;
      backOffMs = outcome === 'soon' ? Math.min(backOffMs * 2, maxBackOffMs) : firstBackOffMs;
      await pause(parts.clock, ms, AbortSignal.any([waiting.signal, end.signal]));
      if (isWoken) await pause(parts.clock, Math.min(wakeDelayMs, everyMs), end.signal);
    }
  }

  void run();
  return {
    wake: () => {
      isWoken = true;
      waiting.abort();
    },
    stop: () => end.abort(),
  };
}
