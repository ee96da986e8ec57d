/** What `rossoctl config diff` says when a port of a pod cannot be forwarded. */

import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import { dirname } from 'node:path';
import test from 'node:test';
import { fetchThroughKubectl } from '../../../runtime/cli/config/port-forward.ts';
import { scratch } from '../../runtime/cli/scratch.ts';

test('the runtime class of a sandboxed pod is named as the likely cause', async () => {
  const kubectl = scratch().file('kubectl', '#!/bin/sh\necho "connection refused" >&2\nexit 1\n');
  chmodSync(kubectl, 0o755);
  const fetched = (runtimeClass?: string) => {
    const { PATH } = process.env;
    // The program is looked up before the call returns, so no other test of this process sees the change.
    process.env['PATH'] = dirname(kubectl);
    const page = { namespace: 'team1', pod: 'a', port: 9901, path: '/settings', runtimeClass };
    const answer = fetchThroughKubectl({ values: new Map() } as never, page);
    process.env['PATH'] = PATH;
    return answer;
  };
  await assert.rejects(fetched('gvisor'), /connection refused\. The likely cause is its runtime class gvisor/);
  await assert.rejects(fetched(), /cannot be asked: connection refused$/);
});
