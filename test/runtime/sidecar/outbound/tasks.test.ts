/**
 * Tests token renewal for long tasks: which token is exchanged, for how long, and which requests the identity provider
 * gets.
 */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { TokenSpec } from '../../../../runtime/oauth/token-request.ts';
import type { TokenOutcome } from '../../../../runtime/oauth/token-response.ts';
import type { Decision } from '../../../../runtime/sidecar/decision.ts';
import { createOutbound } from '../../../../runtime/sidecar/outbound/decide.ts';
import { createRenew } from '../../../../runtime/sidecar/outbound/renewal.ts';
import { createSubjectOf } from '../../../../runtime/sidecar/outbound/subject.ts';
import { createTasks, withTasks } from '../../../../runtime/sidecar/outbound/tasks.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { noSignal, telemetry } from '../../process/fixtures.ts';
import { call, granted, issuer, now, nowSeconds, placesIn, routesOf, tokenWith } from './fixtures.ts';

const minutes = (count: number) => count * 60_000;
const token = tokenWith({ sid: 'session' });
const outage: TokenOutcome = { kind: 'unavailable', description: '', retryAfterSeconds: 1 };
const refusal: TokenOutcome = { kind: 'refused', status: 401, code: 'invalid_grant' };
const subjectOf = createSubjectOf([issuer]);

function bed(maxTasks = 10) {
  const clock = fakeClock(now);
  const { log, metrics } = telemetry();
  const asked: TokenSpec[] = [];
  const provider = { failure: undefined as TokenOutcome | undefined, givesRefresh: true };
  const fetchToken = async (spec: TokenSpec): Promise<TokenOutcome> => {
    asked.push(spec);
    if (provider.failure !== undefined) return provider.failure;
    if (spec.refresh === undefined) return granted(`access-${asked.length}`);
    const refreshToken = `refresh-${asked.length}`;
    return provider.givesRefresh
      ? { kind: 'token', token: `access-${asked.length}`, lifeSeconds: 300, refreshToken }
      : refusal;
  };
  const tasks = createTasks({ renew: createRenew(fetchToken, clock, log), clock, metrics, maxTasks });
  tasks.setLimit(30);
  const outbound = createOutbound({
    issuer,
    routes: routesOf({ host: 'tool-x', audience: 'tool-x' }, { host: 'legacy', action: 'passthrough' }),
    fallback: undefined,
    tokenFor: ({ subject }) => granted(`for ${subject?.token}`),
    taskTokenFor: tasks.tokenFor,
    checkAddress: placesIn({ 'tool-x': ['10.1.0.5'], legacy: ['10.1.0.5'] }),
    mtls: { mode: 'disabled', unavailable: () => undefined },
    clock,
  });
  const headOf = (bearer: string, authority = 'tool-x:8080') =>
    call({ authority, headers: { authorization: `Bearer ${bearer}` } });
  const receive = async (bearer: string, decision?: Decision) => {
    const accepted: Decision = { kind: 'pass', reason: 'token', facts: { tokenDigest: subjectOf(bearer)?.digest } };
    await withTasks(() => decision ?? accepted, tasks, issuer)(headOf(bearer), noSignal);
    await clock.advance(0);
  };
  /** The token that is exchanged, or the reason of the decision. */
  const passOn = async (bearer: string, authority?: string) => {
    const decision = await outbound(headOf(bearer, authority), noSignal);
    const sent = decision.kind === 'pass' ? decision.set?.['authorization'] : undefined;
    return sent?.replace('Bearer for ', '') ?? decision.reason;
  };
  return { clock, asked, provider, tasks, receive, passOn };
}

test('the caller’s token is exchanged while it lasts, and the renewed one until the limit', async () => {
  const { clock, asked, receive, passOn } = bed();
  await receive(token);
  await receive(token);
  assert.equal(await passOn(token), token);
  await clock.advance(minutes(29));
  assert.equal(await passOn(token), 'access-12');
  assert.equal(await passOn(token, 'legacy'), 'passthrough');
  assert.deepEqual(
    asked.slice(0, 3).map(({ refresh, subject }) => [refresh, subject?.token]),
    [
      ['request', token],
      ['redeem', 'refresh-1'],
      ['redeem', 'refresh-2'],
    ],
  );
  await clock.advance(minutes(1));
  assert.equal(await passOn(token), 'task-limit');
  assert.deepEqual([asked.length, clock.timers], [12, 0], 'renewals have stopped');
});

test('the limit counts from the last call with the token, also after an earlier task has reached it', async () => {
  const { clock, receive, passOn } = bed();
  const lasting = tokenWith({ sid: 'session', exp: nowSeconds + 3_600 });
  await receive(lasting);
  await clock.advance(minutes(35));
  assert.equal(await passOn(lasting), lasting);
  await receive(lasting);
  await clock.advance(minutes(20));
  await receive(lasting);
  await clock.advance(minutes(29));
  assert.match(await passOn(lasting), /^access-/);
});

test('a token that did not let a call in is never renewed', async () => {
  const { clock, asked, receive, passOn } = bed();
  const facts = { tokenDigest: subjectOf(token)?.digest };
  await receive(token, { kind: 'pass', reason: 'bypass' });
  await receive(token, { kind: 'refuse', reason: 'audience', status: 401, error: '', description: '', facts });
  await clock.advance(minutes(6));
  assert.deepEqual([await passOn(token), asked], ['expired', []]);
});

test('without a refresh token, the access token is exchanged for a newer one', async () => {
  const { clock, provider, receive, passOn } = bed();
  provider.givesRefresh = false;
  await receive(token);
  await clock.advance(minutes(20));
  assert.match(await passOn(token), /^access-/);
});

test('a task survives an outage that is longer than its token', async () => {
  const { clock, provider, receive, passOn } = bed();
  await receive(token);
  provider.failure = outage;
  await clock.advance(minutes(10));
  assert.equal(await passOn(token), 'task-not-renewed');
  provider.failure = undefined;
  await clock.advance(10_000);
  assert.match(await passOn(token), /^access-/);
});

test('a refused renewal ends the task, with different reasons for a logout and a token that was never renewed', async () => {
  const { clock, provider, receive, passOn } = bed();
  const neverTaken = tokenWith({ sid: 'other' });
  await receive(token);
  provider.failure = refusal;
  await receive(neverTaken);
  await clock.advance(minutes(6));
  assert.deepEqual([await passOn(token), await passOn(neverTaken)], ['task-logged-out', 'task-not-renewed']);
  assert.equal(clock.timers, 0);
});

test('a lower limit applies to running tasks, and 0 drops them', async () => {
  const { clock, tasks, receive, passOn } = bed();
  await receive(token);
  await clock.advance(minutes(11));
  tasks.setLimit(10);
  assert.equal(await passOn(token), 'task-limit');
  tasks.setLimit(0);
  assert.deepEqual([await passOn(token), clock.timers], ['expired', 0]);
});

test('a user with many tokens evicts only their own tasks', async () => {
  const { clock, receive, passOn } = bed(3);
  await receive(token);
  const flood = Array.from({ length: 20 }, (_, jti) => tokenWith({ sub: 'busy', sid: 'busy', jti }));
  for (const each of flood) await receive(each);
  await clock.advance(minutes(6));
  assert.match(await passOn(token), /^access-/);
  assert.equal(await passOn(flood[0] ?? ''), 'expired');
  assert.equal(clock.timers, 3);
});
