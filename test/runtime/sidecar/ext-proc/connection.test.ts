/**
 * Tests our HTTP/2 server against Node's client, which validates frames and flow control, and against malformed frames.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2, { type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { callLimits } from '../../../../runtime/sidecar/envoy/intent.ts';
import type { EndCall, Respond } from '../../../../runtime/sidecar/ext-proc/calls.ts';
import { createConnection } from '../../../../runtime/sidecar/ext-proc/connection.ts';
import { bigEndian, frameOf, preface, prefixed } from './fixtures.ts';

const echo: Respond = (message, end) => end(message.toString('latin1'));

/** Connects Node's client. The server receives its bytes in chunks of these sizes, in turn. */
function clientOf(respond: Respond, options: http2.ClientSessionOptions = {}, reads: readonly number[] = [65_536]) {
  let turn = 0;
  const wire = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      for (let at = 0; at < chunk.length; )
        connection.read(chunk.subarray(at, (at += reads[turn++ % reads.length] ?? 1)));
      done();
    },
  });
  const connection = createConnection(respond, (frames) => setImmediate(() => wire.push(frames, 'latin1')));
  const session = http2.connect('http://processor', { ...options, createConnection: () => wire });
  return Object.assign(session, { [Symbol.dispose]: () => session.destroy() });
}

async function called(session: ClientHttp2Session, bytes: Buffer, headers = {}) {
  const stream = session.request({ ':method': 'POST', ':path': '/service/Method', ...headers });
  const heard: IncomingHttpHeaders = {};
  for (const event of ['response', 'trailers']) stream.on(event, (more: object) => Object.assign(heard, more));
  stream.end(bytes);
  const body = await buffer(stream);
  return { body, heard: [heard[':status'], heard['content-type'], heard['grpc-status']] };
}

const succeeded = [200, 'application/grpc', '0'];
const filled = (length: number, seed = 0): Buffer => Buffer.alloc(length, Buffer.of(seed, 0, 255, 128, 7, length, 13));

test("Node's client gets each call's own answer, whatever the sizes of messages, reads, windows and header blocks", async () => {
  const cases = fc.record({
    lengths: fc.array(fc.oneof(fc.nat(300), fc.integer({ min: 16_370, max: 16_390 }), fc.nat(90_000)), {
      maxLength: 6,
    }),
    reads: fc.array(fc.integer({ min: 1, max: 20 }), { maxLength: 8 }).map((small) => [...small, 3_000]),
    initialWindowSize: fc.constantFrom(700, 65_535, 1_000_000),
    headerTableSize: fc.constantFrom(0, 4_096),
    paddingStrategy: fc.constantFrom(http2.constants.PADDING_STRATEGY_NONE, http2.constants.PADDING_STRATEGY_MAX),
    filler: fc.constantFrom(0, 30_000),
    isLate: fc.boolean(),
  });
  const property = fc.asyncProperty(cases, async ({ lengths, reads, paddingStrategy, filler, isLate, ...settings }) => {
    const late: Respond = (message, end) => void setImmediate(end, message.toString('latin1'));
    using session = clientOf(isLate ? late : echo, { settings, paddingStrategy }, reads);
    const sent = lengths.map((length, seed) => prefixed(filled(length, seed)));
    const answers = await Promise.all(sent.map((bytes) => called(session, bytes, { filler: '~'.repeat(filler) })));
    for (const [at, { body, heard }] of answers.entries()) {
      assert.deepEqual(heard, succeeded);
      assert.ok(sent[at]?.equals(body));
    }
  });
  await fc.assert(property, { numRuns: 40 });
});

test('the receive window is refilled, so a connection can carry more than one window', async () => {
  using session = clientOf((message, end) => end(String(message.length)));
  for (let count = 0; count < 6; count += 1) {
    const { body } = await called(session, prefixed(filled(callLimits.messageBytes)));
    assert.equal(body.subarray(5).toString(), String(callLimits.messageBytes));
  }
});

test('a ping is answered with its bytes', async () => {
  using session = clientOf(echo);
  await once(session, 'remoteSettings');
  const answer = Promise.withResolvers<Buffer>();
  session.ping(filled(8), (_error, _took, payload) => answer.resolve(payload));
  assert.deepEqual(await answer.promise, filled(8));
});

for (const [what, bytes] of [
  ['is compressed', Buffer.of(1, 0, 0, 0, 1, 7)],
  ['is too long', bigEndian(callLimits.messageBytes + 1, 5)],
  ['ends early', prefixed(filled(9)).subarray(0, 8)],
] as const) {
  test(`a message that ${what} fails its call alone`, async () => {
    using session = clientOf(echo);
    assert.deepEqual((await called(session, bytes)).heard, [200, 'application/grpc', '3']);
    assert.deepEqual((await called(session, prefixed(filled(9)))).heard, succeeded);
  });
}

const headers = (stream: number): Buffer => frameOf(1, 4, stream, Buffer.of(0x83));
const data = (stream: number, bytes: Buffer): Buffer => frameOf(0, 0, stream, bytes);
const asking = (stream: number): Buffer => Buffer.concat([headers(stream), data(stream, prefixed(filled(1)))]);
const reset = (stream: number): Buffer => frameOf(3, 0, stream, bigEndian(8, 4));
const widening = (stream: number, bytes: number): Buffer => frameOf(8, 0, stream, bigEndian(bytes, 4));
const initialWindow = (bytes: number): Buffer =>
  frameOf(4, 0, 0, Buffer.concat([bigEndian(4, 2), bigEndian(bytes, 4)]));
const streams = (count: number, first = 1): number[] => Array.from({ length: count }, (_, at) => first + 2 * at);

/** Creates a connection that has received the preface. `sent` returns the frames sent since it was last called. */
function opened(respond: Respond) {
  let output = '';
  const connection = createConnection(respond, (frames) => (output += frames));
  const sent = () => {
    const bytes = Buffer.from(output, 'latin1');
    output = '';
    const frames = [];
    for (let at = 0; at < bytes.length; ) {
      const [type, stream] = [bytes[at + 3], bytes.readUInt32BE(at + 5)];
      frames.push({ type, stream, payload: bytes.subarray(at + 9, (at += 9 + bytes.readUIntBE(at, 3))) });
    }
    return frames;
  };
  connection.read(preface);
  sent();
  return {
    connection,
    sent,
    read: (...frames: readonly Buffer[]) => connection.read(Buffer.concat(frames)),
    dataBytes: () => sent().reduce((sum, { type, payload }) => sum + (type === 0 ? payload.length : 0), 0),
    exhausted: () => sent().flatMap(({ stream, payload }) => (payload.includes('grpc-status\x018') ? [stream] : [])),
  };
}

test('a response respects both flow control windows, even when the initial window changes', () => {
  const { read, dataBytes } = opened((_message, end) => end('x'.repeat(100_000)));
  const steps: readonly (readonly [Buffer, bytes: number])[] = [
    [initialWindow(10), 0],
    [asking(1), 10],
    [initialWindow(4), 0],
    [widening(1, 7), 1],
    [initialWindow(1_000_000), 65_535 - 11],
    [widening(0, 5), 5],
    [reset(1), 0],
    [widening(0, 1_000_000), 0],
  ];
  for (const [frames, bytes] of steps) {
    read(frames);
    assert.equal(dataBytes(), bytes);
  }
});

test('a call is cancelled by a reset or a close before its answer, and then nothing is sent for it', () => {
  const ends: EndCall[] = [];
  const cancelled: number[] = [];
  const { read, sent, connection } = opened((_message, end) => {
    const at = ends.push(end) - 1;
    return () => void cancelled.push(at);
  });
  read(...streams(3).map(asking), reset(1));
  for (const end of ends.slice(0, 2)) end('answer');
  assert.deepEqual(new Set(sent().map(({ stream }) => stream)), new Set([3]));
  read(reset(3), asking(3));
  assert.deepEqual([cancelled, ends.length], [[0], 3]);
  connection.close(false);
  ends[2]?.('answer');
  assert.deepEqual(cancelled, [0, 2]);
  assert.deepEqual(sent(), [{ type: 7, stream: 0, payload: Buffer.of(0, 0, 0, 5, 0, 0, 0, 0) }]);
});

test('resets are not limited, since Envoy ends every call with one', () => {
  const { read, dataBytes } = opened(echo);
  read(...streams(5_000).flatMap((stream) => [asking(stream), reset(stream)]));
  assert.equal(dataBytes(), 5_000 * 6);
});

const fitting = callLimits.heldBytes / callLimits.messageBytes;

for (const [what, frames] of [
  ['incomplete messages', (stream: number) => [headers(stream), data(stream, bigEndian(callLimits.messageBytes, 5))]],
  ['answers that the peer does not take', (stream: number) => [asking(stream)]],
] as const) {
  test(`${what} are kept up to a limit; a further call fails, until there is room again`, () => {
    const { read, exhausted } = opened((_message, end) => end('x'.repeat(callLimits.messageBytes)));
    read(...streams(fitting + 1).flatMap(frames));
    assert.deepEqual(exhausted(), [2 * fitting + 1]);
    read(reset(1), ...streams(2, 101).flatMap(frames));
    assert.deepEqual(exhausted(), [103]);
  });
}

const broken: readonly (readonly [what: string, frames: readonly Buffer[], why: RegExp])[] = [
  ['a frame above 16 KiB, by its head alone', [data(1, filled(16_385)).subarray(0, 9)], /too long/],
  ['an even stream', [headers(2)], /only odd/],
  ['DATA on the connection', [data(0, filled(1))], /no stream/],
  ['DATA before HEADERS', [data(1, filled(1))], /no stream/],
  ['padding longer than its frame', [headers(1), frameOf(0, 8, 1, Buffer.of(2, 0))], /padding/],
  ['padding without its length', [headers(1), frameOf(0, 8, 1)], /padding/],
  ['half a setting', [frameOf(4, 0, 0, filled(3))], /wrong length/],
  ['a short ping', [frameOf(6, 0, 0, filled(7))], /wrong length/],
  ['a short window update', [frameOf(8, 0, 0, filled(3))], /wrong length/],
  ['a window update of nothing', [widening(0, 0)], /out of range/],
  ["an overflow of the connection's window", [widening(0, 2 ** 31 - 1)], /out of range/],
  ["an overflow of a stream's window", [headers(1), widening(1, 2 ** 31 - 1)], /out of range/],
  ['an overflow of the initial window', [initialWindow(2 ** 31)], /out of range/],
  ['a push', [frameOf(5, 4, 1, bigEndian(2, 4))], /cannot push/],
  ['more streams than announced', streams(callLimits.calls + 1).map(headers), /too many/],
];
for (const [what, frames, message] of broken) {
  test(`${what} ends the connection`, () => {
    assert.throws(() => opened(echo).read(...frames), { message });
  });
}

test('another protocol ends the connection', () => {
  assert.throws(() => createConnection(echo, () => undefined).read(Buffer.from('GET')), /no preface/);
});

test('with random frames, each call is handled at most once, and only protocol errors are thrown', () => {
  const payloads = fc.oneof(
    fc.uint8Array({ maxLength: 12 }),
    fc.uint8Array({ maxLength: 4 }).map(prefixed),
    fc.nat().map((value) => bigEndian(value, 4)),
  );
  const stream = fc.constantFrom(0, 1, 3, 5);
  const anyFrame = fc.tuple(fc.nat(10), fc.constantFrom(0, 0, 1, 4, 8, 255), stream, payloads);
  const frames = fc.oneof(
    anyFrame.map((parts) => frameOf(...parts)),
    fc.tuple(fc.constantFrom(1, 3, 5), payloads).map(([id, bytes]) => data(id, Buffer.from(bytes))),
  );
  const property = fc.property(fc.array(frames, { maxLength: 20 }), (all) => {
    let asked = 0;
    const { read } = opened(() => void (asked += 1));
    try {
      read(...streams(3).map(headers), ...all);
    } catch (error) {
      assert.match(String(error), /HTTP\/2 protocol error/);
    }
    assert.ok(asked <= 3);
  });
  fc.assert(property, { numRuns: 500 });
});
