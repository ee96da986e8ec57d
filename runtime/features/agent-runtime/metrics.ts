/**
 * Exports the metrics that count AgentRuntimes, their sidecars and agent workloads, and that time enrolments. Only the
 * leader has the data, so other replicas report zeros.
 */

import { type AgentRuntime, phases } from '../../api/agent-runtime.ts';
import { labels } from '../../api/names.ts';
import { readable } from '../../api/readable.ts';
import { type SidecarState, sidecarStates } from '../../api/sidecars-page.ts';
import { overridesSettings } from '../../config/agent-runtime-layer.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type { KubeObject, Metrics, Reader, Source, Watch } from '../../engine/types.ts';
import { workloadRows } from '../../workload/kinds.ts';
import type { LedgerReader } from '../../workload/sidecars/ledger-types.ts';
import { agentRuntimes } from '../../workload/watches.ts';
import { type Observing, observe } from './observe.ts';
import type { Observed } from './observed.ts';
import { runtimeSidecars } from './propagation/page.ts';

export interface FleetMeterOptions extends Observing {
  readonly metrics: Pick<Metrics, 'gauge' | 'histogram'>;
  readonly ledger?: LedgerReader | undefined;
  readonly clock: { now(): Date };
}

export interface FleetMeter {
  /** Gives the meter access to the cache while the controller runs. */
  readonly source: Source;
  /** Call this in each reconcile. */
  reconciled(observed: Pick<Observed, 'runtime' | 'pods'>): void;
}

export function createFleetMeter(options: FleetMeterOptions): FleetMeter {
  const { metrics, ledger, clock } = options;
  let reader: Reader | undefined;
  /**
   * Caches the states of each AgentRuntime's pods. Every change of a state causes a reconcile, which clears the entry,
   * so a scrape recomputes only the AgentRuntimes that were reconciled since the last scrape.
   */
  let states = new WeakMap<AgentRuntime, readonly SidecarState[]>();
  const timeEnrolment = enrolmentTimer(metrics);

  function list<T extends KubeObject>(watch: Watch<T>): readonly T[] {
    const read = readable(() => reader?.list(watch) ?? []);
    return 'value' in read ? read.value : [];
  }

  function statesOf(runtime: AgentRuntime): readonly SidecarState[] {
    const [known, cache] = [states.get(runtime), reader];
    if (known !== undefined || cache === undefined || ledger === undefined) return known ?? [];
    const read = readable(() => runtimeSidecars(observe(runtime, cache, options), ledger, clock.now()));
    if (!('value' in read)) return [];
    const found = read.value.pods.map(({ state }) => state);
    states.set(runtime, found);
    return found;
  }

  countSidecars(metrics, () => list(agentRuntimes).flatMap(statesOf));
  countRuntimes(metrics, () => list(agentRuntimes));
  countWorkloads(metrics, () => workloadRows.flatMap((row) => (row.restartsPods ? list(row.watch) : [])));
  return {
    source: {
      name: 'metrics',
      start: (_wake, given) => {
        reader = given;
        states = new WeakMap();
        return () => void (reader = undefined);
      },
    },
    reconciled: (observed) => {
      states.delete(reader?.get(agentRuntimes, keyOf(observed.runtime)) ?? observed.runtime);
      timeEnrolment(observed);
    },
  };
}

function countSidecars(metrics: FleetMeterOptions['metrics'], all: () => readonly SidecarState[]): void {
  metrics.gauge<'state'>({
    name: 'rossoctl_sidecars',
    help: 'Running pods of enrolled workloads, by the state that rossoctl proxy-status shows.',
    labels: ['state'],
    collect: (gauge) => {
      for (const state of sidecarStates) gauge.set({ state }, 0);
      for (const [state, pods] of Map.groupBy(all(), (each) => each)) gauge.set({ state }, pods.length);
    },
  });
}

function countRuntimes(metrics: FleetMeterOptions['metrics'], all: () => readonly AgentRuntime[]): void {
  metrics.gauge<'phase' | 'overrides'>({
    name: 'rossoctl_agentruntimes',
    help: 'AgentRuntimes by phase, and by whether they override settings of their namespace: none or some.',
    labels: ['phase', 'overrides'],
    collect: (gauge) => {
      const { none = [], some = [] } = Object.groupBy(all(), (each) => (overridesSettings(each) ? 'some' : 'none'));
      for (const [overrides, runtimes] of Object.entries({ none, some })) {
        const byPhase = Map.groupBy(runtimes, ({ status }) => status?.phase ?? 'Pending');
        for (const phase of phases) gauge.set({ phase, overrides }, byPhase.get(phase)?.length ?? 0);
      }
    },
  });
}

function countWorkloads(metrics: FleetMeterOptions['metrics'], all: () => readonly KubeObject[]): void {
  metrics.gauge<'enrolled'>({
    name: 'rossoctl_agent_workloads',
    help: 'Deployments, StatefulSets and DaemonSets that are enrolled (true), or have a protocol label and are not (false).',
    labels: ['enrolled'],
    collect: (gauge) => {
      const keys = all().map(({ metadata }) => Object.keys(metadata.labels ?? {}));
      const others = keys.filter((own) => !own.includes(labels.type));
      const agents = others.filter((own) => own.some((key) => key.startsWith(labels.protocolPrefix)));
      gauge.set({ enrolled: 'true' }, keys.length - others.length);
      gauge.set({ enrolled: 'false' }, agents.length);
    },
  });
}

/** Times only the AgentRuntimes that this process saw before they had a phase, so that a new leader counts none twice. */
function enrolmentTimer(metrics: FleetMeterOptions['metrics']): FleetMeter['reconciled'] {
  const took = metrics.histogram({
    name: 'rossoctl_enrolment_seconds',
    help: 'Whole seconds from the creation of an AgentRuntime until its first injected pod is ready.',
    buckets: [5, 10, 20, 30, 60, 120, 300, 600],
  });
  const awaited = new Set<string>();
  return ({ runtime: { metadata, status }, pods }) => {
    const { uid = '', creationTimestamp = '', deletionTimestamp } = metadata;
    const readyMs = pods.reduce((first, pod) => Math.min(first, (pod.isInjected && pod.readyMs) || first), Infinity);
    if (deletionTimestamp !== undefined) awaited.delete(uid);
    else if (readyMs === Infinity && status?.phase === undefined) awaited.add(uid);
    else if (readyMs < Infinity && awaited.delete(uid))
      took.observe({}, Math.max(0, readyMs - Date.parse(creationTimestamp)) / 1000);
  };
}
