/** What the containers beside the bundled Keycloak decide: readiness, a restart of the server, and the fate of a half-made database. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { ProviderError } from '../../../runtime/oauth/admin-session.ts';
import {
  beginEmbeddedDatabase,
  keepEmbeddedDatabase,
} from '../../../runtime/operator/keycloak-pod/embedded-database.ts';
import { createRealmMonitor } from '../../../runtime/operator/keycloak-pod/monitor.ts';
import { memoryLog } from '../../support/engine-bed.ts';
import { fakeClock } from '../../support/fake-clock.ts';

const log = memoryLog();

function monitorBed() {
  const world = { server: 'up' as 'down' | 'silent' | 'busy' | 'up', hasRealm: false, failsWith: 0, surveys: 0 };
  const published: string[] = [];
  const clock = fakeClock();
  const read = () => {
    const answer = {
      kind: 'answer',
      status: world.failsWith,
      retryAfterSeconds: undefined,
      body: Buffer.alloc(0),
    } as const;
    if (world.failsWith > 0) throw new ProviderError('GET', answer, 'fails');
    return world.hasRealm;
  };
  const monitor = createRealmMonitor(
    {
      serverState: async () => world.server,
      exists: async () => read(),
      prepare: async () => {
        const isChanged = !read();
        Object.assign(world, { hasRealm: true, surveys: world.surveys + 1 });
        return { isUsable: true, isChanged, problem: '' };
      },
      trustProblem: async () => '',
      publish: async (key, value) => void (key === 'preparedAt' && published.push(value)),
    },
    log,
    clock,
  );
  const run = async (looks: number) => {
    for (let look = 0; look < looks; look++) await clock.advance(await monitor.check());
    return { isReady: monitor.isReady(), needsRestart: monitor.needsRestart() };
  };
  return { world, published, run };
}

test('the pod is ready once the realm is prepared, and then neither surveys nor wakes the operator at each look', async () => {
  const { world, published, run } = monitorBed();
  world.server = 'busy';
  assert.deepEqual([(await run(3)).isReady, published], [false, []]);
  world.server = 'up';
  assert.deepEqual([(await run(20)).isReady, world.surveys, published.length], [true, 1, 1]);
  await run(60);
  assert.deepEqual([world.surveys, published.length], [2, 1]);
});

test('a lost realm is created at the next look, and the operator is told', async () => {
  const { world, published, run } = monitorBed();
  await run(1);
  world.hasRealm = false;
  await run(1);
  assert.equal(world.hasRealm, true);
  assert.equal(new Set(published).size, 2);
});

test('repeated server errors ask for a restart until it has happened, even if another replica has made the tables meanwhile', async () => {
  const { world, run } = monitorBed();
  await run(1);
  world.failsWith = 500;
  assert.equal((await run(4)).needsRestart, false);
  assert.equal((await run(1)).needsRestart, true);
  world.failsWith = 0;
  assert.equal((await run(5)).needsRestart, true);
  world.server = 'down';
  assert.deepEqual(await run(1), { isReady: false, needsRestart: false });
});

test('an overloaded server and a database that is down cause no restart, but two minutes of silence do', async () => {
  const { world, run } = monitorBed();
  await run(1);
  world.failsWith = 503;
  assert.deepEqual(await run(10), { isReady: true, needsRestart: false });
  world.server = 'busy';
  assert.equal((await run(300)).needsRestart, false);
  world.server = 'silent';
  assert.equal((await run(200)).needsRestart, false);
  assert.equal((await run(50)).needsRestart, true);
});

test('only a database whose first start never finished is discarded', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'embedded-'));
  t.after(() => rmSync(dir, { recursive: true }));
  const databases = () => readdirSync(dir).filter((name) => name.endsWith('.db'));
  await beginEmbeddedDatabase(log, dir);
  writeFileSync(join(dir, 'keycloakdb.mv.db'), 'half');
  await beginEmbeddedDatabase(log, dir);
  assert.deepEqual(databases(), []);
  writeFileSync(join(dir, 'keycloakdb.mv.db'), 'whole');
  await keepEmbeddedDatabase(dir);
  await beginEmbeddedDatabase(log, dir);
  assert.deepEqual(readdirSync(dir), ['keycloakdb.mv.db']);
});
