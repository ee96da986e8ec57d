/** Tests how the pod's SPIFFE identity is received, renewed, withdrawn and expired. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { bytesOf } from '../../../../runtime/sidecar/grpc/messages.ts';
import type { CallEnding, OnMessage, WorkloadApi } from '../../../../runtime/sidecar/spiffe/client.ts';
import { degradedLine, type IdentityState, readyLine } from '../../../../runtime/sidecar/spiffe/identity.ts';
import { createIdentitySource } from '../../../../runtime/sidecar/spiffe/identity-source.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { id, jwtResponse, leafOf, svidFields, svidResponse } from './answers.ts';

const denied: CallEnding = { kind: 'no-entry', sentence: 'the SPIRE agent knows no entry (no identity issued)' };
const away: CallEnding = {
  kind: 'unreachable',
  sentence: 'the SPIRE agent does not answer at /a.sock: nothing listens on it',
};

/** Creates an identity source whose SPIRE agent is scripted by the test. */
function bed(t: TestContext) {
  const clock = fakeClock(new Date('2026-06-01T00:00:00Z'));
  const { log, lines, metrics } = telemetry();
  const calls: { readonly take: OnMessage; readonly end: (ending: CallEnding) => void; readonly atMs: number }[] = [];
  const tokens: string[] = [];
  let isClosed = false;
  const api: WorkloadApi = {
    x509Svids: (take, signal) =>
      new Promise((resolve) => {
        calls.push({ take, end: resolve, atMs: clock.monotonicMs() });
        signal.addEventListener('abort', () => resolve({ kind: 'ended', sentence: '' }));
      }),
    x509Bundles: () => Promise.resolve(denied),
    jwtBundles: () => Promise.resolve(denied),
    jwtSvid: (audiences, spiffeId) => {
      tokens.push(`${spiffeId} ${audiences.join()}`);
      return Promise.resolve(
        jwtResponse({ sub: spiffeId, aud: [...audiences], exp: clock.now().getTime() / 1000 + 300 }, spiffeId),
      );
    },
    close: () => void (isClosed = true),
  };
  const pod = { namespace: 'team1', serviceAccount: 'weather-sa' };
  const source = createIdentitySource({ api, trustDomain: 'example.org', pod, clock, log, metrics, random: () => 0 });
  const stop = new AbortController();
  const done = source.run(stop.signal);
  t.after(async () => {
    stop.abort();
    await done;
    assert.ok(isClosed);
    assert.equal(clock.timers, 0);
  });
  const metric = async (name: string) => {
    const line = (await metrics.text()).split('\n').find((each) => each.startsWith(`${name} `));
    return Number(line?.slice(name.length));
  };
  const last = () => calls.at(-1) ?? assert.fail('the agent was not asked');
  return { clock, calls, last, identity: source.identity, lines, metric, tokens };
}

const kindOf = ({ kind }: IdentityState) => kind;
const failureOf = (state: IdentityState) => (state.kind === 'held' ? state.failure : `it is ${state.kind}`);

const ending = (end: string) => svidResponse([svidFields(leafOf({ notAfter: end }))]);

test('a missing registration entry is reported with a reason, retried indefinitely, and logged once', async (t) => {
  const { clock, calls, last, identity, lines, metric } = bed(t);
  assert.match(readyLine(identity.state) ?? '', /has not answered yet/);
  for (let i = 0; i < 8; i += 1) {
    last().end(denied);
    await clock.advance(30_000);
  }
  assert.equal(calls.length, 9);
  assert.equal(
    readyLine(identity.state),
    'no SPIFFE identity yet: the SPIRE agent knows no entry for this pod (namespace team1, service account weather-sa); it needs a ClusterSPIFFEID or a registration entry that selects it',
  );
  assert.equal(lines.filter((line) => line.includes('no SPIFFE identity from the agent')).length, 1);
  assert.equal(await metric('rossoctl_sidecar_workload_api_connected'), 1);
});

test('the back-off doubles from one second up to five', async (t) => {
  const { clock, calls, last } = bed(t);
  const waits: number[] = [];
  for (let i = 0; i < 7; i += 1) {
    const before = calls.length;
    const begun = clock.monotonicMs();
    last().end(away);
    while (calls.length === before) await clock.advance(500);
    waits.push(clock.monotonicMs() - begun);
  }
  assert.deepEqual(waits, [1_000, 2_000, 4_000, 5_000, 5_000, 5_000, 5_000]);
});

test('an SVID is accepted, published and counted; a message resets the back-off', async (t) => {
  const { clock, calls, last, identity, metric } = bed(t);
  const seen: string[] = [];
  identity.subscribe((state) => seen.push(state.kind));
  for (let i = 0; i < 4; i += 1) {
    last().end(away);
    await clock.advance(30_000);
  }
  last().take(ending('2026-06-01T01:00:00Z'));
  assert.equal(identity.state.kind === 'held' && identity.state.svid.spiffeId, id);
  assert.deepEqual(seen, ['none', 'held']);
  assert.equal(await metric('rossoctl_sidecar_svid_expiry_seconds'), 3600 - 4 * 30);
  assert.equal(await metric('rossoctl_sidecar_svid_updates_total{outcome="taken"}'), 1);
  assert.equal(await metric('rossoctl_sidecar_workload_api_connected'), 1);
  const before = calls.length;
  last().end({ kind: 'ended', sentence: 'the SPIRE agent closed the stream' });
  await clock.advance(0);
  assert.equal(await metric('rossoctl_sidecar_workload_api_connected'), 0);
  await clock.advance(1_000);
  assert.equal(calls.length, before + 1);
});

test('while the agent is down the last SVID stays and is degraded, and it expires without a further message', async (t) => {
  const { clock, last, identity } = bed(t);
  last().take(ending('2026-06-01T00:10:00Z'));
  const seen: string[] = [];
  identity.subscribe((state) => seen.push(state.kind));
  last().end(away);
  await clock.advance(10_000);
  assert.equal(failureOf(identity.state), away.sentence);
  await clock.advance(590_000);
  assert.equal(kindOf(identity.state), 'held');
  await clock.advance(1);
  assert.equal(kindOf(identity.state), 'expired');
  assert.deepEqual(seen, ['held', 'expired']);
  last().take(ending('2026-06-01T02:00:00Z'));
  assert.equal(kindOf(identity.state), 'held');
});

const withdrawals: readonly (readonly [
  what: string,
  act: (call: { take: OnMessage; end: (ending: CallEnding) => void }) => void,
])[] = [
  ['a denial that ends a served stream', ({ end }) => end(denied)],
  ['an answer without an SVID', ({ take }) => take(svidResponse([]))],
  [
    'an answer for another trust domain',
    ({ take }) => take(svidResponse([svidFields(leafOf(), { spiffeId: 'spiffe://b.example/x' })])),
  ],
];
for (const [what, act] of withdrawals) {
  test(`${what} withdraws the identity and its JWT-SVIDs at once, until the next is given`, async (t) => {
    const { clock, last, identity, metric } = bed(t);
    last().take(ending('2026-06-01T01:00:00Z'));
    assert.ok('token' in (await identity.jwt('keycloak')));
    const seen: string[] = [];
    identity.subscribe((state) => seen.push(state.kind));
    act(last());
    await clock.advance(1_000);
    assert.equal(seen.at(-1), 'none');
    assert.match(
      readyLine(identity.state) ?? '',
      /weather-sa was withdrawn at 2026-06-01T00:00:00Z: .*the SPIRE agent/,
    );
    assert.ok('unavailable' in (await identity.jwt('keycloak')));
    assert.equal(await metric('rossoctl_sidecar_svid_expiry_seconds'), -1);
    last().take(ending('2026-06-01T01:00:00Z'));
    assert.equal(kindOf(identity.state), 'held');
  });
}

test('denials of new streams withdraw the identity only when they last a minute', async (t) => {
  const { clock, last, identity } = bed(t);
  last().take(ending('2026-06-01T01:00:00Z'));
  for (const answer of [away, denied, denied, away, denied, denied]) {
    last().end(answer);
    await clock.advance(30_000);
    assert.equal(kindOf(identity.state), 'held');
  }
  last().end(denied);
  await clock.advance(0);
  assert.equal(kindOf(identity.state), 'none');
});

test('a request that the agent rejects is repeated only after five minutes', async (t) => {
  const { clock, calls, last } = bed(t);
  last().end({ kind: 'failed', sentence: 'the SPIRE agent answered with INVALID_ARGUMENT: no', isRejected: true });
  await clock.advance(299_999);
  assert.equal(calls.length, 1);
  await clock.advance(1);
  assert.equal(calls.length, 2);
});

test('revocation lists are reported as not checked', (t) => {
  const { last, identity } = bed(t);
  // Concatenated protobuf messages merge.
  last().take(Buffer.concat([ending('2026-06-01T01:00:00Z'), bytesOf('X509SVIDResponse', { crl: ['MAA='] })]));
  assert.equal(kindOf(identity.state), 'held');
  assert.match(degradedLine(identity.state) ?? '', /revocation lists .* are not checked/);
});

test('a clock jump past the expiry is detected at once', async (t) => {
  const { clock, last, identity } = bed(t);
  last().take(ending('2026-06-01T00:10:00Z'));
  clock.jump(3_600_000);
  assert.equal(kindOf(identity.state), 'expired');
});

test('an unusable SVID is refused and counted by its reason, and the current one stays', async (t) => {
  const { last, identity, metric } = bed(t);
  last().take(svidResponse([svidFields(leafOf(), { spiffeId: 'spiffe://elsewhere.example/x' })]));
  assert.match(
    readyLine(identity.state) ?? '',
    /yet: what the SPIRE agent gives cannot be used: .*set spiffe\.trustDomain/,
  );
  last().take(ending('2026-06-01T01:00:00Z'));
  last().take(Buffer.from([0xff]));
  assert.match(failureOf(identity.state) ?? '', /cannot be used: it is not an X509SVIDResponse/);
  assert.equal(await metric('rossoctl_sidecar_svid_updates_total{outcome="trust-domain-mismatch"}'), 1);
  assert.equal(await metric('rossoctl_sidecar_svid_updates_total{outcome="malformed-message"}'), 1);
  last().take(ending('2026-06-01T01:00:00Z'));
  assert.equal(failureOf(identity.state), undefined);
});

test('JWT-SVIDs are requested for the current identity, and not at all without one', async (t) => {
  const { last, identity, tokens } = bed(t);
  const none = await identity.jwt('keycloak');
  assert.match('unavailable' in none ? none.unavailable : '', /^no SPIFFE identity yet/);
  assert.deepEqual(tokens, []);
  last().take(ending('2026-06-01T01:00:00Z'));
  const some = await identity.jwt('keycloak');
  assert.ok('token' in some);
  assert.equal(some.spiffeId, id);
  await identity.jwt('keycloak');
  assert.deepEqual(tokens, [`${id} keycloak`]);
});

test('a failing listener does not affect the others, and an unsubscribed one is not called', (t) => {
  const { last, identity, lines } = bed(t);
  const seen: string[] = [];
  identity.subscribe(() => {
    throw new Error('mine');
  });
  identity.subscribe(({ kind }) => seen.push(kind));
  identity.subscribe(({ kind }) => seen.push(kind))();
  last().take(ending('2026-06-01T01:00:00Z'));
  assert.deepEqual(seen, ['held']);
  assert.ok(lines.some((line) => line.includes('a listener to the SPIFFE identity failed')));
});

test('the private key is never logged', (t) => {
  const { last, lines } = bed(t);
  last().take(ending('2026-06-01T01:00:00Z'));
  last().take(svidResponse([svidFields(leafOf(), { bundle: Buffer.alloc(0) })]));
  assert.ok(lines.length >= 2);
  assert.doesNotMatch(lines.join(), /PRIVATE KEY|MIG[EH]/);
});
