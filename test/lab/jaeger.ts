// Runs the lab's Jaeger, which takes OTLP by gRPC and HTTP, and reads traces back through its query API.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBinaries, pathOf } from './build.ts';
import { answersOk, endProcesses, untilReady } from './component.ts';
import { type Owner, thisProcess } from './owner.ts';
import { findFreePort } from './ports.ts';
import { reportToStderr } from './progress.ts';

/** A span as Jaeger has stored it. */
export interface StoredSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string | undefined;
  readonly service: string;
  readonly name: string;
  readonly kind: 'server' | 'client' | 'other';
  readonly begunAtMs: number;
  readonly tookMs: number;
  readonly hasFailed: boolean;
  /** The ids of the linked spans. */
  readonly links: readonly string[];
  readonly attributes: Attributes;
  readonly resource: Attributes;
}

type Attributes = Readonly<Record<string, string | number>>;

export type Jaeger = ReturnType<typeof jaegerAt>;

type Addresses = Readonly<Record<'grpc' | 'http' | 'query', string>>;

/** Starts a Jaeger that accepts spans at `address` and keeps them in memory. */
export async function startJaeger(address: string, owner: Owner = thisProcess('jaeger')) {
  const program = pathOf(await ensureBinaries(['jaeger'], reportToStderr), 'jaeger');
  const at = async (host: string) => `${host}:${await findFreePort()}`;
  const addresses: Addresses = { grpc: await at(address), http: await at(address), query: await at('127.0.0.1') };
  const { dir } = owner;
  writeFileSync(join(dir, 'addresses.json'), JSON.stringify(addresses));
  const parameters = Object.entries(addresses).map(([name, value]) => `-${name}=${value}`);
  const running = owner.start({ component: 'jaeger', program, parameters, logPath: join(dir, 'jaeger.log'), cwd: dir });
  await untilReady(running, () => answersOk(`http://${addresses.query}/api/v3/services`));
  return { ...jaegerAt(dir), stop: () => endProcesses([running], 0).then(owner.release) };
}

/** The Jaeger that was started with this folder. */
export function jaegerAt(dir: string) {
  const { grpc, http, query } = JSON.parse(readFileSync(join(dir, 'addresses.json'), 'utf8')) as Addresses;
  const api = `http://${query}/api/v3`;
  const always = 'query.start_time_min=2000-01-01T00:00:00Z&query.start_time_max=2200-01-01T00:00:00Z';
  return {
    /** The value for `trace.endpoint`, for each `trace.protocol`. */
    endpoints: { grpc: `http://${grpc}`, http: `http://${http}` },
    services: async () => ((await (await fetch(`${api}/services`)).json()) as { services?: string[] }).services ?? [],
    /** Returns the spans of a trace, sorted by start time. */
    trace: (traceId: string) => readSpans(`${api}/traces/${traceId}?raw_traces=true`),
    /** Every span of the newest traces that this service is part of. */
    tracesOf: (service: string, most = 5_000) => {
      const wanted = `query.service_name=${encodeURIComponent(service)}&query.num_traces=${most}`;
      return readSpans(`${api}/traces?${always}&${wanted}&query.raw_traces=true`);
    },
  };
}

/** The parts of OTLP's JSON that this file reads. */
interface Found {
  readonly result: {
    readonly resourceSpans: readonly {
      readonly resource: { readonly attributes?: readonly KeyValue[] };
      readonly scopeSpans: readonly { readonly spans: readonly OtlpSpan[] }[];
    }[];
  };
}

interface OtlpSpan extends Pick<StoredSpan, 'traceId' | 'spanId' | 'name'> {
  readonly parentSpanId?: string;
  readonly kind?: number;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly status?: { readonly code?: number };
  readonly links?: readonly { readonly spanId: string }[];
  readonly attributes?: readonly KeyValue[];
}

interface KeyValue {
  readonly key: string;
  readonly value: { readonly stringValue?: string; readonly intValue?: string };
}

async function readSpans(url: string): Promise<readonly StoredSpan[]> {
  const answer = await fetch(url);
  const body = await answer.text();
  if (answer.status === 404) return [];
  if (!answer.ok) throw new Error(`Jaeger answers ${answer.status}: ${body}`);
  return (JSON.parse(body) as Found).result.resourceSpans
    .flatMap(({ resource, scopeSpans }) =>
      scopeSpans.flatMap(({ spans }) => spans.map((span) => stored(span, attributesOf(resource.attributes)))),
    )
    .toSorted((a, b) => a.begunAtMs - b.begunAtMs);
}

const kinds: Readonly<Record<number, StoredSpan['kind']>> = { 2: 'server', 3: 'client' };

function stored(span: OtlpSpan, resource: Attributes): StoredSpan {
  const [begunAtMs, endedAtMs] = [Number(span.startTimeUnixNano) / 1e6, Number(span.endTimeUnixNano) / 1e6];
  return {
    traceId: span.traceId,
    spanId: span.spanId,
    parentSpanId: span.parentSpanId || undefined,
    service: String(resource['service.name']),
    name: span.name,
    kind: kinds[span.kind ?? 0] ?? 'other',
    begunAtMs,
    tookMs: endedAtMs - begunAtMs,
    hasFailed: span.status?.code === 2,
    links: span.links?.map(({ spanId }) => spanId) ?? [],
    attributes: attributesOf(span.attributes),
    resource,
  };
}

function attributesOf(all: readonly KeyValue[] = []): Attributes {
  return Object.fromEntries(all.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));
}

/** Returns one line per span, indented below its parent. A span whose parent is missing is not indented. */
export function treeOf(spans: readonly StoredSpan[], lineOf: (span: StoredSpan) => string): readonly string[] {
  const ids = new Set(spans.map(({ spanId }) => spanId));
  const below = (parent: string | undefined): string[] =>
    spans
      .filter(({ parentSpanId = '' }) => (ids.has(parentSpanId) ? parentSpanId : undefined) === parent)
      .flatMap((span) => [lineOf(span), ...below(span.spanId).map((line) => `  ${line}`)]);
  return below(undefined);
}
