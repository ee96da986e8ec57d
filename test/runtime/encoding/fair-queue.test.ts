/** The order in which a fair queue serves its groups. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createFairQueue } from '../../../runtime/encoding/fair-queue.ts';

for (const [what, prepare, expected] of [
  ['groups take turns, and each is served in order', undefined, 'a1 b1 c1 a2 b2 a3'],
  ['an item that is taken out of turn sends its group to the back', ['take', 'a2'], 'b1 c1 a1 b2 a3'],
  ['a deleted item does not cost its group the turn', ['delete', 'a1'], 'a2 b1 c1 a3 b2'],
  ['deleting an item that is not queued changes nothing', ['delete', 'x'], 'a1 b1 c1 a2 b2 a3'],
] as const) {
  test(what, () => {
    const queue = createFairQueue<string>();
    for (const item of ['a1', 'a2', 'a3', 'a1', 'b1', 'b2', 'c1']) queue.add(item.charAt(0), item);
    if (prepare !== undefined) queue[prepare[0]](prepare[1]);
    const served: string[] = [];
    for (let item = queue.peek(); item !== undefined; item = queue.peek()) {
      served.push(item);
      queue.take(item);
    }
    assert.deepEqual([served.join(' '), queue.size, queue.has('a1')], [expected, 0, false]);
  });
}
