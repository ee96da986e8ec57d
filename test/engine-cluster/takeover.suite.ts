/** A new leader decides on lists made after it acquired the lease, never on a lagging watch. */

import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import type { Cache } from '../../runtime/engine/cache/cache.ts';
import type { Manager } from '../../runtime/engine/controller/manager.ts';
import type { Controller, LeaderTask, Watch } from '../../runtime/engine/types.ts';
import { type ConfigMap, configMap, configMaps, eventually, makeNamespace } from '../support/engine-bed.ts';
import { widgetController } from '../support/widget.ts';
import {
  bed,
  connect,
  direct,
  electionOf,
  faultProxy,
  hourMs,
  kind,
  make,
  namespace,
  newManager,
  proxy,
  put,
  runs,
  stopLeader,
  target,
  watchOf,
  whereStreamed,
} from './bed.ts';

/** A controller of nothing but what it reads. */
const idle: Controller = {
  name: 'idle',
  fieldManager: 'idle',
  primary: { id: 'idle-widgets', kind },
  triggers: [],
  wakeOn: 'any',
  observe: () => Promise.resolve({}),
  decide: () => ({}),
};

const paint = (name: string) => widgetController({ kind, namespace, name, fieldManager: 'painter' });
const colorOf = async () => (await target('t')).metadata.labels?.['color'];
const setColor = (color: string) => direct.client.mergePatch({ kind, namespace, name: 'w' }, { spec: { color } });

/** A manager whose writes go straight to the API server, whatever happens to its cache. */
const replica = (name: string, cache: Cache) => newManager({ cache, election: electionOf(name) }, direct);

async function startLeader(): Promise<Manager> {
  const manager = replica('former', direct.newCache());
  manager.addController(paint('former'));
  await manager.start();
  await eventually(async () => assert.equal(await colorOf(), 'red'));
  return manager;
}

/** A replica whose watch of widgets is dead. Without HTTP/2 each watch has its own connection, and only the idle timer notices. */
async function laggingReplica() {
  const network = await faultProxy();
  const cache = connect(network, { allowH2: false }).newCache();
  const next = replica('next', cache);
  const controller = paint('next');
  next.addController(controller);
  await cache.synced(controller.primary);
  network.silence();
  return {
    next,
    widgets: controller.primary as Watch,
    cachedColor: () => cache.list(controller.primary)[0]?.spec.color,
  };
}

/** The colors the target takes from now on. */
async function colorsOfTarget(): Promise<readonly string[]> {
  const cache = direct.newCache();
  const watch = watchOf({ name: 't' });
  await cache.synced(watch);
  const colors: string[] = [];
  cache.subscribe(watch, ({ now }) => {
    const color = now?.metadata.labels?.['color'] ?? '';
    if (color !== colors.at(-1)) colors.push(color);
  });
  return colors;
}

describe('a new leader whose cache is old', () => {
  beforeEach(async () => {
    await put('t');
    await make('w', 't');
  });

  test('one watch has fallen silent: what the former leader wrote meanwhile is not undone', async () => {
    const former = await startLeader();
    const { next, cachedColor } = await laggingReplica();
    await next.start();
    const colors = await colorsOfTarget();
    await setColor('blue');
    await eventually(async () => assert.equal(await colorOf(), 'blue'));
    assert.equal(cachedColor(), 'red', 'the watch lags');
    await stopLeader(former, 'former');
    await eventually(() => runs(next));
    await setColor('green');
    await eventually(() => assert.equal(colors.at(-1), 'green'));
    assert.deepEqual(colors, ['red', 'blue', 'green']);
  });

  test('a task starts only with the Lease, on lists made since, and stops before the Lease is given back', async () => {
    const former = await startLeader();
    const { next, cachedColor, widgets } = await laggingReplica();
    const seen: unknown[] = [];
    const start: LeaderTask['start'] = ({ isLeading }) => {
      seen.push(cachedColor());
      return () => seen.push(isLeading());
    };
    next.addTask({ name: 'look', reads: [widgets], optional: [], start });
    await next.start();
    await setColor('blue');
    await stopLeader(former, 'former');
    await eventually(() => seen.length > 0);
    await next.stop();
    assert.deepEqual(seen, ['blue', true]);
  });

  test('the connection of all its watches has fallen silent: it takes another at once', async () => {
    const former = await startLeader();
    const network = await faultProxy();
    const cache = connect(network, { pingMs: hourMs }).newCache({ timings: { answerMs: hourMs, idleMs: hourMs } });
    const next = replica('next', cache);
    next.addController(paint('next'));
    await next.start();
    network.silence();
    await setColor('blue');
    await eventually(async () => assert.equal(await colorOf(), 'blue'));
    await stopLeader(former, 'former');
    await eventually(() => runs(next));
    await setColor('green');
    await eventually(async () => assert.equal(await colorOf(), 'green'));
  });

  test('a watch that cannot be read again keeps its own controllers waiting, and is read from meanwhile', async () => {
    const former = await startLeader();
    const cache = bed.newCache();
    const next = replica('next', cache);
    const painter = paint('next');
    next.addController(painter);
    const plain: Watch<ConfigMap> = { id: 'plain', kind: configMaps, namespace, name: 't' };
    next.addController({ ...idle, primary: plain });
    await next.start();
    const end = proxy.rule(({ url }) => (url.includes(`/${kind.plural}`) ? { status: 503 } : undefined));
    await stopLeader(former, 'former');
    await eventually(() => next.health().controllers[1]?.state === 'running');
    const [waiting] = next.health().controllers;
    assert.equal(waiting?.state, 'waiting');
    assert.match(waiting.reason ?? '', /next-widgets/);
    assert.equal(cache.list(painter.primary).length, 1);
    end();
    await eventually(() => runs(next));
  });

  test('one namespace of an optional watch is refused: the others are read again first', whereStreamed, async () => {
    const refused = await makeNamespace(direct.client, `${namespace}-refused`);
    const former = await startLeader();
    const next = replica('next', bed.newCache({ namespaces: [namespace, refused] }));
    const maps: Watch = { id: 'optional', kind: configMaps, metadataOnly: true };
    next.addController({ ...idle, reads: [maps], optional: [maps] });
    proxy.rule(({ url }) =>
      url.includes(`/${refused}/`) && url.includes('/configmaps') ? { status: 403 } : undefined,
    );
    await next.start();
    assert.equal(next.health().controllers[0]?.state, 'standby');
    let asked = 0;
    const end = proxy.rule(({ url }) => {
      if (!url.includes(`/${namespace}/configmaps`)) return undefined;
      asked += 1;
      return { status: 503 };
    });
    await stopLeader(former, 'former');
    await eventually(() => asked > 1);
    assert.equal(next.health().controllers[0]?.state, 'waiting');
    end();
    await eventually(() => runs(next));
  });

  test('a hint that cannot be read again keeps nothing waiting', async () => {
    const former = await startLeader();
    const next = replica('next', bed.newCache());
    const maps: Watch = { id: 'hint', kind: configMaps, namespace, metadataOnly: true };
    next.addController({ ...idle, reads: [maps], hints: [maps] });
    await next.start();
    proxy.rule(({ url }) => (url.includes('/configmaps') ? { status: 503 } : undefined));
    await stopLeader(former, 'former');
    await eventually(() => runs(next));
  });

  test('there is no lease, since somebody deleted it: what its holder wrote is not undone', async () => {
    const { next } = await laggingReplica();
    await setColor('blue');
    const colors = await colorsOfTarget();
    await next.start();
    await eventually(() => runs(next));
    await eventually(() => assert.equal(colors.at(-1), 'blue'));
    assert.deepEqual(colors, ['', 'blue']);
  });
});

describe('a view that must not be older', () => {
  for (const streamLists of [true, false]) {
    test(
      `lists ${streamLists ? 'streamed' : 'in pages'}: one more for each namespace, none where it is new enough`,
      whereStreamed,
      async () => {
        await put('t');
        const other = await makeNamespace(direct.client, `${namespace}-other`);
        const cache = bed.newCache({ namespaces: [namespace, other], streamLists });
        const watch: Watch<ConfigMap> = { id: 'maps', kind: configMaps, metadataOnly: true };
        const views = () =>
          proxy.requests.filter(({ url }) => url.includes('/configmaps') && !url.includes('resourceVersion='));
        await cache.synced(watch);
        assert.equal(views().length, 2);
        const sinceMs = bed.clock.monotonicMs();
        assert.equal(cache.isFresh(watch, sinceMs), false);
        const twice = [cache.fresh(watch, sinceMs), cache.fresh(watch, sinceMs)];
        assert.equal(cache.list(watch, { namespace }).length > 0, true, 'it is read from meanwhile');
        await Promise.all(twice);
        await cache.fresh(watch, sinceMs);
        assert.equal(cache.isFresh(watch, sinceMs), true);
        const ofOther = views().filter(({ url }) => url.includes(`/${other}/`));
        assert.deepEqual([views().length, ofOther.length], [4, 2]);
        await direct.client.create(configMaps, configMap(other, 'later'));
        await eventually(() => cache.get(watch, { namespace: other, name: 'later' }) !== undefined);
      },
    );
  }
});
