/** Polling helpers that return the value that they waited for. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from './engine-bed.ts';

/** Polls until `find` neither throws nor returns undefined, and returns its result. */
export async function untilFound<T>(find: () => T | undefined | Promise<T | undefined>): Promise<T> {
  let found: T | undefined;
  await eventually(async () => {
    found = await find();
    assert.notEqual(found, undefined, find.toString());
  });
  return found as T;
}

/**
 * Retries `attempt` until it stops throwing, and returns its result. It waits a second between attempts, which suits
 * attempts that start a program.
 */
export async function untilSucceeds<T>(attempt: () => Promise<T>): Promise<T> {
  let attempts = 0;
  const { value } = await untilFound(async () => {
    if (attempts++ > 0) await sleep(1_000);
    return { value: await attempt() };
  });
  return value;
}
