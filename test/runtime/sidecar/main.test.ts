/** The sidecar's command line, as a process. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';
import { quarantineFlag } from '../../../runtime/api/sidecar-stream.ts';

const program = path.resolve(import.meta.dirname, '../../../runtime/sidecar/main.ts');

/** The port is unusable, so a proxy that accepts its arguments ends at its settings. */
const run = (...words: readonly string[]) =>
  spawnSync(process.execPath, [program, ...words], { env: { OUTBOUND_PORT: 'none' }, encoding: 'utf8' });

test('the proxy accepts the argument of a closed pod, and no other', () => {
  const closed = run('envoy-proxy', quarantineFlag);
  assert.equal(closed.status, 1);
  assert.match(closed.stdout + closed.stderr, /OUTBOUND_PORT/);
  assert.equal(run('envoy-proxy', '--other').status, 2);
});
