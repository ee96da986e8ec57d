/** Sends a steady stream of admission requests while a test runs, and checks that none of them fails. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { eventually } from './engine-bed.ts';

/**
 * Limits the requests in flight. On an overloaded machine, more would queue up for longer than the API server's
 * timeout.
 */
const maxOpen = 25;

/** Calls `admit` 50 times a second, at most until the test ends. */
export function startLoad(t: TestContext, admit: () => Promise<unknown>) {
  const failures = new Set<string>();
  let begun = 0;
  let ended = 0;
  const timer = setInterval(() => {
    if (begun - ended >= maxOpen) return;
    begun += 1;
    void admit()
      .catch((error: unknown) => failures.add(String(error)))
      .finally(() => (ended += 1));
  }, 20);
  t.after(() => clearInterval(timer));
  return {
    /** Waits until `more` further requests have been sent and answered. */
    sent: (more: number): Promise<void> => {
      const target = begun + more;
      return eventually(() => ended >= target);
    },
    /** Ends the load. */
    assertNoneFailed: async (): Promise<void> => {
      clearInterval(timer);
      await eventually(() => ended === begun);
      assert.deepEqual([...failures], []);
    },
  };
}
