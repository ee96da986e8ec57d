/** A tracer whose spans the test can read, and calls to give it. */

import assert from 'node:assert/strict';
import { createRandomIds } from '../../../../runtime/process/random-ids.ts';
import type { Decision } from '../../../../runtime/sidecar/decision.ts';
import { reportCallEnd } from '../../../../runtime/sidecar/envoy/call-ends.ts';
import type { TraceSettings } from '../../../../runtime/sidecar/telemetry-settings.ts';
import { createSpanSink } from '../../../../runtime/sidecar/trace/sink.ts';
import type { Span } from '../../../../runtime/sidecar/trace/span.ts';
import type { Stamp } from '../../../../runtime/sidecar/trace/stamp.ts';
import { createTracer } from '../../../../runtime/sidecar/trace/tracer.ts';
import { fakeClock } from '../../../support/fake-clock.ts';
import { telemetry } from '../../process/fixtures.ts';
import { type HeadSpec, head } from '../inbound/fixtures.ts';
import { traceSettings } from './fixtures.ts';

export const pass: Decision = { kind: 'pass', reason: 'token', facts: { tokenDigest: 'digest' } };
export const open: Decision = { kind: 'pass', reason: 'no-route' };
export const refusal: Decision = { kind: 'refuse', reason: 'no-token', status: 401, error: 'e', description: 'd' };
export const ids = `${'a'.repeat(32)}-${'b'.repeat(16)}`;
export const [sampled, unsampled] = [`00-${ids}-01`, `00-${ids}-00`];
export const out = { direction: 'outbound' } as const;

/** Spans are admitted by the real sink, and then kept here. */
export function bed(trace: Partial<TraceSettings> = {}) {
  const settings = traceSettings({ endpoint: 'http://collector.tracing:4317', ...trace });
  const parts = { ...telemetry(), clock: fakeClock(), settings: () => settings };
  const world = { hasCollector: true };
  const spans: Span[] = [];
  const real = createSpanSink({ ...parts, resolve: () => assert.fail('nothing is sent') });
  const sink = {
    ...real,
    hasCollector: () => world.hasCollector,
    add: (more: readonly Span[]) => void spans.push(...more),
  };
  const tracer = createTracer({ ...parts, sink, ids: createRandomIds() });
  const stamp = (spec: HeadSpec, decision: Decision = pass) => tracer.stamp(head(spec), decision, 0);
  const end = ({ endListener }: Stamp, outcome = '200 - -') =>
    reportCallEnd(`call 1 1000 500 0 ${outcome} HTTP/2 10.0.0.1`, {
      ended: (_key, told) => endListener?.ended(told),
      allEnded: () => undefined,
    });
  /** A whole call; returns the context that the next sidecar gets. */
  const call = (spec: HeadSpec, decision: Decision = pass, outcome?: string) => {
    const stamped = stamp(spec, decision);
    end(stamped, outcome);
    return stamped.set?.['x-rossoctl-trace'];
  };
  return { ...parts, world, spans, tracer, stamp, end, call };
}
