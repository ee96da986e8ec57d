/**
 * Wires up the enrolment controller, which labels the workload of each AgentRuntime and reports on its pods. A
 * reconcile has three stages: `observe.ts` reads the cache, `track.ts` chooses the next step and adds what is
 * remembered between reconciles, and `decide.ts` plans the writes.
 */

import type { AgentRuntime, AgentRuntimeStatus } from '../../api/agent-runtime.ts';
import { agentRuntimeReasons, clientConditionTypes } from '../../api/conditions.ts';
import { fieldManagers, finalizer } from '../../api/names.ts';
import type { ConfigWatches } from '../../config/read.ts';
import type { Controller, Live, Metrics, Watch } from '../../engine/types.ts';
import { agentCards } from '../../workload/cards/agent-cards.ts';
import { workloadRows } from '../../workload/kinds.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import { fileSources } from '../../workload/trigger.ts';
import { agentRuntimes, services } from '../../workload/watches.ts';
import { decide, release } from './decide.ts';
import { createDryRuns } from './dry-run/dry-runs.ts';
import { createRestartChecks } from './dry-run/restart-check.ts';
import { createFieldConflicts } from './field-conflicts.ts';
import { createFleetMeter } from './metrics.ts';
import { type Observing, observe } from './observe.ts';
import { createProgressTracker } from './quarantine/progress.ts';
import { createGonePods } from './rollout/gone-pods.ts';
import { createRollouts, rolloutSource } from './rollout/slots.ts';
import { createPodObstacles } from './rollout/stuck-pods.ts';
import { noSidecars, type Sidecars } from './sidecar-health/poller.ts';
import { type Tracked, type Tracker, track } from './track.ts';
import { endedPods, everyRuntime, newOperatorCa, triggers } from './triggers.ts';

export interface AgentRuntimeOptions extends Observing {
  readonly watches: ConfigWatches;
  /** The mounted files by name. A change to one reconciles every AgentRuntime. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly metrics: Pick<Metrics, 'gauge' | 'histogram'>;
  /** Supplies the health reports of running sidecars. By default no sidecar is polled. */
  readonly sidecars?: Sidecars;
  /** Records what running sidecars have confirmed. Without a ledger, every change of settings restarts pods. */
  readonly ledger?: LedgerReader | undefined;
  readonly clock: { monotonicMs(): number; now(): Date };
}

/** A reconcile spends nearly all its time waiting for the API server. */
const concurrency = 8;

/**
 * Call this once per process, because the controller keeps rollout slots, refused dry runs, field conflicts and pod
 * obstacles in memory.
 */
export function createAgentRuntimeController(
  options: AgentRuntimeOptions,
): Controller<AgentRuntime, Tracked, AgentRuntimeStatus> {
  const rollouts = createRollouts();
  const monotonicMs = () => options.clock.monotonicMs();
  const { metrics, sidecars = noSidecars, ledger } = options;
  const injector = options.injector === undefined ? [] : [options.injector];
  metrics.gauge({
    name: 'rossoctl_rollout_in_progress',
    help: 'Workloads whose pods are being restarted for a new configuration.',
    collect: (gauge) => gauge.set({}, rollouts.inProgress),
  });
  metrics.gauge({
    name: 'rossoctl_rollout_waiting',
    help: 'Workloads that wait for their turn to restart.',
    collect: (gauge) => gauge.set({}, rollouts.waiting),
  });
  const meter = createFleetMeter(options);
  const withRestartCheck = createRestartChecks(options.clock);
  const tracker: Tracker = {
    rollouts,
    quarantines: createProgressTracker(ledger, () => options.clock.now().getTime()),
    fieldConflicts: createFieldConflicts(),
    podObstacles: createPodObstacles(),
    dryRuns: createDryRuns(monotonicMs),
    sidecars,
    ledger,
    gonePods: createGonePods(),
    monotonicMs,
    nowMs: () => options.clock.now().getTime(),
    setPodsWithoutSidecars: podsWithoutSidecarsGauge(metrics),
  };
  return {
    name: 'agentruntime',
    fieldManager: fieldManagers.agentRuntime,
    primary: agentRuntimes,
    conditionTypes: Object.keys(agentRuntimeReasons).filter(
      (type) => !clientConditionTypes.some((other) => other === type),
    ),
    optional: [...workloadRows.map((row) => row.watch), options.watches.quarantine as Watch],
    hints: [agentCards as Watch, services as Watch, ...injector],
    triggers: [...triggers(options.watches), endedPods(sidecars), ...injector.map(newOperatorCa)],
    sources: [
      rolloutSource(rollouts, monotonicMs),
      sidecars.source,
      meter.source,
      ...(ledger === undefined ? [] : [ledger.source()]),
      ...fileSources(options.files, everyRuntime),
    ],
    concurrency,
    wakeOn: 'spec',
    finalizer,
    observe: async (runtime, context) => {
      const tracked = await track(observe(runtime, context.reader, options), context, tracker);
      meter.reconciled(tracked.observed);
      return withRestartCheck(tracked, context);
    },
    decide: ({ observed, step }, now) => decide(observed, step, now),
    release: ({ observed }) => release(observed),
  };
}

/** A workload has a series only while it has pods without sidecars. */
function podsWithoutSidecarsGauge(metrics: AgentRuntimeOptions['metrics']): Tracker['setPodsWithoutSidecars'] {
  const gauge = metrics.gauge<'namespace' | 'agentruntime'>({
    name: 'rossoctl_pods_without_sidecars',
    help: 'Running pods of an enrolled workload that were not injected though they should have been.',
    labels: ['namespace', 'agentruntime'],
  });
  return ({ namespace = '', name: agentruntime }, count) =>
    count === 0 ? gauge.remove({ namespace, agentruntime }) : gauge.set({ namespace, agentruntime }, count);
}
