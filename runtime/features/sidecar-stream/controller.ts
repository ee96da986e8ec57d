/**
 * Wires up the leader's task that keeps a stream open to each running sidecar and sends it its settings, its quarantine
 * and the issuer's keys. A change in the cache passes through `triggers.ts`, `debounce.ts`, `followers.ts` and
 * `fan-out.ts`, in that order.
 */

import type { Clock, LeaderTask, Live, Metrics, ServeStreams, TaskContext } from '../../engine/types.ts';
import { workloadRows } from '../../workload/kinds.ts';
import type { Ledger } from '../../workload/sidecars/ledger.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../workload/watches.ts';
import { createDebouncer } from './debounce.ts';
import { createFanOut, type Follower } from './fan-out.ts';
import { createFollowers, type FollowersOptions } from './followers.ts';
import { type Observing, observe } from './observe.ts';
import { inputsOfAllTopics } from './topics.ts';
import { subscribeAll } from './triggers.ts';

export interface SidecarStreamsOptions extends Observing, Pick<FollowersOptions, 'onReport'> {
  readonly serve: ServeStreams;
  readonly ledger: Ledger;
  /**
   * The configuration files that are mounted in the operator's pod, by name. A change in any of them affects all pods.
   */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

/**
 * The task starts, and opens its port, only after the watches in `reads` have caught up. The cache then holds
 * everything that a previous leader can have sent, so no pod is sent an older version than it already has.
 */
export function createSidecarStreams(options: SidecarStreamsOptions): LeaderTask {
  const inputs = inputsOfAllTopics(options.watches);
  const required = inputs.filter(({ isOptional }) => isOptional !== true).map(({ watch }) => watch);
  const optional = [...inputs.filter(({ isOptional }) => isOptional), ...workloadRows].map(({ watch }) => watch);
  const propagation = options.metrics.histogram<'topic'>({
    name: 'rossoctl_propagation_seconds',
    help: 'Time from the moment the operator saw a change to its confirmation by a pod, for each pod.',
    labels: ['topic'],
    buckets: [0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60],
  });
  return {
    name: 'sidecar-streams',
    reads: [agentRuntimes, enrolledPods, enrolledReplicaSets, ...required, ...optional],
    optional,
    start: (context) => start(options, context, (topic, seconds) => propagation.observe({ topic }, seconds)),
  };
}

function start(
  options: SidecarStreamsOptions,
  context: TaskContext,
  onPropagated: (topic: string, seconds: number) => void,
) {
  const { ledger, clock, watches } = options;
  const fanOut = createFanOut({ ledger, clock, isLeading: context.isLeading });
  const followers = createFollowers({
    ledger,
    fanOut,
    clock,
    onPropagated,
    onReport: options.onReport,
    observe: (pod) => observe(pod, context.reader, options),
  });
  /**
   * The versions of changed ConfigMaps. The ledger gets them only after the documents of all affected pods have been
   * rebuilt.
   */
  const sources = new Map<string, string | undefined>();
  const debouncer = createDebouncer<Follower>({
    clock,
    refresh: followers.refresh,
    done: () => {
      ledger.noteSources(sources);
      sources.clear();
    },
  });
  const onSource = (name: string, version: string | undefined): void => void sources.set(name, version);
  const cleanups = [
    ...subscribeAll(context, { watches, followers, mark: debouncer.mark, onSource }),
    ...Object.values(options.files).map((file) => file.subscribe(() => debouncer.mark(followers.in()))),
    options.issuerKeys?.subscribe(() => debouncer.mark(followers.in())),
    options.serve({ accept: followers.accept, opened: ledger.open, unavailable: ledger.close }),
  ];
  return (): void => {
    for (const cleanup of cleanups) cleanup?.();
    debouncer.stop();
    followers.in().forEach(followers.forget);
    ledger.close();
  };
}
