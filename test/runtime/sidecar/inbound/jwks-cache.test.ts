/** Tests the cache of the issuer's keys through key rotation, invalid responses and outages. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createJwksCache } from '../../../../runtime/sidecar/inbound/jwks-cache.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal, telemetry } from '../../process/fixtures.ts';
import { answer, type Reply, refusesConnections, scriptedIdp } from '../idp/scripted-idp.ts';
import { jwksOf, testKey } from './fixtures.ts';

const [first, second] = [await testKey('k1'), await testKey('k2')];
const url = 'https://idp.example/certs';

async function started(reply: Parameters<typeof scriptedIdp>[0]) {
  const client = scriptedIdp(reply);
  const clock = fakeClock();
  const { log, metrics } = telemetry();
  const jwksCache = createJwksCache({ url, client, clock, metrics, log });
  jwksCache.start();
  await clock.advance(0);
  return { jwksCache, client, clock, metrics };
}

const good = answer(jwksOf(first));

test('the first request waits for the first fetch, until it is aborted', async () => {
  const fetched = Promise.withResolvers<Reply>();
  const { jwksCache, client } = await started(() => fetched.promise);
  const ended = new AbortController();
  const given = Promise.resolve(jwksCache.keys(ended.signal));
  const waiting = Promise.resolve(jwksCache.keys(noSignal));
  ended.abort();
  assert.equal((await given).kind, 'none');
  fetched.resolve(good);
  assert.equal((await waiting).kind, 'held');
  assert.equal(client.asked.length, 1);
});

test('keys are fetched again every five minutes', async () => {
  const { jwksCache, client, clock } = await started(good);
  client.say(answer(jwksOf(second)));
  await clock.advance(300_000);
  assert.equal(client.asked.length, 2);
  jwksCache.stop();
  await clock.advance(900_000);
  assert.equal(client.asked.length, 2);
});

test('the Retry-After of a busy issuer is honoured, for at most five minutes', async () => {
  for (const [retryAfterSeconds, waitMs] of [
    [60, 60_000],
    [86_400, 300_000],
  ] as const) {
    const { jwksCache, client, clock } = await started(answer('', 503, { retryAfterSeconds }));
    await clock.advance(waitMs - 1);
    await jwksCache.refetched(noSignal);
    assert.equal(client.asked.length, 1);
    await clock.advance(1);
    assert.equal(client.asked.length, 2);
  }
});

test('an unknown key causes one fetch per cool-down, however many requests have it', async () => {
  const { jwksCache, client, clock } = await started(good);
  const before = await jwksCache.keys(noSignal);
  client.say(answer(jwksOf(first, second)));
  const all = await Promise.all(Array.from({ length: 50 }, () => jwksCache.refetched(noSignal)));
  assert.equal(client.asked.length, 2);
  assert.ok(all.every(({ keys, isDoubtful }) => keys.kind === 'held' && keys.count === 2 && !isDoubtful));
  const [after] = all;
  assert.ok(before.kind === 'held' && after?.keys.kind === 'held' && before.fingerprint !== after.keys.fingerprint);
  await clock.advance(29_000);
  await jwksCache.refetched(noSignal);
  assert.equal(client.asked.length, 2);
  await clock.advance(1_000);
  await jwksCache.refetched(noSignal);
  assert.equal(client.asked.length, 3);
});

test('in an outage the keys are used for an hour, and then no token can be checked until it ends', async () => {
  const { jwksCache, client, clock } = await started(good);
  client.say(refusesConnections);
  await clock.advance(3_599_000);
  assert.equal((await jwksCache.keys(noSignal)).kind, 'held');
  assert.equal((await jwksCache.refetched(noSignal)).isDoubtful, true);
  assert.match(
    jwksCache.degraded() ?? '',
    /60 min old and serve for 60 min: https:\/\/idp.example\/certs refuses connections/,
  );
  assert.equal(jwksCache.outage(), undefined);
  await clock.advance(2_000);
  const gone = await jwksCache.keys(noSignal);
  assert.ok(gone.kind === 'none' && gone.retryAfterSeconds >= 1 && gone.retryAfterSeconds <= 30, JSON.stringify(gone));
  assert.match(jwksCache.outage() ?? '', /are older than 60 min.*refuses connections/);
  assert.equal(jwksCache.degraded(), undefined);
  client.say(good);
  await clock.advance(30_000);
  assert.equal((await jwksCache.keys(noSignal)).kind, 'held');
  assert.equal(jwksCache.outage() ?? jwksCache.degraded(), undefined);
});

const nonsense: readonly (readonly [what: string, reply: Reply, why: RegExp])[] = [
  ['a page', answer('<html>busy</html>'), /not valid JSON/],
  ['an empty set', answer('{"keys":[]}'), /no key that can check/],
  ['an error', answer('{}', 500), /status 500/],
  ['a redirect', answer('', 302), /status 302/],
  ['too much', { kind: 'no-answer', reason: 'too-large', why: 'answers with more than 9 bytes' }, /more than 9/],
];

for (const [what, reply, why] of nonsense) {
  test(`${what} instead of keys: the previous keys stay`, async () => {
    const { jwksCache, client, clock } = await started(good);
    client.say(reply);
    await clock.advance(300_000);
    assert.equal((await jwksCache.keys(noSignal)).kind, 'held');
    assert.match(jwksCache.degraded() ?? '', why);
  });
}

test('a pod that starts before its issuer retries at least every six seconds for over a minute', async () => {
  const { client, clock } = await started(refusesConnections);
  for (let round = 0; round < 12; round++) {
    const before = client.asked.length;
    await clock.advance(6_000);
    assert.ok(client.asked.length > before, `no fetch in round ${round}`);
  }
});

test('a failed first fetch is retried within seconds, with back-off, and shows in metrics', async () => {
  const { jwksCache, client, clock, metrics } = await started(refusesConnections);
  assert.deepEqual(await jwksCache.keys(noSignal), { kind: 'none', retryAfterSeconds: 1 });
  assert.match(jwksCache.outage() ?? '', /were never fetched.*refuses connections/);
  await clock.advance(1_000);
  assert.equal(client.asked.length, 2);
  await clock.advance(600_000);
  assert.ok(client.asked.length > 20 && client.asked.length < 60, `${client.asked.length} fetches in ten minutes`);
  const text = await metrics.text();
  assert.match(text, /rossoctl_sidecar_jwks_fetches_total\{result="failure"\} \d+/);
  assert.equal(jwksCache.ageSeconds(), undefined);
});

test('offered keys are used only if there are no fetched ones, and expire an hour after their fetch', async () => {
  const { jwksCache, client, clock } = await started(refusesConnections);
  const inUse = async () => {
    const keys = await jwksCache.keys(noSignal);
    return keys.kind === 'held' ? /k\d(?=")/.exec(keys.text.split('"kid":')[1] ?? '')?.[0] : undefined;
  };
  jwksCache.offer(jwksOf(second).toString(), 3_000_000);
  jwksCache.offer(jwksOf(first).toString(), 3_100_000);
  assert.equal(await inUse(), 'k2', 'an older offer does not replace a newer one');
  await clock.advance(600_001);
  assert.equal(await inUse(), undefined);

  jwksCache.offer(jwksOf(second).toString(), 0);
  client.say(good);
  await clock.advance(30_000);
  client.say(refusesConnections);
  await clock.advance(600_000);
  jwksCache.offer(jwksOf(second).toString(), 0);
  assert.equal(await inUse(), 'k1');
  await clock.advance(3_000_001);
  assert.equal(await inUse(), 'k2');
});
