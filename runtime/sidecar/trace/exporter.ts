/**
 * Exports spans to one collector. It loads OpenTelemetry's SDK only once there is a span to send and the collector's
 * name resolves. After repeated failures it pauses with back-off, and no spans are made during the pause.
 */

import { isAddress } from '../../encoding/authority.ts';
import { type BackOff, delayMs } from '../../process/back-off.ts';
import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';
import type { FindAddresses } from '../outbound/find.ts';
import type { Client, ClientOptions, PartialSuccess } from './client.ts';
import type { Span } from './span.ts';

export const spanResults = ['exported', 'dropped', 'failed', 'no-collector'] as const;
export type SpanResult = (typeof spanResults)[number];
type Failure = Extract<SpanResult, 'failed' | 'no-collector'>;

export interface ExporterOptions extends Omit<ClientOptions, 'maxWaiting' | 'onExported'> {
  readonly resolve: FindAddresses;
  readonly count: (result: SpanResult, spans: number) => void;
  readonly clock: Clock;
  readonly log: Log;
}

export interface Exporter {
  /** Returns the reason for the current pause, or undefined if there is none. */
  pausedFor(): Failure | undefined;
  /** Returns whether the collector's name has resolved. If it has not, this starts a lookup, except during a pause. */
  isFound(): boolean;
  add(span: Span): void;
  /** Sends the queued spans and stops. Never rejects. */
  close(): Promise<void>;
}

const maxWaiting = 1_024;
const failuresBeforePause = 3;
const partialLogEveryMs = 300_000;
const pauses: BackOff = { baseMs: 30_000, capMs: 300_000, jitter: 0.1 };

export function startExporter(options: ExporterOptions): Exporter {
  const { count, clock, log } = options;
  const collector = new URL(options.endpoint).host;
  const host = new URL(options.endpoint).hostname.replaceAll(/[[\]]/g, '');
  /** The spans that arrived while the client was being opened. */
  const early: Span[] = [];
  let client: Client | undefined;
  let opening: Promise<void> | undefined;
  let finding: Promise<unknown> | undefined;
  let hasAddress = isAddress(host);
  let waiting = 0;
  /** The numbers of failures and pauses since the last successful export. */
  const trouble = { failures: 0, pauses: 0 };
  let paused: { readonly why: Failure; readonly untilMs: number } | undefined;
  let partialLoggedAtMs = Number.NEGATIVE_INFINITY;
  const pausedFor = () => (paused !== undefined && clock.monotonicMs() < paused.untilMs ? paused.why : undefined);

  function settle(result: SpanResult, spans: number): void {
    waiting -= spans;
    count(result, spans);
  }

  function pause(why: Failure, error: unknown): void {
    paused = { why, untilMs: clock.monotonicMs() + delayMs(pauses, trouble.pauses, Math.random) };
    // Most clusters have no collector at the default address, so that case is not logged as a warning.
    const level = why === 'no-collector' ? 'info' : 'warn';
    if (trouble.pauses === 0) log[level](pauseMessages[why], { collector, error: sentenceOf(error) });
    trouble.pauses += 1;
    client?.abandon();
    client = undefined;
  }

  /**
   * Logs a partial success and returns the number of rejected spans. It starts no pause, because the collector may well
   * accept the next spans.
   */
  function notePartial(spans: number, { rejected, message }: PartialSuccess): number {
    const failed = Math.min(Math.max(rejected, 0), spans);
    if ((failed > 0 || message !== '') && clock.monotonicMs() - partialLoggedAtMs >= partialLogEveryMs) {
      partialLoggedAtMs = clock.monotonicMs();
      const what = failed > 0 ? 'the collector rejects spans' : 'the collector takes spans with a warning';
      log.warn(what, { collector, sent: spans, rejected: failed, reason: message });
    }
    return failed;
  }

  function onExported(spans: number, error: Error | undefined, partial?: PartialSuccess): void {
    const rejected = partial === undefined ? 0 : notePartial(spans, partial);
    settle('failed', rejected);
    settle(error === undefined ? 'exported' : 'failed', spans - rejected);
    if (client === undefined) return;
    if (error === undefined) {
      if (trouble.pauses > 0) log.info('the collector takes spans again', { collector });
      Object.assign(trouble, { failures: 0, pauses: 0 });
    } else if ((trouble.failures += 1) >= failuresBeforePause || trouble.pauses > 0) pause('failed', error);
  }

  /** Looks up the collector's name. If that fails, it starts a pause and rejects. */
  function find(): Promise<unknown> {
    const lookUp = async (): Promise<void> => {
      try {
        await options.resolve(host);
        hasAddress = true;
      } catch (error) {
        if (failureOf(error) === 'no-collector') hasAddress = false;
        pause(failureOf(error), error);
        throw error;
      }
    };
    finding = lookUp().finally(() => (finding = undefined));
    return finding;
  }

  async function open(): Promise<void> {
    try {
      if (!isAddress(host)) await (finding ?? find());
      const { openClient } = await import('./client.ts');
      client = await openClient({ ...options, maxWaiting, onExported });
      for (const span of early.splice(0)) client.add(span);
    } catch (error) {
      settle(failureOf(error), early.splice(0).length);
      // A failed lookup has already started the pause.
      if (pausedFor() === undefined) pause(failureOf(error), error);
    }
  }

  return {
    pausedFor,
    isFound: () => {
      if (!hasAddress && finding === undefined && pausedFor() === undefined) find().catch(() => undefined);
      return hasAddress;
    },
    add: (span) => {
      const lost = pausedFor() ?? (waiting >= maxWaiting ? 'dropped' : undefined);
      if (lost !== undefined) return count(lost, 1);
      waiting += 1;
      if (client !== undefined) return client.add(span);
      early.push(span);
      opening ??= open().finally(() => (opening = undefined));
    },
    close: async () => {
      await opening;
      const last = client;
      client = undefined;
      await last?.close();
    },
  };
}

function failureOf(error: unknown): Failure {
  return error instanceof Error && 'code' in error && error.code === 'ENOTFOUND' ? 'no-collector' : 'failed';
}

const pauseMessages: Readonly<Record<Failure, string>> = {
  'no-collector': 'no spans are sent, because the host of trace.endpoint does not resolve; the lookup is retried later',
  failed: 'no spans are sent, because exports to the collector at trace.endpoint fail; they are retried later',
};
