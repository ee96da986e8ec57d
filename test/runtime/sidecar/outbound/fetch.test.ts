/** Tests retries, the circuit breaker and logging when the token endpoint is unreliable. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { createCircuit } from '../../../../runtime/sidecar/outbound/circuit.ts';
import { createTokenFetcher, type TokenFetcherOptions } from '../../../../runtime/sidecar/outbound/fetch.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { answer, json, type Reply, refusesConnections, scriptedIdp } from '../idp/scripted-idp.ts';
import { callersToken, now, specFor, tokenWith } from './fixtures.ts';

const secret = 'the-secret-of-the-agent';
const granted = json({
  access_token: 'new-token',
  token_type: 'Bearer',
  issued_token_type: 'urn:ietf:params:oauth:token-type:access_token',
  expires_in: 300,
});

function bed(reply: Reply, options: Partial<TokenFetcherOptions> = {}) {
  const client = scriptedIdp(reply);
  const clock = fakeClock(now);
  const { log, lines, metrics } = telemetry();
  const fetchToken = createTokenFetcher({
    client,
    clock,
    metrics,
    log,
    auth: () => ({ method: 'client_secret_basic', id: 'agent-a', secret }),
    tokenUrl: 'https://idp.example/token',
    ...options,
  });
  /** Waits for the outcome, and advances the fake clock as far as needed. */
  const outcome = async (audience = 'tool-x') => {
    const fetching = fetchToken(specFor(audience));
    await clock.advance(300);
    return fetching;
  };
  return { outcome, fetchToken, client, clock, lines, metrics };
}

const gone = answer('<html>', 503);

test('a transient failure is retried once, after a short pause', async () => {
  for (const first of [refusesConnections, answer('', 502), gone, answer('', 504)]) {
    const { outcome, client } = bed(first);
    let calls = 0;
    client.say(() => ((calls += 1) === 1 ? first : granted));
    assert.equal((await outcome()).kind, 'token');
    assert.equal(calls, 2);
  }
});

test('a token that names another audience is used, with one warning for each audience', async () => {
  const { outcome, lines } = bed(
    json({ ...JSON.parse(String(granted.body)), access_token: tokenWith({ aud: 'tool-x' }) }),
  );
  for (const audience of ['tool-x', 'tool-y', 'tool-y', '']) assert.equal((await outcome(audience)).kind, 'token');
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /"audience":"tool-y","aud":"tool-x".*does not name the audience/);
});

test('no retry after a refusal, a server error or a timeout', async () => {
  const slow: Reply = { kind: 'no-answer', reason: 'timeout', why: 'does not answer within 5 s' };
  for (const reply of [json({ error: 'invalid_grant' }, 400), answer('', 500), slow, answer('', 429)]) {
    const { outcome, client } = bed(reply);
    assert.notEqual((await outcome()).kind, 'token');
    assert.equal(client.asked.length, 1);
  }
});

test('while the endpoint fails, only one probe request is sent, with back-off', async () => {
  const { outcome, client, clock } = bed(gone);
  await outcome();
  assert.equal(client.asked.length, 2);
  for (let i = 0; i < 100; i++) assert.equal((await outcome(`other-${i % 7}`)).kind, 'unavailable');
  const after30s = client.asked.length;
  assert.ok(after30s >= 4 && after30s <= 10, `${after30s} questions in half a minute`);
  client.say(granted);
  await clock.advance(15_000);
  assert.equal((await outcome()).kind, 'token');
  assert.equal((await outcome('tool-y')).kind, 'token');
});

test('an open circuit reports the last failure', async () => {
  const untrusted =
    'has a certificate that no trusted authority has signed: put the certificate of its authority into identity.ca';
  const { outcome, client } = bed({ kind: 'no-answer', reason: 'untrusted', why: untrusted });
  await outcome();
  const asked = client.asked.length;
  const next = await outcome('tool-y');
  assert.equal(client.asked.length, asked);
  assert.equal(next.kind === 'unavailable' && next.description, `the identity provider ${untrusted}`);
});

test('the outcome has a retry time, which honours the server’s Retry-After', async () => {
  const { outcome, clock, client } = bed(answer('', 429, { retryAfterSeconds: 10 }));
  const first = await outcome();
  assert.ok(first.kind === 'unavailable' && first.retryAfterSeconds === 10);
  await clock.advance(5_000);
  const next = await outcome();
  assert.ok(next.kind === 'unavailable' && next.retryAfterSeconds === 5, JSON.stringify(next));
  assert.equal(client.asked.length, 1);
});

test('a busy server is not called before its Retry-After, for at most five minutes', async () => {
  for (const [retryAfterSeconds, waitMs] of [
    [120, 120_000],
    [86_400, 300_000],
  ] as const) {
    const { outcome, clock, client } = bed(answer('', 503, { retryAfterSeconds }));
    await outcome();
    client.say(granted);
    await clock.advance(waitMs - 1_000);
    assert.equal((await outcome()).kind, 'unavailable');
    assert.equal(client.asked.length, 1);
    await clock.advance(1_000);
    assert.equal((await outcome()).kind, 'token');
  }
});

test('an unusable answer for one caller does not fail the others', async () => {
  const large: Reply = { kind: 'no-answer', reason: 'too-large', why: 'answers with more than 1000 bytes' };
  for (const reply of [answer('', 500), answer('<html>'), json({ access_token: 't', token_type: 'DPoP' }), large]) {
    const { outcome, client } = bed(reply);
    assert.equal((await outcome()).kind, 'unavailable');
    client.say(granted);
    assert.equal((await outcome('tool-y')).kind, 'token');
  }
});

test('refusals, misconfiguration and missing credentials do not trip the circuit breaker', async () => {
  let isThere = false;
  const auth = () =>
    isThere ? ({ method: 'jwt-spiffe', assertion: 'a.b.c' } as const) : { missing: 'no identity yet' };
  const { outcome, client } = bed(json({ error: 'invalid_grant' }, 400), { auth });
  assert.deepEqual(await outcome(), { kind: 'unavailable', description: 'no identity yet', retryAfterSeconds: 5 });
  assert.equal(client.asked.length, 0);
  isThere = true;
  for (let i = 0; i < 3; i++) assert.equal((await outcome()).kind, 'refused');
  client.say(granted);
  assert.equal((await outcome()).kind, 'token');
});

test('credentials that cannot be obtained count as missing, not as a failure', async () => {
  const { outcome } = bed(granted, { auth: () => Promise.reject(new Error('boom')) });
  assert.equal((await outcome()).kind, 'unavailable');
});

test('a route can have its own token URL', async () => {
  const { client, fetchToken } = bed(granted);
  await fetchToken({ ...specFor('x'), tokenUrl: 'https://other.example/token' });
  assert.equal(client.asked[0]?.url, 'https://other.example/token');
});

test("the provider's status and description are logged, but not returned to the caller", async () => {
  const sentence = 'Client session not found in user session';
  const { outcome, lines } = bed(json({ error: 'invalid_request', error_description: sentence }, 400));
  assert.deepEqual(await outcome(), { kind: 'refused', status: 401, code: 'invalid_request' });
  const { time: _, ...line } = JSON.parse(lines.join('')) as Record<string, unknown>;
  assert.deepEqual(line, {
    level: 'warn',
    name: 'test',
    msg: 'no token for a call of the agent',
    grant: 'exchange',
    url: 'https://idp.example/token',
    audience: 'tool-x',
    scopes: ['tool-aud'],
    outcome: 'refused',
    why: "the identity provider does not accept the caller's token",
    answered: `400 invalid_request: ${sentence}`,
  });
});

test('failures are counted, and logged with their cause but without tokens or secrets', async () => {
  const { outcome, lines, metrics, client } = bed(
    json({ error: 'invalid_scope', error_description: callersToken }, 400),
  );
  await outcome();
  client.say(gone);
  await outcome('tool-y');
  const text = lines.join('');
  assert.match(text, /no token for a call of the agent/);
  assert.match(text, /tokenExchange\.scopes/);
  for (const part of [secret, callersToken, ...callersToken.split('.')]) assert.ok(!text.includes(part), text);
  assert.match(await metrics.text(), /rossoctl_sidecar_token_fetches_total\{result="misconfigured"\} 1/);
});

test('the circuit: after a pause, one call probes the server', () => {
  const circuit = createCircuit(500);
  assert.equal(circuit.refusal('a', 0), undefined);
  circuit.failed('a', 0, 'down');
  assert.equal(circuit.refusal('a', 400)?.waitMs, 600);
  assert.equal(circuit.refusal('b', 400), undefined);
  assert.equal(circuit.refusal('a', 1_000), undefined);
  assert.equal(circuit.refusal('a', 1_000)?.waitMs, 500);
  circuit.failed('a', 1_200, 'down');
  assert.equal(circuit.refusal('a', 1_200)?.waitMs, 2_000);
  for (let i = 0; i < 50; i++) circuit.failed('a', 1_200, 'down');
  assert.equal(circuit.refusal('a', 1_200)?.waitMs, 15_000);
  circuit.succeeded('a');
  assert.equal(circuit.refusal('a', 1_200), undefined);
});

test('a token that cannot be narrowed is sent if exchange is not implemented, but not in an outage', async () => {
  const wide = json({ access_token: tokenWith({ aud: ['tool-x', 'tool-y'] }), token_type: 'Bearer', expires_in: 300 });
  for (const [status, expected] of [
    [501, 'token'],
    [429, 'unavailable'],
  ] as const) {
    const { fetchToken, client } = bed(wide);
    let calls = 0;
    client.say(() => ((calls += 1) === 1 ? wide : answer('', status)));
    assert.equal((await fetchToken({ ...specFor('tool-x'), subject: undefined })).kind, expected);
    assert.equal(calls, 2);
  }
});
