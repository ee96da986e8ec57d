import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { contextOf } from '../../../../runtime/sidecar/trace/traceparent.ts';
import { head } from '../inbound/fixtures.ts';
import { bed, ids, open, out, pass, refusal, sampled, unsampled } from './bed.ts';

for (const [text, isValid] of [
  [sampled, true],
  [`cc-${ids}-09-more`, true],
  [`${sampled}-more`, false],
  [`cc-${ids}-01.more`, false],
  [`ff-${ids}-01`, false],
  [sampled.toUpperCase(), false],
  [`${sampled},${sampled}`, false],
  [`00-${'0'.repeat(32)}-${'b'.repeat(16)}-01`, false],
  [`00-${'a'.repeat(32)}-${'0'.repeat(16)}-01`, false],
] as const) {
  test(`traceparent ${text} is ${isValid ? 'valid' : 'invalid'}`, () => {
    assert.equal(contextOf([text])?.isSampled, isValid || undefined);
  });
}

const some = { sampling: 'probabilistic' } as const;
const [same, other] = [/^00-a{32}-(?!b{16}).{16}/.source, /^00-(?!a{32}).{49}/.source];
const [none, all] = [
  { ...some, rate: 0 },
  { ...some, rate: 1 },
];
const elsewhere = `00-${'c'.repeat(32)}-${'d'.repeat(16)}`;

/** An inbound call with these headers, and an outbound one with its token. The last columns: what the next sidecar is told, and the spans. */
for (const [what, trace, headers, told, count] of [
  ["the caller's flag counts, not the rate", none, { traceparent: sampled }, `${same}-01`, 2],
  ['also if it says no', all, { traceparent: unsampled }, `${same}-00`, 0],
  ['without a caller the rate counts', all, {}, `${other}-01`, 2],
  ['the next sidecar is told that nothing is recorded', none, {}, `${other}-00`, 0],
  [
    'always overrules the caller, and keeps the flag of a random id',
    {},
    { traceparent: `00-${ids}-02` },
    `${same}-03`,
    2,
  ],
  [
    "the caller's sidecar overrules its application",
    all,
    { 'x-rossoctl-trace': unsampled, traceparent: `${elsewhere}-01` },
    `${same}-00`,
    0,
  ],
  ['in both ways', none, { 'x-rossoctl-trace': sampled, traceparent: `${elsewhere}-00` }, `${same}-01`, 2],
] as const) {
  test(`sampling: ${what}`, () => {
    const { stamp, call, end, spans } = bed(trace);
    const inbound = stamp({ headers });
    assert.match(call(out) ?? '', new RegExp(told));
    end(inbound);
    assert.equal(spans.length, count);
  });
}

test('the rate bounds the spans of an application that samples all of its own traces', () => {
  const { call, spans } = bed({ ...some, rate: 0.25 });
  for (const digit of '0123456789abcdef') {
    call({ ...out, headers: { traceparent: `00-1${digit.repeat(31)}-${'b'.repeat(16)}-01` } }, open);
  }
  assert.equal(spans.length, 4);
});

test("a refused caller's flag counts for nothing, and its trace is only linked", () => {
  const [quiet, loud] = [bed({ ...some, rate: 0 }), bed()];
  for (const { call } of [quiet, loud]) call({ headers: { traceparent: sampled } }, refusal);
  assert.deepEqual(quiet.spans, []);
  const [{ parent, context, links, hasFailed } = assert.fail()] = loud.spans;
  assert.deepEqual([parent, links, hasFailed], [undefined, [contextOf([sampled])], false]);
  assert.notEqual(context.traceId, links[0]?.traceId);
});

test('above the limit spans are dropped and counted, and no new trace is sampled', async () => {
  const { call, stamp, spans, clock, metrics } = bed({ maxSpansPerSecond: 2 });
  const flags = [1, 2, 3].map(() => call(out, open)?.slice(-2));
  stamp({ headers: { traceparent: sampled } });
  flags.push(call(out)?.slice(-2));
  assert.deepEqual([flags, spans.length], [['01', '01', '00', '01'], 2]);
  assert.match(await metrics.text(), /spans_total\{result="dropped"\} 3/);
  await clock.advance(500);
  assert.deepEqual([call(out, open)?.slice(-2), call(out, open)?.slice(-2)], ['01', '00']);
});

test('every series is there from the start', async () => {
  assert.equal((await bed().metrics.text()).match(/^rossoctl_sidecar_(?:spans|trace_joins)_total.* 0$/gm)?.length, 10);
});

const mcp = (method: string, name: string) => ({ headers: { 'mcp-method': method, 'mcp-name': name } });
const grpc = { path: '/a.B/C', headers: { 'content-type': 'application/grpc+proto' } };

for (const [spec, decision, name] of [
  [mcp('prompts/get', 'greet'), pass, 'prompts/get greet'],
  [mcp('resources/read', 'file:///a'), pass, 'resources/read'],
  [mcp('tools/call', 'made-up'), refusal, 'tools/call'],
  [{ ...mcp('made/up', 'x'), path: '/mcp' }, refusal, 'GET /mcp'],
  [grpc, pass, 'a.B/C'],
  [grpc, refusal, 'grpc'],
  [{ path: '/v1/tasks/1/pushNotificationConfigs/2?a' }, pass, 'GET /v1/tasks/{id}/pushNotificationConfigs/{id}'],
  [{ path: '/users/alice' }, pass, 'GET'],
  [{ path: '/message:send', method: 'BREW' }, pass, 'HTTP /message:send'],
] as const) {
  test(`a span is named ${name}`, () => {
    const { call, spans } = bed();
    call(spec, decision);
    assert.equal(spans[0]?.name, name);
  });
}

for (const [outcome, spec, server, client] of [
  ['404 - -', {}, undefined, '404'],
  ['500 - -', {}, '500', '500'],
  ['200 - UC', {}, 'broken-off', 'broken-off'],
  ['0 - DC', {}, undefined, 'no-answer'],
  ['200 5 -', grpc, undefined, 'NOT_FOUND'],
  ['200 14 -', grpc, 'UNAVAILABLE', 'UNAVAILABLE'],
] as const) {
  test(`the end "${outcome}" is the error ${server} of a server, and ${client} of a client`, () => {
    const { call, spans } = bed();
    for (const side of [{}, out]) call({ ...spec, ...side }, pass, outcome);
    const errors = spans.map(({ hasFailed, attributes }) => (hasFailed ? attributes['error.type'] : undefined));
    assert.deepEqual(errors, [server, client]);
  });
}

test('open paths and tunnels go on as they are', () => {
  const { stamp } = bed();
  const headers = { traceparent: sampled, 'x-request-id': 'r-1' };
  assert.deepEqual(stamp({ headers }, { kind: 'pass', reason: 'bypass' }), { requestId: 'r-1' });
  assert.deepEqual(stamp({ ...out, headers, method: 'CONNECT' }), { requestId: 'r-1' });
});

test("an outgoing call has the agent's request id, else that of the call it serves, else a new one", () => {
  const { stamp } = bed();
  stamp({ headers: { 'x-request-id': 'served' } });
  const own = stamp({ ...out, headers: { 'x-request-id': 'own' } });
  assert.deepEqual([own.requestId, own.set?.['x-request-id']], ['own', undefined]);
  assert.equal(stamp(out).set?.['x-request-id'], 'served');
  assert.match(stamp(out, { kind: 'pass', reason: 'no-route' }).requestId, /^[\da-f-]{36}$/);
});

test('with joinByToken off a token joins nothing', () => {
  const { stamp } = bed({ joinsByToken: false });
  assert.notEqual(stamp({}).traceId, stamp(out).traceId);
});

test('a call that the end of Envoy cuts has a span, and one that is given up is counted', async () => {
  const { stamp, spans, metrics } = bed();
  stamp({}).endListener?.cut();
  stamp({}).endListener?.lost();
  assert.deepEqual(
    spans.map(({ attributes }) => attributes['error.type']),
    ['proxy-ended'],
  );
  assert.match(await metrics.text(), /spans_total\{result="dropped"\} 1/);
});

test('if tracing throws, the call goes on untraced, and that is counted and logged once', async () => {
  const { tracer, lines, metrics } = bed();
  const broken = { ...head({ headers: { 'x-request-id': 'r-1' } }), path: undefined as unknown as string };
  for (const _ of [1, 2]) assert.deepEqual(tracer.stamp(broken, pass, 0), { requestId: 'r-1' });
  assert.equal(lines.length, 1);
  assert.match(await metrics.text(), /spans_total\{result="dropped"\} 2/);
});

test('no span holds a token, its digest, a query, a password or a header that is not named', () => {
  const text = fc.stringMatching(/^[!-~]{0,20}$/);
  const direction = fc.constantFrom('inbound', 'outbound');
  const property = fc.property(text, text, direction, fc.constantFrom(pass, refusal), (a, b, direction, decision) => {
    const { call, spans } = bed();
    const names = ['authorization', 'cookie', 'baggage', 'mcp-session-id', 'mcp-param-city'];
    const headers = { ...mcp('tools/call', a).headers, ...Object.fromEntries(names.map((name) => [name, 'SECRET'])) };
    const spec = { direction, headers, path: `/${a}?${b}SECRET`, authority: `${b}:SECRET@host` };
    call(spec, { ...decision, facts: { tokenDigest: 'SECRET' } });
    assert.equal(spans.length, 1);
    assert.doesNotMatch(JSON.stringify(spans), /SECRET/);
  });
  fc.assert(property);
});
