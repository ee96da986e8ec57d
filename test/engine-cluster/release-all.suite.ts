/** The objects that remain after `releaseAll`, and watches that wait for their CRD. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Controller, Watch } from '../../runtime/engine/types.ts';
import { configMaps, eventually, metric, waitTimeoutMs } from '../support/engine-bed.ts';
import { finalizer, installWidgets, widgetController, widgetKind } from '../support/widget.ts';
import { bed, direct, hourMs, kind, make, namespace, newManager, proxy, runs } from './bed.ts';

const missing: Watch = { id: 'missing', kind: widgetKind('absents') };

async function managerWith(controller: Partial<Controller>, namespaces?: readonly string[]) {
  const manager = newManager({ cacheOptions: { namespaces } });
  manager.addController({ ...(widgetController({ kind, namespace }) as Controller), ...controller });
  await manager.start();
  await eventually(() => manager.health().isReady);
  return manager;
}

describe('releaseAll', () => {
  test('the objects of a controller that still waits count as unreleased', async () => {
    await make('w', 't', [finalizer]);
    const manager = await managerWith({ reads: [missing] });
    assert.equal(manager.health().controllers[0]?.state, 'waiting');
    assert.equal(await manager.releaseAll(300), 1);
  });

  test('also where one namespace of two is refused', async () => {
    await make('w', 't', [finalizer]);
    const refused = `${namespace}-refused`;
    proxy.rule(({ url }) => (url.includes(`/${refused}/`) ? { status: 403 } : undefined));
    const primary: Watch = { id: 'in-both', kind };
    const manager = await managerWith({ primary, triggers: [], reads: [missing] }, [namespace, refused]);
    assert.equal(await manager.releaseAll(300), 1);
  });

  test('a controller without a finalizer is done when its keys are, not when they wait to be tried again', async () => {
    await make('w', 't');
    let fails = true;
    const observe = () => (fails ? Promise.reject(new Error('not yet')) : Promise.resolve({}));
    const manager = await managerWith({ finalizer: undefined, observe });
    await eventually(() => runs(manager));
    assert.equal(await manager.releaseAll(400), 1);
    fails = false;
    assert.equal(await manager.releaseAll(waitTimeoutMs), 0);
  });

  test('with nothing to hold it is over at once, also where a kind is not served', async () => {
    const manager = await managerWith({ reads: [missing] });
    assert.equal(await manager.releaseAll(waitTimeoutMs), 0);
  });
});

test('a watch that was refused retries on retryNow, which also resets its back-off', async () => {
  const late = widgetKind('lates');
  const cache = bed.newCache({ timings: { backOff: { baseMs: hourMs, capMs: hourMs, jitter: 0 } }, random: () => 0 });
  const watch: Watch = { id: 'lates', kind: late };
  cache.start(watch);
  const failures = () => bed.log.lines.map(({ fields }) => fields['failures']);
  await eventually(() => assert.deepEqual(failures(), [1]));
  cache.retryNow();
  await eventually(() => assert.deepEqual(failures(), [1, 1]));
  await installWidgets(direct.client, late);
  cache.retryNow();
  await eventually(() => assert.equal(cache.state(watch).phase, 'synced'));
});

test('a watch that is refused asks when another has been answered, and neither warns again nor asks more often for it', async () => {
  const timings = { backOff: { baseMs: 50, capMs: 600_000, jitter: 0 }, healthyMs: hourMs };
  const cache = bed.newCache({ timings, random: () => 0 });
  cache.start({ id: 'nevers', kind: widgetKind('nevers') });
  const refused = () => metric(bed, 'watch_restarts_total{watch="nevers",cause="404"}');
  await eventually(async () => assert.ok((await refused()) >= 6));
  for (const id of ['one', 'two', 'three']) {
    const before = await refused();
    await cache.synced({ id, kind: configMaps, namespace });
    await eventually(async () => assert.ok((await refused()) > before));
  }
  const lines = bed.log.lines.filter(({ fields }) => fields['watch'] === 'nevers');
  const failures = lines.map(({ fields }) => fields['failures']);
  assert.deepEqual(
    failures,
    failures.map((_, index) => index + 1),
  );
  assert.deepEqual(
    lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields['failures']),
    [1, 3],
  );
});
