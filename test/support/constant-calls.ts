/** Repeats a call while a test changes something, and records every call that is refused. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from './engine-bed.ts';

/** On a stalled machine, Keycloak or DNS can miss the sidecar's deadline. These errors do not count as refusals. */
const timedOut = /does not answer within|host_unknown/;

/** `call` throws if it is refused. */
export function constantCalls(t: TestContext, call: () => Promise<unknown>, pauseMs = 100) {
  const refusals: string[] = [];
  const ending = new AbortController();
  let [begun, lastServed] = [0, 0];

  async function keepCalling(): Promise<void> {
    while (!ending.signal.aborted) {
      begun += 1;
      try {
        await call();
        lastServed = begun;
      } catch (error) {
        if (!timedOut.test(String(error))) refusals.push(String(error));
      }
      await sleep(pauseMs);
    }
  }

  const running = keepCalling();
  const stop = () => {
    ending.abort();
    return running;
  };
  t.after(stop);
  return {
    stop,
    /** Waits for a call that begins from now on. Fails if any call so far was refused. */
    assertNoneRefused: async (): Promise<void> => {
      const before = begun;
      await eventually(() => lastServed > before || refusals.length > 0);
      assert.deepEqual(refusals, []);
    },
  };
}
