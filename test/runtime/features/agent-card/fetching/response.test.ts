/** Redirects that lead away from the agent are not followed. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nextStepOf } from '../../../../../runtime/features/agent-card/fetching/response.ts';
import { endpoint } from '../card-fixtures.ts';

const newPath = '/.well-known/agent-card.json';

for (const [what, location, shown] of [
  ['a redirect to the cloud’s metadata', 'http://169.254.169.254/latest/meta-data', 'http://169.254.169.254'],
  ['a redirect to another port of its Service', 'http://weather.team1.svc:1/', 'http://weather.team1.svc:1'],
  ['a redirect to TLS', `https://${endpoint.host}/`, `https://${endpoint.host}`],
  ['a redirect to a host that only begins like its own', `http://${endpoint.host}@evil/`, 'http://evil'],
  ['a redirect to no URL', 'http://[::', 'http://[::'],
])
  test(`${what} is refused`, () => {
    const request = { endpoint, path: newPath, isVersioned: true, isConditional: false };
    const refusal = { kind: 'failed', reason: 'Redirected', cause: `redirects to ${shown}, which is not followed` };
    for (const code of [301, 302, 308]) assert.deepEqual(nextStepOf(request, code, location), refusal);
  });
