/** Tests that host lookups are cached, and that their concurrency is limited. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createAddressCheck } from '../../../../runtime/sidecar/outbound/addresses.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal } from '../../process/fixtures.ts';
import { now } from './fixtures.ts';

test('a host’s addresses are cached, and resolved again before a request is rerouted', async () => {
  const clock = fakeClock(now);
  let addresses = ['10.0.0.1'];
  let lookups = 0;
  const checkAddress = createAddressCheck({ clock, resolve: async () => ((lookups += 1), addresses) });
  assert.deepEqual(await checkAddress('svc', '10.0.0.1', noSignal), { kind: 'there' });
  assert.deepEqual(await checkAddress('svc', '::ffff:10.0.0.1', noSignal), { kind: 'there' });
  assert.equal(lookups, 1);
  addresses = ['10.0.0.2'];
  await clock.advance(1_500);
  assert.deepEqual(await checkAddress('svc', '10.0.0.2', noSignal), { kind: 'there' });
  assert.deepEqual(await checkAddress('svc', '10.0.0.9', noSignal), { kind: 'elsewhere', address: '10.0.0.2' });
  assert.equal(lookups, 2);
  await clock.advance(5_000);
  await Promise.all(Array.from({ length: 30 }, async () => checkAddress('svc', '10.0.0.2', noSignal)));
  assert.equal(lookups, 3);
  assert.deepEqual(await checkAddress('10.9.9.9', '10.9.9.9', noSignal), { kind: 'there' });
  assert.deepEqual(await checkAddress('fd00::1', '10.9.9.9', noSignal), { kind: 'elsewhere', address: 'fd00::1' });
  assert.equal(lookups, 3);
});

test('a request that is cancelled stops waiting for its lookup', async () => {
  const checkAddress = createAddressCheck({ clock: fakeClock(now), resolve: () => new Promise(() => undefined) });
  const controller = new AbortController();
  const place = checkAddress('svc', '10.0.0.1', controller.signal);
  controller.abort();
  assert.deepEqual(await place, { kind: 'unknown' });
});

test('abandoned look-ups count against the limit: further names fail until one has ended', async () => {
  const ends: (() => void)[] = [];
  const resolve = (): Promise<string[]> => new Promise((end) => ends.push(() => end(['10.0.0.1'])));
  const checkAddress = createAddressCheck({ clock: fakeClock(now), resolve });
  for (let i = 0; i < 300; i += 1) {
    const gone = new AbortController();
    const place = checkAddress(`name-${i}.evil`, '10.0.0.1', gone.signal);
    gone.abort();
    assert.deepEqual(await place, { kind: 'unknown' });
  }
  assert.equal(ends.length, 256);
  ends[0]?.();
  await new Promise((next) => setImmediate(next));
  const found = checkAddress('svc', '10.0.0.1', new AbortController().signal);
  assert.equal(ends.length, 257);
  ends[256]?.();
  assert.deepEqual(await found, { kind: 'there' });
});
