/**
 * A Prometheus metrics registry on top of prom-client. Metrics are created once per name, and a series can be removed
 * when the object that it describes is deleted.
 */

import * as prom from 'prom-client';

export type Labels<L extends string> = Readonly<Record<L, string>>;

export interface MetricSpec<L extends string> {
  readonly name: string;
  readonly help: string;
  /** Label names. Every call must then give them all. Default: none. */
  readonly labels?: readonly L[];
}

export interface GaugeSpec<L extends string> extends MetricSpec<L> {
  /** Called on each scrape to compute the value. Must not block. */
  readonly collect?: (gauge: Gauge<L>) => void;
}

export interface HistogramSpec<L extends string> extends MetricSpec<L> {
  /** Upper bounds, ascending. Default: `secondsBuckets`. */
  readonly buckets?: readonly number[];
}

/**
 * One series of a relayed metric. The series of a histogram have a `part`, and its buckets also have the label `le`.
 */
export interface Sample {
  readonly part?: 'bucket' | 'sum' | 'count';
  readonly labels: Labels<string>;
  readonly value: number;
}

export interface RelaySpec extends MetricSpec<string> {
  readonly type: 'counter' | 'histogram';
  /** Called on each scrape. If it rejects, the scrape still succeeds, without any series of this metric. */
  readonly read: () => Promise<readonly Sample[]>;
}

export interface Counter<L extends string> {
  /** Adds `by`, which defaults to 1. */
  inc(labels: Labels<L>, by?: number): void;
  /** Removes the series, if it exists. */
  remove(labels: Labels<L>): void;
}

export interface Gauge<L extends string> {
  set(labels: Labels<L>, value: number): void;
  /** Adds `by`, which may be negative. Default 1. */
  add(labels: Labels<L>, by?: number): void;
  remove(labels: Labels<L>): void;
}

export interface Histogram<L extends string> {
  observe(labels: Labels<L>, value: number): void;
  remove(labels: Labels<L>): void;
}

/**
 * Asking twice for one name returns the same metric. Asking for it with a different type or different labels throws.
 */
export interface Metrics {
  counter<L extends string = never>(spec: MetricSpec<L>): Counter<L>;
  gauge<L extends string = never>(spec: GaugeSpec<L>): Gauge<L>;
  histogram<L extends string = never>(spec: HistogramSpec<L>): Histogram<L>;
  /** Registers a metric whose values come from another program. */
  relay(spec: RelaySpec): void;
  /** Removes a metric with all its series. Asking for its name again makes a new one. */
  forget(name: string): void;
  /** Renders all metrics in the Prometheus text format. */
  text(): Promise<string>;
  /** The HTTP content type of `text()`. */
  readonly contentType: string;
}

/** The default buckets cover the usual durations of admission, reconciles and API requests. */
const secondsBuckets: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
];

export interface MetricsOptions {
  /** Expose CPU, memory, event loop and garbage collection of this process. Default true. */
  readonly process?: boolean;
}

/** Creates an independent registry instead of using the global one. */
export function createMetrics(options: MetricsOptions = {}): Metrics {
  const registry = new prom.Registry();
  if (options.process ?? true) exposeProcess(registry);
  const made = new Map<string, { readonly shape: string; readonly metric: unknown }>();

  /**
   * Returns the existing metric of this name, or creates it. The cast is sound because the type and labels are compared
   * first.
   */
  const once = <M>(type: string, spec: MetricSpec<string>, make: () => M): M => {
    const shape = `${type}{${[...(spec.labels ?? [])].sort().join(',')}}`;
    const known = made.get(spec.name);
    if (known === undefined) {
      const metric = make();
      made.set(spec.name, { shape, metric });
      return metric;
    }
    if (known.shape !== shape) throw new Error(`metric ${spec.name} exists as ${known.shape}, asked for as ${shape}`);
    return known.metric as M;
  };

  return {
    counter: (spec) => once('counter', spec, () => counter(registry, spec)),
    gauge: (spec) => once('gauge', spec, () => gauge(registry, spec)),
    histogram: (spec) => once('histogram', spec, () => histogram(registry, spec)),
    relay: (spec) => once(`relayed ${spec.type}`, spec, () => relay(registry, spec)),
    forget: (name) => {
      made.delete(name);
      registry.removeSingleMetric(name);
    },
    text: () => registry.metrics(),
    contentType: registry.contentType,
  };
}

const slowTimerMs = 1_000;

/**
 * Omits the event loop lag percentiles: their 100 Hz timer uses three times the CPU of the rest of an idle process.
 * `nodejs_eventloop_lag_seconds`, measured on each scrape, remains.
 */
function exposeProcess(register: prom.Registry): void {
  prom.collectDefaultMetrics({ register, eventLoopMonitoringPrecision: slowTimerMs });
  for (const what of ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']) {
    register.removeSingleMetric(`nodejs_eventloop_lag_${what}_seconds`);
  }
}

function common<L extends string>(registry: prom.Registry, spec: MetricSpec<L>) {
  return { name: spec.name, help: spec.help, labelNames: spec.labels ?? [], registers: [registry] };
}

function counter<L extends string>(registry: prom.Registry, spec: MetricSpec<L>): Counter<L> {
  const metric = new prom.Counter<L>(common(registry, spec));
  return {
    inc: (labels, by = 1) => metric.inc(labels, by),
    remove: (labels) => metric.remove(labels),
  };
}

function gauge<L extends string>(registry: prom.Registry, spec: GaugeSpec<L>): Gauge<L> {
  const { collect } = spec;
  const metric = new prom.Gauge<L>({ ...common(registry, spec), collect: () => collect?.(view) });
  const view: Gauge<L> = {
    set: (labels, value) => metric.set(labels, value),
    add: (labels, by = 1) => metric.inc(labels, by),
    remove: (labels) => metric.remove(labels),
  };
  return view;
}

function histogram<L extends string>(registry: prom.Registry, spec: HistogramSpec<L>): Histogram<L> {
  const metric = new prom.Histogram<L>({ ...common(registry, spec), buckets: [...(spec.buckets ?? secondsBuckets)] });
  return {
    observe: (labels, value) => metric.observe(labels, value),
    remove: (labels) => metric.remove(labels),
  };
}

/**
 * The values of prom-client's own histograms cannot be set. Its registry only needs a name and a `get` method, so a
 * plain object is registered instead.
 */
function relay(registry: prom.Registry, { name, help, type, read }: RelaySpec): void {
  const get = async () => {
    const samples = await read().catch(() => []);
    const values = samples.map(({ part, ...rest }) => ({ ...rest, metricName: part ? `${name}_${part}` : name }));
    return { name, help, type, values };
  };
  registry.registerMetric({ name, get } as unknown as prom.Metric);
}
