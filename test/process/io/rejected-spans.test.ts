/** A collector that answers an export with success may still have rejected some of its spans. */

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Server, ServerCredentials, type sendUnaryData } from '@grpc/grpc-js';
import { createRandomIds } from '../../../runtime/process/random-ids.ts';
import { createSpanSink } from '../../../runtime/sidecar/trace/sink.ts';
import { createTracer } from '../../../runtime/sidecar/trace/tracer.ts';
import { hourMs, listening, telemetry, until } from '../../runtime/process/fixtures.ts';
import { head } from '../../runtime/sidecar/inbound/fixtures.ts';
import { refusal } from '../../runtime/sidecar/trace/bed.ts';
import { traceSettings } from '../../runtime/sidecar/trace/fixtures.ts';
import { fakeClock } from '../../support/fake-clock.ts';

/** An `ExportTraceServiceResponse` with a `partial_success`. */
function partialSuccess(rejected: number, message: string): Buffer {
  const fields = new BinaryWriter().tag(1, WireType.Varint).int64(rejected);
  const inner = fields.tag(2, WireType.LengthDelimited).string(message).finish();
  return Buffer.from(new BinaryWriter().tag(1, WireType.LengthDelimited).bytes(inner).finish());
}

/** Each starts a collector that gives `answer()` to every export, and resolves to its port. */
const collectors = {
  http: (t: TestContext, answer: () => Buffer) =>
    listening(
      t,
      createServer((request, response) => request.resume().on('end', () => response.end(answer()))),
    ),
  grpc: (t: TestContext, answer: () => Buffer) => {
    const server = new Server();
    t.after(() => server.forceShutdown());
    const same = (bytes: Buffer) => bytes;
    const exported = (_: unknown, done: sendUnaryData<Buffer>) => done(null, answer());
    server.register('/opentelemetry.proto.collector.trace.v1.TraceService/Export', exported, same, same, 'unary');
    return promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
  },
};

for (const protocol of ['grpc', 'http'] as const) {
  test(`${protocol}: rejected spans count as failed, and the collector's message is logged every five minutes`, async (t) => {
    let answer: Buffer = Buffer.alloc(0);
    const port = await collectors[protocol](t, () => answer);
    const settings = traceSettings({ endpoint: `http://127.0.0.1:${port}`, protocol });
    const parts = { ...telemetry(), clock: fakeClock(), settings: () => settings };
    const timing = { everyMs: 1, withinMs: hourMs };
    const sink = createSpanSink({ ...parts, resolve: () => assert.fail('it has an address'), timing });
    t.after(() => sink.close());
    const tracer = createTracer({ ...parts, sink, ids: createRandomIds() });
    const counts = async () => {
      const text = await parts.metrics.text();
      return ['exported', 'failed'].map((result) => Number(new RegExp(`result="${result}"\\} (\\d+)`).exec(text)?.[1]));
    };
    let sent = 0;
    /** Exports three spans in one batch; resolves to the totals of exported and failed spans. */
    const exportThree = async (next: Buffer) => {
      answer = next;
      for (let made = 0; made < 3; made += 1) tracer.stamp(head(), refusal, parts.clock.monotonicMs());
      sent += 3;
      await until(async () => (await counts()).reduce((a, b) => a + b) === sent);
      return counts();
    };
    const logged = () => parts.lines.flatMap((line) => /too old|no tenant|deprecated/.exec(line) ?? []);

    assert.deepEqual(await exportThree(partialSuccess(2, 'too old')), [1, 2]);
    assert.deepEqual(await exportThree(partialSuccess(3, 'no tenant')), [1, 5]);
    assert.deepEqual(await exportThree(partialSuccess(99, 'no tenant')), [1, 8], 'no more fail than were sent');
    assert.deepEqual(await exportThree(Buffer.alloc(0)), [4, 8], 'rejections begin no pause');
    assert.deepEqual(logged(), ['too old']);

    await parts.clock.advance(300_000);
    assert.deepEqual(await exportThree(partialSuccess(0, '')), [7, 8]);
    assert.deepEqual(await exportThree(partialSuccess(0, 'deprecated')), [10, 8], 'a warning rejects nothing');
    assert.deepEqual(logged(), ['too old', 'deprecated']);
  });
}
