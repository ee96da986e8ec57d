/** Tests when JWT-SVIDs are cached and renewed. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createJwtCache, type JwtAnswer } from '../../../../runtime/sidecar/spiffe/jwt-cache.ts';
import type { JwtSvid } from '../../../../runtime/sidecar/spiffe/jwt-svid.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { id } from './answers.ts';

const lifeMs = 300_000;

/**
 * Creates a cache with a fake SPIRE agent that numbers its tokens. A test can replace `answer`, and `asked` records the
 * requests.
 */
function bed() {
  const clock = fakeClock();
  const asked: string[] = [];
  const agent = {
    owner: id as string | undefined,
    answer: (): JwtSvid | string => ({
      token: `t${asked.length}`,
      spiffeId: id,
      expires: clock.now().getTime() + lifeMs,
    }),
    delay: Promise.resolve(),
  };
  const ask = async (audiences: readonly string[]) => {
    asked.push(audiences.join('+'));
    await agent.delay;
    return agent.answer();
  };
  return { clock, asked, agent, get: createJwtCache({ clock, ask, owner: () => agent.owner }) };
}

const tokenOf = (answer: JwtAnswer) => ('unavailable' in answer ? answer.unavailable : answer.token);

test('a token is cached for half its lifetime; then it is still returned while the next is fetched', async () => {
  const { clock, asked, get } = bed();
  assert.equal(tokenOf(await get(['a'])), 't1');
  clock.stall(lifeMs / 2 - 1);
  assert.equal(tokenOf(await get(['a'])), 't1');
  assert.deepEqual(asked, ['a']);
  clock.stall(1);
  assert.equal(tokenOf(await get(['a'])), 't1');
  await clock.advance(0);
  assert.equal(tokenOf(await get(['a'])), 't2');
  assert.deepEqual(asked, ['a', 'a']);
});

test('no token is five minutes old while the agent has a newer one, however rarely it is used', async () => {
  for (const stepMs of [1_000, 310_000]) {
    const { clock, agent, get } = bed();
    const answer = agent.answer;
    const now = () => clock.now().getTime();
    agent.answer = () => ({ ...(answer() as JwtSvid), issued: now(), expires: now() + 3_600_000 });
    for (let ms = 0; ms < 1_000_000; ms += stepMs) {
      const got = await get(['a']);
      assert.ok('token' in got && now() - (got.issued ?? 0) < 300_000, `after ${ms} ms`);
      clock.stall(stepMs);
    }
  }
});

test('an old token that the agent repeats is still used, and asked about every 15 seconds', async () => {
  const { clock, asked, agent, get } = bed();
  const now = clock.now().getTime();
  agent.answer = () => ({ token: 'old', spiffeId: id, issued: now - 600_000, expires: now + 3_000_000 });
  for (let seconds = 0; seconds < 60; seconds += 1) {
    assert.equal(tokenOf(await get(['a'])), 'old');
    clock.stall(1_000);
  }
  assert.equal(asked.length, 4);
});

test('concurrent calls share one request', async () => {
  const { asked, get } = bed();
  const answers = await Promise.all(Array.from({ length: 50 }, () => get(['a'])));
  assert.deepEqual([new Set(answers.map(tokenOf)).size, asked.length], [1, 1]);
});

test('audiences are a set: their order makes no other token, another audience does', async () => {
  const { asked, get } = bed();
  await get(['a', 'b']);
  await get(['b', 'a']);
  await get(['a']);
  assert.deepEqual(asked, ['a+b', 'a']);
});

test('while the agent fails, the cached token is used until it expires, and the agent is retried once a second', async () => {
  const { clock, asked, agent, get } = bed();
  await get(['a']);
  agent.answer = () => 'the agent is away';
  clock.stall(lifeMs / 2);
  for (let i = 0; i < 10; i += 1) {
    assert.equal(tokenOf(await get(['a'])), 't1');
    await clock.advance(100);
  }
  assert.equal(asked.length, 2);
  clock.stall(lifeMs / 2);
  assert.equal(tokenOf(await get(['a'])), 'the agent is away');
  assert.equal(tokenOf(await get(['a'])), 'the agent is away');
  assert.equal(asked.length, 3);
});

test('a token that arrives after the timeout is used for later calls', async () => {
  const { clock, agent, get } = bed();
  await get(['a']);
  const { promise, resolve } = Promise.withResolvers<void>();
  agent.delay = promise;
  clock.stall(lifeMs / 2);
  assert.equal(tokenOf(await get(['a'])), 't1');
  clock.stall(lifeMs / 2);
  const late = get(['a']);
  resolve();
  assert.equal(tokenOf(await late), 't2');
});

test('tokens of a previous identity are not returned', async () => {
  const { agent, get } = bed();
  assert.equal(tokenOf(await get(['a'])), 't1');
  agent.owner = `${id}2`;
  assert.equal(tokenOf(await get(['a'])), 't2');
});

test('the number of cached audiences is bounded: the least recently used is evicted', async () => {
  const { asked, get } = bed();
  for (let i = 0; i < 64; i += 1) await get([`a${i}`]);
  await get(['a0']);
  await get(['one more']);
  await get(['a0']);
  assert.equal(asked.length, 65);
  await get(['a1']);
  assert.equal(asked.length, 66);
});

const refused: readonly (readonly string[])[] = [
  [],
  [''],
  ['a'.repeat(2049)],
  Array.from({ length: 17 }, (_, at) => `a${at}`),
];
for (const audiences of refused) {
  test(`${audiences.length} audiences, the first of ${audiences[0]?.length ?? 0} characters, are not requested`, async () => {
    const { asked, get } = bed();
    assert.match(tokenOf(await get(audiences)), /1 to 16 audiences of at most 2048 characters/);
    assert.deepEqual(asked, []);
  });
}
