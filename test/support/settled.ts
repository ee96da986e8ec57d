/**
 * Waits until an operator under test has finished its work and all of its writes appear in the API server's audit log.
 */

import assert from 'node:assert/strict';
import type { EventRecorder } from '../../runtime/engine/controller/events.ts';
import type { Metrics } from '../../runtime/process/metrics.ts';
import { type AuditLog, isWrite } from './audit-log.ts';
import { eventually } from './engine-bed.ts';

export interface Settling {
  readonly metrics: Metrics;
  readonly events: EventRecorder;
  /** An audit log that contains only this operator's requests. */
  readonly audit: AuditLog;
  /** The names of the controllers to wait for. */
  readonly controllers: readonly string[];
}

/**
 * Call this before counting events or requests. A status can be visible before the reconcile has recorded its event,
 * events are written asynchronously, and the audit log lags behind the responses.
 */
export async function settled({ metrics, events, audit, controllers }: Settling): Promise<void> {
  await untilIdle(metrics, controllers);
  await events.idle();
  await eventually(async () => assert.equal(audit.requests().filter(isWrite).length, await writesAnswered([metrics])));
}

/** Waits until the controllers' queues are empty and no reconcile is running. */
export async function untilIdle(metrics: Metrics, controllers: readonly string[]): Promise<void> {
  await eventually(async () => {
    const lines = (await metrics.text()).split('\n');
    for (const name of controllers) {
      const ofKeys = [`workqueue_depth{name="${name}"} `, `controller_runtime_active_workers{controller="${name}"} `];
      // A controller without these series has never had a key queued, so it is idle.
      const busy = lines.filter((line) => ofKeys.some((series) => line.startsWith(series)) && !line.endsWith(' 0'));
      assert.deepEqual(busy, []);
    }
  });
}

const answeredWrite = /^rest_client_requests_total\{code="\d+",method="(?:POST|PUT|PATCH|DELETE)"\} (\d+)$/gm;

/** Returns the total number of write requests for which these operators have received a response. */
export async function writesAnswered(operators: readonly Metrics[]): Promise<number> {
  const texts = await Promise.all(operators.map((metrics) => metrics.text()));
  return texts
    .flatMap((text) => [...text.matchAll(answeredWrite)])
    .map(([, count]) => Number(count))
    .reduce((sum, count) => sum + count, 0);
}
