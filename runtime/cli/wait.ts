/** The loop behind every `--wait`: reads some state repeatedly until it is the desired one or the time is up. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Terminal } from './command.ts';

/** Waits for at most `remainingMs`, then reads the state again. */
export type ReadNext<State> = (remainingMs: number) => Promise<State>;

export interface WaitOptions<State> {
  /** The first state. If it is still being read, that time counts towards the timeout. */
  readonly first: State | Promise<State>;
  readonly next: ReadNext<State>;
  readonly isDone: (state: State) => boolean;
  /** With 0, only the first state is read. */
  readonly timeoutMs: number;
  /** Called with each state after which the wait continues. */
  readonly onWaiting: (state: State) => void;
}

/** Returns the last state that was read. A timeout is not an error, so the caller must check that state. */
export async function waitUntil<State>(options: WaitOptions<State>): Promise<State> {
  const deadlineMs = performance.now() + options.timeoutMs;
  let state: State = await options.first;
  for (;;) {
    const remainingMs = deadlineMs - performance.now();
    if (remainingMs <= 0 || options.isDone(state)) return state;
    options.onWaiting(state);
    state = await options.next(remainingMs);
  }
}

export interface PollInterval {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Returns a `next` that sleeps and then calls `read`. Each pause is 1.5 times as long as the previous one, up to `maxMs`. */
export function polling<State>(read: () => Promise<State>, { firstMs, maxMs }: PollInterval): ReadNext<State> {
  let pauseMs = firstMs;
  return async (remainingMs) => {
    await sleep(Math.min(pauseMs, remainingMs));
    pauseMs = Math.min(1.5 * pauseMs, maxMs);
    return read();
  };
}

/** Returns a function that prints a line on standard error, unless it is the same as the previous line. */
export function changePrinter(terminal: Pick<Terminal, 'err'>): (line: string) => void {
  let previous = '';
  return (line) => {
    if (line !== previous) terminal.err(line);
    previous = line;
  };
}
