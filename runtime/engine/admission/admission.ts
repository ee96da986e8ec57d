/** Runs a webhook on a request body, with a concurrency limit, a deadline, metrics and readable errors. */

import type { Buffer } from 'node:buffer';
import { depthExceeds } from '../../encoding/json-depth.ts';
import { type Clock, systemClock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log, Webhook } from '../types.ts';
import { admissionReview, MalformedReview, received } from './admission-review.ts';

export { respond } from './admission-review.ts';

/**
 * An HTTP response. With status 200 the body is an AdmissionReview. Otherwise it is a sentence that the API server
 * shows to the user.
 */
export interface AdmissionAnswer {
  readonly status: number;
  readonly body: string;
}

export interface AdmissionOptions {
  readonly log: Log;
  readonly metrics: Metrics;
  readonly clock?: Clock;
  /** Maximum number of concurrent reviews; further ones get 429. Default 256. */
  readonly maxInFlight?: number;
}

export interface Admission {
  /**
   * Initializes the webhook's counters to 0, because Prometheus sees no increase in a series that first appears with
   * the value 1.
   */
  expect(webhook: Webhook): void;
  /** Never throws, and answers within `deadlineMs` even if the review hangs. */
  answer(webhook: Webhook, body: Buffer, deadlineMs: number): Promise<AdmissionAnswer>;
}

/** Deeper than any real Kubernetes object; the API server's own limit is far higher. */
const maxDepth = 500;

/** Creates the handler for all webhooks of a process, which share its limit and metrics. */
export function createAdmission(options: AdmissionOptions): Admission {
  const { log, clock = systemClock, maxInFlight = 256 } = options;
  const meter = admissionMeter(options.metrics);
  const malformedLog = rateLimited(log, clock);
  let inFlight = 0;

  async function answer(webhook: Webhook, body: Buffer, deadlineMs: number): Promise<AdmissionAnswer> {
    if (inFlight >= maxInFlight) {
      meter.refused(webhook.name);
      return { status: 429, body: `${maxInFlight} admission requests are under way already; try again` };
    }
    inFlight += 1;
    const done = meter.begin(webhook.name);
    const begun = clock.monotonicMs();
    const answered = await judge(webhook, body, deadlineMs).catch((error: unknown) =>
      failure(webhook, error, error instanceof MalformedReview ? malformedLog : log),
    );
    done(answered.status, clock.monotonicMs() - begun);
    meter.decided(webhook.name, answered.decision, answered.reason);
    inFlight -= 1;
    return answered;
  }

  async function judge(webhook: Webhook, body: Buffer, deadlineMs: number): Promise<Answered> {
    const { request, decision: ready } = received(parse(body), webhook);
    const decision = ready ?? (await within(clock, deadlineMs, webhook.review(request)));
    const review = admissionReview(request, decision);
    return { status: 200, body: JSON.stringify(review), decision: decision.kind, reason: decision.reason };
  }

  return { expect: ({ name }) => meter.expected(name), answer };
}

interface Answered extends AdmissionAnswer {
  readonly decision: string;
  readonly reason: string;
}

function parse(body: Buffer): unknown {
  if (depthExceeds(body, maxDepth)) throw new MalformedReview(`the body is nested more than ${maxDepth} levels deep`);
  try {
    return JSON.parse(body.toString('utf8')) as unknown;
  } catch {
    throw new MalformedReview('the body is not JSON');
  }
}

const logIntervalMs = 10_000;

/** Logs at most one warning every ten seconds, so that a client sending garbage cannot flood the log. */
function rateLimited(log: Log, clock: Clock): Log {
  let silentUntil = -Infinity;
  let occurrences = 0;
  return {
    ...log,
    warn: (message, fields) => {
      occurrences += 1;
      if (clock.monotonicMs() < silentUntil) return;
      silentUntil = clock.monotonicMs() + logIntervalMs;
      log.warn(message, { ...fields, times: occurrences });
      occurrences = 0;
    },
  };
}

class LateReview extends Error {
  readonly code = 'ADMISSION_DEADLINE';

  constructor(deadlineMs: number) {
    super(`the review did not end within ${Math.round(deadlineMs)} ms`);
  }
}

/** Resolves to the decision, or throws `LateReview` after `ms`. A later result or error is ignored. */
function within<T>(clock: Clock, ms: number, review: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(ms, () => reject(new LateReview(ms)));
    review.then(resolve, reject).finally(cancel);
  });
}

/** Explains the client's own mistakes in full, but reveals only the code of an internal error. */
function failure(webhook: Webhook, error: unknown, log: Log): Answered {
  if (error instanceof MalformedReview) {
    log.warn('admission request refused as malformed', { webhook: webhook.name, why: error.message });
    return { status: 400, body: error.message, decision: 'error', reason: 'malformed' };
  }
  const code = codeOf(error);
  log.error('admission review failed', { webhook: webhook.name, code, error });
  if (error instanceof LateReview) return { status: 500, body: error.message, decision: 'error', reason: 'deadline' };
  const body = `webhook ${webhook.name} could not decide (${code}); its log says why`;
  return { status: 500, body, decision: 'error', reason: 'failed' };
}

function codeOf(error: unknown): string {
  if (error instanceof Error && 'code' in error && typeof error.code === 'string') return error.code;
  return error instanceof Error ? error.name : 'UNKNOWN';
}

/** Bounds the cardinality of the `reason` label. */
const maxReasons = 64;
const maxReasonLength = 100;

function admissionMeter(metrics: Metrics) {
  const latency = metrics.histogram({
    name: 'controller_runtime_webhook_latency_seconds',
    help: 'Time to answer an admission request, in seconds.',
    labels: ['webhook'],
  });
  const requests = metrics.counter({
    name: 'controller_runtime_webhook_requests_total',
    help: 'Admission requests by HTTP status code.',
    labels: ['webhook', 'code'],
  });
  const inFlight = metrics.gauge({
    name: 'controller_runtime_webhook_requests_in_flight',
    help: 'Admission requests being answered.',
    labels: ['webhook'],
  });
  const decisions = metrics.counter({
    name: 'rossoctl_admission_decisions_total',
    help: 'Admission decisions by their reason.',
    labels: ['webhook', 'decision', 'reason'],
  });
  const reasons = new Set<string>();

  const bounded = (reason: string): string => {
    if (reasons.has(reason)) return reason;
    if (reasons.size >= maxReasons || reason.length > maxReasonLength) return 'other';
    reasons.add(reason);
    return reason;
  };

  return {
    expected: (webhook: string) => ['200', '500'].forEach((code) => requests.inc({ webhook, code }, 0)),
    refused: (webhook: string) => requests.inc({ webhook, code: '429' }),
    begin: (webhook: string) => {
      inFlight.add({ webhook });
      return (status: number, ms: number): void => {
        inFlight.add({ webhook }, -1);
        latency.observe({ webhook }, ms / 1000);
        requests.inc({ webhook, code: String(status) });
      };
    },
    decided: (webhook: string, decision: string, reason: string) =>
      decisions.inc({ webhook, decision, reason: bounded(reason) }),
  };
}
