/** How many streams the operator takes within its memory limit. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { maxStreams } from '../../../runtime/operator/streams.ts';

test('the default limit holds 2,000 pods, 128 MiB more hold 1,000 more, and the smallest holds some', () => {
  assert.deepEqual(
    [512, 640, 256, 128, 0].map((mebibytes) => maxStreams(mebibytes * 1024 * 1024)),
    [2_496, 3_520, 448, 100, Infinity],
  );
});
