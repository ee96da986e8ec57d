/** Random ids for requests, traces and spans. */

import { randomFillSync, randomUUID } from 'node:crypto';

export interface RandomIds {
  uuid(): string;
  /** Returns `bytes` random bytes, at most 4,096, in lower-case hex. */
  hex(bytes: number): string;
}

/** Fetches random bytes in bulk, because each fetch costs more than the rest of making an id. */
export function createRandomIds(): RandomIds {
  const pool = Buffer.alloc(4_096);
  let used = pool.length;
  return {
    uuid: () => randomUUID(),
    hex: (bytes) => {
      if (used + bytes > pool.length) {
        randomFillSync(pool);
        used = 0;
      }
      used += bytes;
      return pool.toString('hex', used - bytes, used);
    },
  };
}
