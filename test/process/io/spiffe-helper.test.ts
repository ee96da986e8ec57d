import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { createHealth } from '../../../runtime/process/health.ts';
import { writeSvidFiles } from '../../../runtime/sidecar/spiffe/files.ts';
import { runSpiffeHelper, type SpiffeHelperSettings } from '../../../runtime/sidecar/spiffe/helper.ts';
import { hourMs, telemetry, tempDir, until } from '../../runtime/process/fixtures.ts';
import {
  id,
  intermediate,
  jwtResponse,
  keyPem,
  leafOf,
  root,
  svidFields,
  svidResponse,
} from '../../runtime/sidecar/spiffe/answers.ts';
import { fakeClock } from '../../support/fake-clock.ts';
import { type Methods, type Once, type Streams, scriptedAgent } from './scripted-agent.ts';

const start = new Date('2026-06-01T00:00:00Z');

/** The helper as it runs, over an agent that answers as the test says. */
async function running(t: TestContext, methods: Methods | undefined, changed: Partial<SpiffeHelperSettings> = {}) {
  const directory = tempDir(t);
  const socketPath =
    methods === undefined ? join(directory, 'none.sock') : (await scriptedAgent(t, methods)).socketPath;
  const health = createHealth({ stallMs: hourMs });
  const { log, lines, metrics } = telemetry();
  const stop = new AbortController();
  const settings: SpiffeHelperSettings = {
    socketPath,
    trustDomain: 'example.org',
    pod: { namespace: 'team1', serviceAccount: 'weather-sa' },
    directory: tempDir(t),
    audiences: [],
    ...changed,
  };
  const clock = fakeClock(start);
  const end = runSpiffeHelper(settings, { log, metrics, health, clock }, stop.signal);
  t.after(async () => {
    stop.abort();
    await end;
    health.stop();
    assert.deepEqual(health.readyz().checks, []);
  });
  const line = () => health.readyz().checks.find(({ name }) => name === 'svid-files')?.reason;
  const degraded = () => health.readyz().degraded.map(({ name, reason }) => `${name}: ${reason}`);
  /** Advances the clock by a second before each check. */
  const advanceUntil = (isTrue: () => boolean) => until(() => clock.advance(1_000).then(isTrue));
  return { directory: settings.directory, clock, advanceUntil, health, lines, line, degraded };
}

const gives =
  (...answers: readonly Uint8Array[]): Streams =>
  (call) => {
    for (const answer of answers) call.write(Buffer.from(answer));
  };
const tokens = (lifeSeconds: number): Once => {
  let count = 0;
  return (_call, answer) => {
    count += 1;
    const claims = { sub: id, aud: ['keycloak'], exp: start.getTime() / 1000 + lifeSeconds, count };
    answer(null, Buffer.from(jwtResponse(claims)));
  };
};
const file = (directory: string, name: string) => readFileSync(join(directory, name), 'utf8');

test('while the SPIRE agent is down: not ready, with a reason, and no file', async (t) => {
  const { directory, health, line, degraded } = await running(t, undefined);
  await until(() => /no such socket/.test(line() ?? ''));
  assert.match(line() ?? '', /^no SPIFFE identity yet: the SPIRE agent does not answer at /);
  assert.equal(health.healthz().ok, true);
  assert.equal(degraded().length, 1);
  assert.deepEqual(readdirSync(directory), []);
});

test('ready once the SVID is held and written; each update changes the files', async (t) => {
  const [first, second] = [leafOf(), leafOf()];
  let send = (_bytes: Uint8Array): void => {};
  const stream: Streams = (call) => {
    send = (bytes) => call.write(Buffer.from(bytes));
    send(svidResponse([svidFields(first)]));
  };
  const { directory, health, line, lines } = await running(t, { FetchX509SVID: stream });
  await until(() => health.readyz().ok);
  assert.equal(line(), undefined);
  assert.equal(file(directory, 'svid.pem'), first.pem + intermediate.pem);
  assert.equal(file(directory, 'svid_key.pem'), keyPem(first));
  assert.equal(file(directory, 'svid_bundle.pem'), root.pem);
  assert.equal(existsSync(join(directory, 'jwt_svid.token')), false);
  send(svidResponse([svidFields(second)]));
  await until(() => file(directory, 'svid.pem') === second.pem + intermediate.pem);
  assert.equal(file(directory, 'svid_key.pem'), keyPem(second));
  assert.doesNotMatch(lines.join(), /PRIVATE KEY|MIG[EH]/);
});

test('a JWT-SVID is kept fresh beside it', async (t) => {
  const methods = { FetchX509SVID: gives(svidResponse()), FetchJWTSVID: tokens(86_400) };
  const { directory, health, clock, advanceUntil } = await running(t, methods, { audiences: ['keycloak'] });
  await until(() => health.readyz().ok);
  const token = () => file(directory, 'jwt_svid.token');
  const first = token();
  assert.match(first, /^eyJ/);
  clock.stall(12 * hourMs);
  await advanceUntil(() => token() !== first);
});

test('without a JWT-SVID the certificates are there, and health says what is missing', async (t) => {
  const denies: Once = (_call, answer) => answer({ code: status.PERMISSION_DENIED, details: 'no' });
  const methods = { FetchX509SVID: gives(svidResponse()), FetchJWTSVID: denies };
  const { directory, health, degraded } = await running(t, methods, { audiences: ['keycloak'] });
  await until(() => health.readyz().ok);
  assert.match(degraded().join(), /^jwt-svid: no JWT-SVID: the SPIRE agent knows no entry for this pod/);
  assert.equal(existsSync(join(directory, 'jwt_svid.token')), false);
});

test('an expired SVID is removed, and health reports it', async (t) => {
  const brief = leafOf({ notAfter: '2026-06-01T00:10:00Z' });
  const { directory, health, line, clock } = await running(t, {
    FetchX509SVID: gives(svidResponse([svidFields(brief)])),
  });
  await until(() => health.readyz().ok);
  await clock.advance(600_001);
  await until(() => readdirSync(directory).length === 0);
  assert.match(
    line() ?? '',
    /^the SPIFFE identity spiffe:\/\/example\.org\/ns\/team1\/sa\/weather-sa ended at .*: the SPIRE agent has not sent a newer one; its files are removed from /,
  );
});

const deny: Streams = (call) => call.emit('error', { code: status.PERMISSION_DENIED, details: 'no identity issued' });

test('the files of a withdrawn identity are removed', async (t) => {
  let withdraw = (): void => {};
  const stream: Streams = (call) => {
    gives(svidResponse())(call);
    withdraw = () => deny(call);
  };
  const { directory, health, line } = await running(t, { FetchX509SVID: stream });
  await until(() => health.readyz().ok);
  withdraw();
  await until(() => readdirSync(directory).length === 0);
  assert.match(line() ?? '', /was withdrawn at .*knows no entry/);
});

test('a previous run’s files are removed when the agent keeps denying the pod', async (t) => {
  const directory = tempDir(t);
  await writeSvidFiles(directory, { chain: leafOf().pem, key: 'K', bundle: 'B' });
  const { advanceUntil, line } = await running(t, { FetchX509SVID: deny }, { directory });
  await advanceUntil(() => readdirSync(directory).length === 0);
  assert.match(line() ?? '', /^no SPIFFE identity yet: the SPIRE agent knows no entry/);
});

test('several audiences are warned about, since Keycloak refuses such a token', async (t) => {
  const { lines } = await running(t, undefined, { audiences: ['keycloak', 'other'] });
  assert.match(lines.join(), /several audiences.*JWT_AUDIENCES/);
});

test('a previous run’s files stay while they are valid, and are removed afterwards', async (t) => {
  const good = tempDir(t);
  await writeSvidFiles(good, { chain: leafOf().pem, key: 'K', bundle: 'B' });
  const bad = tempDir(t);
  await writeSvidFiles(bad, { chain: leafOf({ notAfter: '2026-01-02T00:00:00Z' }).pem, key: 'K', bundle: 'B' });
  const { line } = await running(t, undefined, { directory: good });
  await running(t, undefined, { directory: bad });
  await until(() => readdirSync(bad).length === 0);
  assert.equal(file(good, 'svid_key.pem'), 'K');
  assert.match(line() ?? '', /^no SPIFFE identity yet/);
});

test('an unwritable folder fails readiness, and is retried', async (t) => {
  const directory = join(tempDir(t), 'late');
  const { line, health, advanceUntil } = await running(t, { FetchX509SVID: gives(svidResponse()) }, { directory });
  await until(() => /cannot be written/.test(line() ?? ''));
  assert.match(line() ?? '', /^the SVID files in .*late cannot be written: ENOENT/);
  mkdirSync(directory);
  await advanceUntil(() => health.readyz().ok);
});
