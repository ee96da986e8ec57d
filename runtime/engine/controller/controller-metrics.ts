/** A controller's metrics, named as in controller-runtime so that existing dashboards work. */

import type { Metrics } from '../../process/metrics.ts';

export type ReconcileResult = 'success' | 'requeue' | 'requeue_after' | 'error';

export interface ControllerMetrics {
  result(result: ReconcileResult): void;
  took(ms: number): void;
  active(workers: number): void;
}

export function controllerMetrics(metrics: Metrics, controller: string, concurrency: number): ControllerMetrics {
  const labels = { controller };
  const total = metrics.counter<'controller' | 'result'>({
    name: 'controller_runtime_reconcile_total',
    help: 'Reconciles by controller and result.',
    labels: ['controller', 'result'],
  });
  const errors = metrics.counter<'controller'>({
    name: 'controller_runtime_reconcile_errors_total',
    help: 'Reconciles that failed. Conflicts are not counted.',
    labels: ['controller'],
  });
  const seconds = metrics.histogram<'controller'>({
    name: 'controller_runtime_reconcile_time_seconds',
    help: 'Duration of a reconcile, in seconds.',
    labels: ['controller'],
  });
  const workers = metrics.gauge<'controller'>({
    name: 'controller_runtime_active_workers',
    help: 'Reconciles in progress.',
    labels: ['controller'],
  });
  const maxWorkers = metrics.gauge<'controller'>({
    name: 'controller_runtime_max_concurrent_reconciles',
    help: 'Maximum number of concurrent reconciles.',
    labels: ['controller'],
  });
  maxWorkers.set(labels, concurrency);
  errors.inc(labels, 0);
  return {
    result: (result) => {
      total.inc({ ...labels, result });
      if (result === 'error') errors.inc(labels);
    },
    took: (ms) => seconds.observe(labels, ms / 1000),
    active: (count) => workers.set(labels, count),
  };
}
