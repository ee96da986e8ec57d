/** Tests the token cache: its keys, how long it reuses a token, and how many fetches it makes. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import { createMetrics } from '../../../../runtime/process/metrics.ts';
import { createTokenCache, type TokenCacheOptions } from '../../../../runtime/sidecar/outbound/cache.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import { callersToken, granted, now, nowSeconds, specFor, tokenWith } from './fixtures.ts';

function bed(options: Partial<TokenCacheOptions> = {}) {
  const clock = fakeClock(now);
  const specs: TokenSpec[] = [];
  let next: () => TokenOutcome | Promise<TokenOutcome> = () => granted(`token-${specs.length}`);
  const tokenFor = createTokenCache({
    fetchToken: async (spec) => {
      specs.push(spec);
      return next();
    },
    clientId: () => 'agent-a',
    clock,
    metrics: createMetrics({ process: false }),
    ...options,
  });
  const get = async (spec: TokenSpec) => {
    const outcome = await tokenFor(spec, noSignal);
    return outcome?.kind === 'token' ? outcome.token : outcome?.kind;
  };
  return { get, tokenFor, clock, specs, answers: (it: typeof next) => void (next = it) };
}

test('everything the answer depends on is in the key', async () => {
  let id = 'agent-a';
  const { get, specs } = bed({ clientId: () => id });
  const base = specFor('tool-x');
  const variants: readonly TokenSpec[] = [
    base,
    { ...base, audience: 'tool-y' },
    { ...base, scopes: ['tool-aud', 'more'] },
    { ...base, scopes: ['tool-aud more'] },
    { ...base, tokenUrl: 'https://other.example' },
    { ...base, subject: undefined },
    { ...base, subject: { token: tokenWith({ sub: 'user-2' }), expiresAtMs: (nowSeconds + 300) * 1000 } },
  ];
  const tokens = [];
  for (const variant of variants) tokens.push(await get(variant));
  id = 'agent-b';
  tokens.push(await get(base));
  assert.equal(new Set(tokens).size, variants.length + 1);
  id = 'agent-a';
  assert.equal(await get(base), tokens[0]);
  assert.equal(await get({ ...base, scopes: base.scopes.toReversed() }), tokens[0]);
  assert.equal(specs.length, variants.length + 1);
});

test('waiting requests share one fetch; a cancelled one does not end it', async () => {
  const { tokenFor, specs, answers } = bed();
  let release: () => void = () => undefined;
  answers(() => new Promise((resolve) => (release = () => resolve(granted('shared')))));
  const leaving = new AbortController();
  const left = Promise.resolve(tokenFor(specFor('a'), leaving.signal));
  const waiting = Array.from({ length: 20 }, () => Promise.resolve(tokenFor(specFor('a'), noSignal)));
  leaving.abort();
  assert.equal(await left, undefined);
  release();
  for (const outcome of await Promise.all(waiting)) assert.deepEqual(outcome, granted('shared'));
  assert.equal(specs.length, 1);
});

/** Of a caller whose token outlasts the exchanged one. */
const lasting = { ...specFor('a'), subject: { token: callersToken, expiresAtMs: (nowSeconds + 3_600) * 1000 } };

test('a token that is in use is replaced in the background, so that no call waits', async () => {
  const { get, clock, specs } = bed();
  assert.equal(await get(lasting), 'token-1');
  await clock.advance(47_000);
  assert.equal(await get(lasting), 'token-1');
  assert.equal(specs.length, 1);
  await clock.advance(2_000);
  assert.equal(await get(lasting), 'token-1');
  assert.equal(await get(lasting), 'token-2');
  assert.equal(specs.length, 2);
});

const own = { ...specFor('a'), subject: undefined };

for (const [who, spec, lifeSeconds, minLeftSeconds] of [
  ['a caller whose token lasts', lasting, 300, 240],
  ['a caller whose token lasts no longer', specFor('a'), 300, 240],
  ['a caller, which is reused for a minute at most', lasting, 3_000, 2_940],
  ['a caller', lasting, 10, 8],
  ['the agent itself', own, 300, 240],
  ['the agent itself, which is not fetched more often than needed', own, 7_200, 1_800],
] as const) {
  test(`a token of ${lifeSeconds} s for ${who} is handed on with at least ${minLeftSeconds} s left`, async () => {
    const reuseMs = (lifeSeconds - minLeftSeconds) * 1000;
    for (const [pauseMs, expected] of [
      [reuseMs - 1, 'token-1'],
      [reuseMs, 'token-2'],
    ] as const) {
      const { get, clock, specs, answers } = bed();
      answers(() => granted(`token-${specs.length}`, lifeSeconds));
      await get(spec);
      clock.stall(pauseMs);
      assert.equal(await get(spec), expected);
    }
  });
}

test('a token is not used after the caller’s has expired', async () => {
  const { get, clock, answers } = bed();
  clock.stall(290_000);
  assert.equal(await get(specFor('a')), 'token-1');
  answers(() => ({ kind: 'unavailable', description: '', retryAfterSeconds: 1 }));
  clock.stall(10_000);
  assert.equal(await get(specFor('a')), 'unavailable');
});

test('after an outage, a call gets a new token instead of the one used during the outage', async () => {
  const { get, clock, answers } = bed();
  await get(lasting);
  answers(() => ({ kind: 'unavailable', description: '', retryAfterSeconds: 1 }));
  clock.stall(100_000);
  assert.equal(await get(lasting), 'token-1');
  answers(() => granted('new'));
  clock.stall(15_000);
  assert.equal(await get(lasting), 'new');
});

test('an isolated failure is cached for a second, or as long as the server says', async () => {
  for (const retryAfterSeconds of [undefined, 20]) {
    const { get, clock, specs, answers } = bed();
    answers(() => ({ kind: 'unavailable', description: '', retryAfterSeconds, isIsolated: true }));
    await get(specFor('a'));
    clock.stall((retryAfterSeconds ?? 1) * 1000 - 1);
    await get(specFor('a'));
    assert.equal(specs.length, 1);
    clock.stall(1);
    await get(specFor('a'));
    assert.equal(specs.length, 2);
  }
});

test('a token that cannot be refreshed is used until it expires; a refused one is dropped at once', async () => {
  for (const [kind, expected] of [
    ['unavailable', 'token-1'],
    ['misconfigured', 'token-1'],
    ['refused', 'refused'],
  ] as const) {
    const { get, clock, answers, specs } = bed();
    await get(lasting);
    const failure = { kind, description: '', code: '', status: 401, retryAfterSeconds: 1 } as unknown as TokenOutcome;
    answers(() => failure);
    await clock.advance(220_000);
    for (let i = 0; i < 10; i++) await get(lasting);
    assert.equal(await get(lasting), expected);
    assert.equal(specs.length, 2, 'and is not asked for at each call');
    await clock.advance(50_000);
    assert.equal(await get(lasting), kind);
  }
});

test('a refusal is cached for seconds, an outage not at all, and a token without a lifetime is not reused', async () => {
  const { get, clock, answers, specs } = bed();
  answers(() => ({ kind: 'refused', status: 401, code: 'invalid_grant' }));
  for (let i = 0; i < 5; i++) assert.equal(await get(specFor('a')), 'refused');
  assert.equal(specs.length, 1);
  await clock.advance(5_001);
  await get(specFor('a'));
  assert.equal(specs.length, 2);
  answers(() => ({ kind: 'unavailable', description: '', retryAfterSeconds: 1 }));
  for (let i = 0; i < 3; i++) await get(specFor('b'));
  assert.equal(specs.length, 5);
  answers(() => ({ kind: 'token', token: 'x', lifeSeconds: undefined }));
  for (let i = 0; i < 3; i++) await get(specFor('c'));
  assert.equal(specs.length, 8);
});

test('concurrent fetches and the cache’s size are bounded', async () => {
  const { tokenFor, answers, specs } = bed({ maxFetches: 3 });
  answers(() => new Promise(() => undefined));
  for (let i = 0; i < 3; i++) void tokenFor(specFor(`a${i}`), noSignal);
  assert.deepEqual(await tokenFor(specFor('a4'), noSignal), {
    kind: 'unavailable',
    description: 'too many tokens are being fetched at once',
    retryAfterSeconds: 1,
  });
  assert.equal(specs.length, 3);
  const small = bed({ maxCharacters: 1_000 });
  for (let i = 0; i < 10; i++) await small.get(specFor(`a${i}`));
  await small.get(specFor('a9'));
  assert.equal(small.specs.length, 10);
  await small.get(specFor('a0'));
  assert.equal(small.specs.length, 11);
});
