/** Tests the state machine of Envoy's discovery stream: requests, ACKs, NACKs and updates. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type DiscoveryRequest,
  type DiscoveryStep,
  isSettled,
  newStream,
  receive,
  refusalsOf,
  type StreamState,
  update,
} from '../../../../runtime/sidecar/envoy/discovery.ts';
import { types, typeUrl } from '../../../../runtime/sidecar/envoy/names.ts';
import { snapshot } from '../../../../runtime/sidecar/envoy/snapshot.ts';
import { identity, plain } from './intents.ts';

const cluster = typeUrl(types.cluster);
const listener = typeUrl(types.listener);
const secret = typeUrl(types.secret);
const intent = { ...plain, mtls: 'permissive' } as const;
const without = snapshot(intent, undefined);
const withIdentity = snapshot(intent, identity);

const ask = (url: string, resourceNames: readonly string[] = []): DiscoveryRequest => ({
  typeUrl: url,
  versionInfo: '',
  responseNonce: '',
  resourceNames,
});

/** Envoy's ACK or NACK of the last response of a step. */
function ackOf(step: DiscoveryStep, change: Partial<DiscoveryRequest> = {}): DiscoveryRequest {
  const response = step.responses.at(-1);
  assert.ok(response);
  const { typeUrl: url, versionInfo, nonce } = response;
  const names = step.state.types.get(url)?.names ?? [];
  return { typeUrl: url, versionInfo, responseNonce: nonce, resourceNames: names, ...change };
}

const sent = (step: DiscoveryStep) => step.responses.map(({ resources }) => resources.map(({ name }) => name));

/** A stream on which listeners and clusters were requested and ACKed. */
function settled(): StreamState {
  let state = newStream;
  for (const url of [cluster, listener]) {
    const step = receive(state, ask(url), without);
    state = receive(step.state, ackOf(step), without).state;
  }
  return state;
}

test('the first request gets all resources, and an ACK gets no response', () => {
  const first = receive(newStream, ask(listener), without);
  assert.deepEqual(sent(first), [['inbound', 'outbound']]);
  const second = receive(first.state, ackOf(first), without);
  assert.deepEqual([second.responses, second.verdict], [[], 'accepted']);
});

test('settled: listeners and clusters were requested, and the latest versions ACKed', () => {
  const first = receive(newStream, ask(listener), without);
  assert.equal(isSettled(newStream), false);
  assert.equal(isSettled(receive(first.state, ackOf(first), without).state), false);
  assert.equal(isSettled(settled()), true);
});

test('a change goes to the subscribed streams, clusters before listeners', () => {
  const next = snapshot({ ...intent, limits: { idleSeconds: 7, headersCount: 50 } }, undefined);
  const step = update(settled(), next);
  assert.deepEqual(
    step.responses.map(({ typeUrl: url }) => url),
    [cluster, listener],
  );
  assert.equal(isSettled(step.state), false);
  assert.deepEqual(update(step.state, next).responses, [], 'the same again is no news');
  assert.deepEqual(update(newStream, next).responses, []);
});

test('a missing secret gets no response, and is sent before the listener that needs it', () => {
  const first = receive(settled(), ask(secret, ['identity']), without);
  assert.deepEqual(first.responses, []);
  assert.deepEqual(sent(update(first.state, withIdentity)), [
    ['inbound', 'outbound', 'outbound_mtls'],
    ['identity'],
    ['inbound', 'outbound'],
  ]);
});

test('an ACK with new resource names gets a response', () => {
  const first = receive(settled(), ask(secret, ['identity']), withIdentity);
  assert.deepEqual(sent(first), [['identity']]);
  const second = receive(first.state, ackOf(first, { resourceNames: ['identity', 'trust'] }), withIdentity);
  assert.deepEqual([sent(second), second.verdict], [[['identity', 'trust']], 'accepted']);
  const third = receive(second.state, ackOf(second), withIdentity);
  assert.deepEqual(third.responses, []);
  assert.equal(isSettled(third.state), true);
});

test('a secret that is dropped and requested again is sent again, though it has not changed', () => {
  const first = receive(settled(), ask(secret, ['identity']), withIdentity);
  const dropped = receive(first.state, ackOf(first, { resourceNames: [] }), withIdentity);
  assert.deepEqual(dropped.responses, []);
  const again = receive(dropped.state, ackOf(first), withIdentity);
  assert.deepEqual([sent(again), isSettled(again.state)], [[['identity']], false]);
  assert.equal(isSettled(receive(again.state, ackOf(again), withIdentity).state), true);
  const waiting = receive(dropped.state, ackOf(first), without);
  assert.deepEqual(sent(update(waiting.state, withIdentity))[1], ['identity']);
});

test('a stale nonce changes nothing', () => {
  const first = receive(settled(), ask(secret, ['identity']), withIdentity);
  const second = receive(first.state, ask(secret, ['identity', 'trust']), withIdentity);
  assert.deepEqual(sent(second), [['identity', 'trust']]);
  const stale = receive(second.state, ackOf(first, { resourceNames: ['identity'] }), withIdentity);
  assert.deepEqual([stale.responses, stale.verdict], [[], undefined]);
  assert.equal(stale.state, second.state);
});

test("a NACK keeps Envoy's error, does not resend the same version, and is cleared by an ACK", () => {
  const state = settled();
  const bad = snapshot({ ...intent, limits: { idleSeconds: 7 } }, undefined);
  const pushed = update(state, bad);
  const lastGood = state.types.get(listener)?.accepted ?? '';
  const refusal = ackOf(pushed, { versionInfo: lastGood, errorDetail: { message: 'no such thing' } });
  const refused = receive(pushed.state, refusal, bad);
  assert.deepEqual([refused.responses, refused.verdict], [[], 'refused']);
  assert.deepEqual(refusalsOf(refused.state), ['Listener refused by Envoy: no such thing']);
  assert.equal(isSettled(refused.state), false);
  assert.deepEqual(update(refused.state, bad).responses, []);
  const good = update(refused.state, without);
  assert.deepEqual(sent(good), [['inbound', 'outbound']]);
  const taken = receive(good.state, ackOf(good), without);
  assert.deepEqual(refusalsOf(taken.state), []);
});

test('a change made while a version was pending is sent after its NACK', () => {
  const first = receive(newStream, ask(listener), without);
  const next = snapshot({ ...intent, limits: { idleSeconds: 9 } }, undefined);
  const step = receive(first.state, ackOf(first, { versionInfo: '', errorDetail: { message: 'no' } }), next);
  assert.deepEqual(sent(step), [['inbound', 'outbound']]);
});

test('a stream that reconnects is sent everything, whatever version it says it has', () => {
  const first = receive(newStream, { ...ask(listener), versionInfo: 'of-another-life' }, without);
  assert.deepEqual(sent(first), [['inbound', 'outbound']]);
  assert.equal(isSettled(first.state), false);
});

test('an unknown resource type gets no response', () => {
  assert.deepEqual(receive(newStream, ask('type.googleapis.com/envoy.Nothing', ['a']), without).responses, []);
});
