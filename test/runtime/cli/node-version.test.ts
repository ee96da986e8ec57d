/** The releases of Node that can read a cluster. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { canReadCluster } from '../../../runtime/cli/node-version.ts';

test('the program reads the cluster only on a Node that can load the HTTP client', () => {
  assert.deepEqual(['20.20.2', '22.18.0', '22.19.0', '24.0.0'].map(canReadCluster), [false, false, true, true]);
});
