/** A realm as a whole: registration, retries, corrections, rotation and expiry, against a provider in memory. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { RegistrationFailure } from '../../../../runtime/features/client-registration/failure.ts';
import type { EnsuredClient } from '../../../../runtime/features/client-registration/provider.ts';
import type { Registration } from '../../../../runtime/features/client-registration/registration.ts';
import { registrationOf } from './fixtures.ts';
import { realmBed, resyncMs } from './realm-bed.ts';

const agent = registrationOf('a/x');
const [hourMs, dayMs] = [3_600_000, 86_400_000];

/** A realm in which the clients of `registrations` have just been created. */
async function registered(...registrations: readonly Registration[]) {
  const bed = realmBed();
  const { realm, world } = bed;
  for (const each of registrations) realm.add(each);
  await bed.pass();
  world.reads.length = 0;
  return {
    ...bed,
    events: () => realm.report(agent)?.events.map(({ type, reason }) => `${type} ${reason}`),
    notes: () => realm.report(agent)?.client?.notes.join(' ') ?? '',
    edit: (fields: Partial<EnsuredClient>) =>
      world.clients.set('a/x', { ...(world.clients.get('a/x') as EnsuredClient), ...fields }),
  };
}

test('the Secret is written before the client, and the AgentRuntime is woken with the result', async () => {
  const { realm, world, clock, pass } = realmBed();
  realm.add(agent);
  assert.deepEqual([realm.report(agent)?.waitingMs, realm.counts().pending], [0, 1]);
  assert.deepEqual(await pass(), ['Secret s1', 'client a/x []']);
  assert.deepEqual([world.woken, world.reads], [['x'], ['list']]);
  const { client, issuer, isSecretNew, waitingMs } = realm.report(agent) ?? {};
  assert.deepEqual([client?.clientId, issuer, isSecretNew, waitingMs], ['a/x', 'issuer', true, undefined]);
  assert.equal(realm.report(agent)?.isSecretNew, false);
  assert.deepEqual(realm.counts(), { registered: 1, pending: 0, failed: 0, orphaned: 0, queued: 0, paused: 0 });
  realm.stop();
  assert.equal(clock.timers, 0);
});

test('a few new clients are looked up one by one, and many share one listing', async () => {
  const { realm, world, pass } = await registered();
  realm.add(agent);
  await pass();
  for (let i = 0; i < 11; i += 1) realm.add(registrationOf(`b/${i}`));
  await pass();
  assert.deepEqual([world.reads, realm.counts().registered], [['a/x', 'list'], 12]);
});

test('only a change of the desired client, or a request for a check, causes a request', async () => {
  const { realm, world, pass } = await registered(agent);
  realm.add({ ...agent, revision: '2' });
  await pass();
  realm.add({ ...agent, checkRequest: '1' });
  await pass();
  realm.add({ ...agent, checkRequest: '1', hasLongTasks: true });
  await pass();
  assert.deepEqual(world.reads, ['a/x closely', 'a/x']);
});

test('an audience is granted when its client appears, and withdrawn even while the realm is paused', async () => {
  const { realm, world, pass } = await registered({ ...agent, audiences: ['a/tool'] });
  realm.add(registrationOf('a/tool'));
  assert.deepEqual(await pass(), ['Secret s2', 'client a/tool []', 'client a/x [a/tool]']);
  world.errorOf = (_, identity) =>
    identity === 'a/bad' ? new RegistrationFailure('RightMissing', 'No.', 'realm') : undefined;
  realm.add(registrationOf('a/bad'));
  await pass();
  realm.add(registrationOf('a/tool', { callers: [] }));
  assert.deepEqual([await pass(), realm.counts().paused], [['client a/x []'], 1]);
});

test('a client without a workload loses a withdrawn audience at once, and is removed later', async () => {
  const caller = { ...agent, audiences: ['a/tool'] };
  const { realm, pass } = await registered(registrationOf('a/tool'), caller);
  assert.equal(realm.remove(caller), 's2');
  realm.add(registrationOf('a/tool', { callers: [] }));
  assert.deepEqual([await pass(), realm.report(caller)], [['revoke a/x [a/tool]'], undefined]);
  assert.ok(!(await pass(resyncMs)).includes('remove a/x'));
  assert.ok((await pass(resyncMs)).includes('remove a/x'));
});

for (const [reason, attemptsIn100Seconds, secretOfSuccessor] of [
  ['ClientPending', 7, []],
  ['ClientRefused', 3, []],
  ['ClientDisabled', 4, ['Secret s2']],
] as const) {
  test(`${reason} is retried at its own pace, logged once, and retried at once after an edit`, async () => {
    const { realm, world, pass } = await registered(agent);
    world.errorOf = () => new RegistrationFailure(reason, 'No.');
    realm.add({ ...agent, hasLongTasks: true });
    await pass(100_000);
    assert.deepEqual([world.reads.length, world.logLevels], [attemptsIn100Seconds, ['info']]);
    assert.deepEqual([realm.report(agent)?.failure?.reason, realm.counts().failed], [reason, 1]);
    world.errorOf = undefined;
    world.clients.clear();
    realm.add({ ...agent, hasLongTasks: true, revision: '2' });
    assert.deepEqual(await pass(), [...secretOfSuccessor, 'client a/x []']);
  });
}

test('a refused login pauses the realm until the credentials change', async () => {
  const { realm, world, pass } = realmBed();
  world.errorOf = () => new RegistrationFailure('LoginRefused', 'No.', 'realm');
  realm.add(agent, 'of-the-pods');
  await pass(10_000);
  assert.deepEqual([realm.report(agent)?.failure?.reason, world.reads, world.woken], ['LoginRefused', ['list'], ['x']]);
  [world.errorOf, world.hasNewCredentials] = [undefined, true];
  assert.deepEqual(await pass(5_000), ['Secret of-the-pods', 'client a/x []']);
  assert.deepEqual(world.logLevels, ['warn', 'info']);
});

test('the fourth correction within an hour is refused until a check is requested', async () => {
  const { realm, world, pass, events } = await registered(agent);
  world.drift = ['name'];
  await pass(3 * resyncMs);
  assert.deepEqual(events(), Array(3).fill('Normal ClientCorrected'));
  await pass(resyncMs);
  assert.equal(realm.report(agent)?.failure?.reason, 'ClientConflict');
  realm.add({ ...agent, checkRequest: '1' });
  await pass();
  assert.deepEqual(events(), ['Normal ClientCorrected']);
});

test('pods get the next secret three minutes before the provider does', async () => {
  const { realm, pass, events, notes } = await registered(agent);
  realm.add({ ...agent, rotationRequest: '1' });
  assert.deepEqual(await pass(179_000), ['Secret s1+s2']);
  assert.match(notes(), /being rotated/);
  assert.deepEqual(await pass(1_000), ['replace s2', 'Secret s2']);
  assert.deepEqual([events(), notes(), await pass(resyncMs)], [['Normal SecretRotated'], '', []]);
});

type Bed = Awaited<ReturnType<typeof registered>>;
const interruptions: readonly (readonly [string, (bed: Bed) => unknown, readonly string[]])[] = [
  ['the request is withdrawn', ({ realm }) => realm.add(agent), ['Secret s1']],
  ['a pod with an old sidecar appears', ({ world }) => (world.unfitPods = ['x-1']), ['Secret s1']],
  [
    'an administrator regenerates the secret',
    ({ edit }) => edit({ secret: { value: 'new', sinceMs: 0, request: '' } }),
    ['Secret new', 'Secret new+s3'],
  ],
  [
    'the response to the replacement is lost',
    ({ world }) => (world.errorOf = (operation) => (operation === 'replaced' ? new Error('lost') : undefined)),
    ['replace s2', 'Secret s2+s2', 'Secret s2'],
  ],
];

for (const [what, interrupt, expected] of interruptions) {
  test(`the Secret has the provider's secret if, during a rotation, ${what}`, async () => {
    const bed = await registered(agent);
    bed.realm.add({ ...agent, rotationRequest: '1' });
    await bed.pass();
    interrupt(bed);
    assert.deepEqual(await bed.pass(190_000), expected);
  });
}

test('scheduled rotations start five seconds apart', async () => {
  const { realm, clock, pass } = await registered(...['a/x', 'a/y'].map((id) => registrationOf(id, { secretDays: 1 })));
  await pass(10_000);
  clock.jump(dayMs);
  realm.recheck();
  assert.deepEqual([await pass(4_000), await pass(1_000)], [['Secret s1+s3'], ['Secret s2+s4']]);
});

for (const [what, leftHours, maker, writes, outcome] of [
  ['is left alone before the last fifth of its life', 3, undefined, [], /^$/],
  [
    'is renewed in the last fifth of its life',
    1,
    undefined,
    ['regenerate', 'Secret generated'],
    /Normal SecretRotated/,
  ],
  [
    'is revoked once it has expired',
    0,
    undefined,
    ['regenerate and revoke', 'Secret generated'],
    /Warning SecretExpired/,
  ],
  ['gets a note if Helm wrote it', 1, 'helm', [], /expires at .*helm/],
  ['fails once it has expired if Helm wrote it', 0, 'helm', [], /^SecretExpired$/],
] as const) {
  test(`a secret with an expiry date ${what}`, async () => {
    const { realm, world, clock, pass, edit } = await registered(agent);
    const expiresMs = clock.now().getTime() + leftHours * hourMs;
    edit({ expiry: { issuedMs: expiresMs - 10 * hourMs, expiresMs } });
    world.maker = maker;
    realm.recheck();
    assert.deepEqual(await pass(1_000), writes);
    const { events = [], client, failure } = realm.report(agent) ?? {};
    const reported = [...events.map(({ type, reason }) => `${type} ${reason}`), ...(client?.notes ?? [])];
    assert.match(failure?.reason ?? reported.join(), outcome);
  });
}
