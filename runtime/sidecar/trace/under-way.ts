/** The calls whose end Envoy has yet to tell, by their `traceparent`. */

import type { Direction } from '../decision.ts';
import type { Cause } from './ended-calls.ts';
import type { Draft } from './span.ts';

export interface Call {
  readonly direction: Direction;
  /** Undefined: no outgoing call can be for it. */
  readonly cause?: Cause | undefined;
  /** Undefined: it is not recorded. */
  readonly draft?: Draft | undefined;
}

/** Beyond `most`, which is more than Envoy has memory for, ends were lost: the oldest calls go to `onLost`. */
export function createUnderWay(onLost: (call: Call) => void, most = 10_000) {
  /** Several calls share a key only where the caller's header goes on untouched. */
  const calls = new Map<string, Call[]>();
  let count = 0;

  function takeFirst(key: string, same: Call[]): Call | undefined {
    count -= 1;
    if (same.length === 1) calls.delete(key);
    return same.shift();
  }

  return {
    add: (key: string, call: Call): void => {
      if (calls.get(key)?.push(call) === undefined) calls.set(key, [call]);
      count += 1;
      const oldest = count > most ? calls.entries().next().value : undefined;
      const lost = oldest && takeFirst(...oldest);
      if (lost !== undefined) onLost(lost);
    },
    /** The direction must fit, so that an agent which repeats its caller's header does not end that call. */
    take: (key: string, direction: Direction): Call | undefined => {
      const same = calls.get(key);
      return same?.[0]?.direction === direction ? takeFirst(key, same) : undefined;
    },
    takeAll: (): readonly Call[] => {
      const all = [...calls.values()].flat();
      calls.clear();
      count = 0;
      return all;
    },
  };
}
