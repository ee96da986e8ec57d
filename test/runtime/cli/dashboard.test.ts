/** What `rossoctl dashboard` refuses before it asks a cluster. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { assertUsageError, cli } from './run-cli.ts';

test('dashboard refuses a port that is none, and a namespace without -n', async () => {
  for (const port of ['http', '65536', '1.5'])
    assertUsageError(await cli(['dashboard', '--port', port]), /is not a port; give a number from 0 to 65535/);
  const { code, err } = await cli(['dashboard', 'team1']);
  assert.deepEqual([code, err], [2, 'rossoctl: dashboard takes no argument; for a namespace: -n team1\n']);
});
