/** How far the issuer's clock is from the pod's. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { IdpAnswer } from '../../../../runtime/oauth/fetch.ts';
import { createClockSkew } from '../../../../runtime/sidecar/facts/clock-skew.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { now, nowSeconds, tokenWith } from '../outbound/fixtures.ts';

const url = 'https://idp.example/token';
const nowMs = now.getTime();
const issued = (seconds: number) =>
  Buffer.from(JSON.stringify({ access_token: tokenWith({ iat: nowSeconds + seconds }) }));

const rows: readonly (readonly [what: string, told: Partial<IdpAnswer>, skewMs: number | undefined, asked?: string])[] =
  [
    ['a Date from while the pod waited is no skew', { dateMs: nowMs + 2_000 }, 0],
    ['a later Date counts from the answer', { dateMs: nowMs + 63_000 }, 60_000],
    ['an earlier Date counts from the question', { dateMs: nowMs - 60_000 }, -60_000],
    ['without a Date, a new token tells the time', { body: issued(-40) }, -40_000],
    ['a Date comes before a token, which may be dated back', { dateMs: nowMs, body: issued(-300) }, 0],
    ['an answer with neither tells nothing', {}, undefined],
    ["another server's clock is not the issuer's", { dateMs: nowMs }, undefined, 'https://other.example/token'],
  ];

for (const [what, told, skewMs, asked = url] of rows) {
  test(what, async () => {
    const clock = fakeClock(now);
    const skew = createClockSkew(clock);
    const ask = async (): Promise<IdpAnswer> => {
      await clock.advance(3_000);
      return { kind: 'answer', status: 200, retryAfterSeconds: undefined, body: Buffer.from('{}'), ...told };
    };
    await skew.watched({ ask, close: () => Promise.resolve() }, url).ask({ method: 'GET', url: asked, timeoutMs: 1 });
    assert.equal(skew.ms(), skewMs);
  });
}
