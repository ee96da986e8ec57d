import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { eventually } from '../support/engine-bed.ts';
import { eventKind } from '../support/events.ts';
import {
  bed,
  connect,
  direct,
  faultProxy,
  frozenClock,
  hourMs,
  kind,
  make,
  namespace,
  pass,
  put,
  ready,
  running,
  wake,
  writes,
} from './bed.ts';

describe('a controller under load', () => {
  test('the same event in each of a hundred passes is one event', async () => {
    await put('t');
    const event = { type: 'Normal', reason: 'Painted', action: 'Paint', note: 'x'.repeat(2_000) } as const;
    const manager = await running({ plan: () => ({ events: [event] }) });
    await make('w', 't');
    await ready('w');
    for (let i = 0; i < 100; i += 1) wake(manager, 'w');
    await pass(manager, 'w', 20);
    await eventually(async () => {
      const { items } = await direct.client.list(eventKind, { namespace });
      assert.equal(items.length, 1);
      assert.equal(items[0]?.regarding?.name, 'w');
    });
    assert.ok(writes().filter(({ url }) => url.includes('/events')).length <= 2);
  });

  test('a pass that still sees the state before its own writes waits for the cache and repeats nothing', async () => {
    await put('t');
    const lag = await faultProxy();
    const onObserve = () => lag.set({ mode: 'black-hole' });
    const manager = await running({ onObserve }, { cache: connect(lag).newCache(), clock: frozenClock });
    await make('w', 't');
    await ready('w');
    await pass(manager, 'w', 20);
    assert.equal(writes().length, 3);
  });

  test('a pass that hangs is given up at its deadline, its signal aborted, and tried again', async () => {
    await put('t');
    const { promise, resolve } = Promise.withResolvers<void>();
    let passesBegun = 0;
    await running({ onObserve: () => (++passesBegun === 1 ? promise : undefined) }, { reconcileMs: 300 });
    await make('w', 't');
    await ready('w');
    assert.ok(passesBegun > 1);
    const line = bed.log.lines.find(({ fields }) => fields['key'] === `${namespace}/w`);
    assert.match(String(line?.fields['reason']), /not finished within 300 ms/);
    resolve();
  });

  test('a stop lets the pass under way finish and begins no other; one that hangs is cut off', async () => {
    await put('t');
    let begun = 0;
    let gate = Promise.withResolvers<void>();
    const onObserve = () => {
      begun += 1;
      return gate.promise;
    };
    const first = await running({ onObserve }, { drainMs: hourMs });
    await make('w', 't');
    await eventually(() => begun === 1);
    wake(first, 'w');
    const stopped = first.stop();
    gate.resolve();
    await stopped;
    await ready('w');
    assert.equal(begun, 1);

    gate = Promise.withResolvers<void>();
    const second = await running({ onObserve }, { drainMs: 200, reconcileMs: hourMs });
    await eventually(() => begun === 2);
    await second.stop();
  });

  test('forty at once are all done, four at a time, each with two requests', async () => {
    await put('t');
    let active = 0;
    let most = 0;
    const onObserve = async () => {
      most = Math.max(most, (active += 1));
      await eventually(() => most >= 4);
      active -= 1;
    };
    await Promise.all(Array.from({ length: 40 }, (_, i) => make(`w${i}`, 't')));
    await running({ onObserve, plan: () => ({ apply: [] }) }, { clock: frozenClock });
    await eventually(() => writes().length >= 80);
    const all = () => direct.client.list(kind, { namespace });
    await eventually(async () => (await all()).items.every(({ status }) => status?.conditions[0]?.status === 'True'));
    assert.equal(most, 4);
    assert.equal(writes().length, 80);
  });
});
