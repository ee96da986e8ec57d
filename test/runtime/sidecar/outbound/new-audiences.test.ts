/** Tests that token fetches for a newly added audience are retried until it is granted. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { awaitGrants } from '../../../../runtime/sidecar/outbound/new-audiences.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { granted, specFor, tokenWith } from './fixtures.ts';

const unknown: TokenOutcome = { kind: 'misconfigured', code: 'invalid_request', description: 'no such audience' };
const forNew = granted(tokenWith({ aud: ['old', 'new'] }));
const forOld = granted(tokenWith({ aud: 'old' }));
const forbidden: TokenOutcome = { kind: 'refused', status: 403, code: 'access_denied' };
const own = { ...specFor('new'), subject: undefined };

const rows: readonly (readonly [string, TokenSpec, ageMs: number, answers: readonly TokenOutcome[], asked: number])[] =
  [
    ['an exchange for a new audience waits for its grant', specFor('new'), 0, [unknown, unknown, forNew], 3],
    ['so does the agent’s own token', own, 0, [forOld, forNew], 2],
    ['a grant that never comes is waited for five seconds', specFor('new'), 0, [unknown], 6],
    ['after 30 s the audience is not new', specFor('new'), 30_000, [unknown], 1],
    ['another audience does not wait', specFor('old'), 0, [unknown], 1],
    ['nor does a caller who is refused', specFor('new'), 0, [forbidden], 1],
  ];

for (const [name, spec, ageMs, answers, wanted] of rows) {
  test(name, async () => {
    const clock = fakeClock();
    let asked = 0;
    const grants = awaitGrants(async () => answers[asked++] ?? unknown, clock);
    grants.expect(['new']);
    await clock.advance(ageMs);
    const outcome = grants.fetchToken(spec);
    for (let ms = 0; ms <= 5_000; ms += 250) await clock.advance(ms && 250);
    assert.deepEqual([await outcome, asked], [answers.at(-1), wanted]);
  });
}
