/** Maps each change in the cache to the following pods whose documents may differ because of it. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { ConfigMap, Pod } from '../../api/kubernetes.ts';
import { annotations } from '../../api/names.ts';
import type { ConfigWatches } from '../../config/read.ts';
import type { Change, TaskContext, Watch } from '../../engine/types.ts';
import { controllerUid } from '../../workload/owner.ts';
import { runtimesConcerned } from '../../workload/quarantine.ts';
import { isNewData, isSame, namespaceOf, versionsOf } from '../../workload/trigger.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../workload/watches.ts';
import type { Follower } from './follower.ts';
import type { Followers } from './followers.ts';
import { jobs } from './observe.ts';

export interface TriggerOptions {
  readonly watches: ConfigWatches;
  readonly followers: Pick<Followers, 'of' | 'in' | 'forget'>;
  readonly mark: (followers: readonly Follower[]) => void;
  /** A ConfigMap, by `NAMESPACE/NAME`, has this resourceVersion now. Undefined: it is gone. */
  readonly onSource: (name: string, resourceVersion: string | undefined) => void;
}

/** Returns the functions that unsubscribe. */
export function subscribeAll(context: TaskContext, options: TriggerOptions): readonly (() => void)[] {
  const { reader, subscribe } = context;
  const { watches, followers, mark, onSource } = options;

  const ofConfigMap = (watch: Watch<ConfigMap>, concerned: (change: Change<ConfigMap>) => readonly Follower[]) =>
    subscribe(watch, (change) => {
      const { namespace, name } = (change.now ?? change.old)?.metadata ?? {};
      const marked = isNewData(change) ? concerned(change) : [];
      onSource(`${namespace}/${name}`, change.now?.metadata.resourceVersion);
      mark(marked);
    });

  const closedOrOpened = (change: Change<ConfigMap>): readonly Follower[] =>
    [...Map.groupBy(runtimesConcerned(change, reader), ({ namespace = '' }) => namespace)].flatMap(
      ([namespace, keys]) => {
        const names = new Set<string | undefined>(keys.map(({ name }) => name));
        return followers.in(namespace).filter(({ observed }) => names.has(observed.runtime.metadata.name));
      },
    );

  const markAny = (concerned: readonly Follower[]): void => {
    if (concerned.length > 0) mark(concerned);
  };

  /** Also when an orphan is adopted. */
  const ofOwner = (change: Change): void => {
    if (change.old === undefined || change.now === undefined || isSame(change, controllerUid)) return;
    markAny(followers.in(namespaceOf(change)));
  };

  return [
    ofConfigMap(watches.platform, () => followers.in()),
    ofConfigMap(watches.gates, () => followers.in()),
    ofConfigMap(watches.defaults, (change) => followers.in(namespaceOf(change))),
    ofConfigMap(watches.quarantine, closedOrOpened),
    subscribe(agentRuntimes, (change) => {
      if (isSame(change, runtimeFields)) return;
      // A sibling with the same target may now take precedence.
      const targets = versionsOf(change).map(({ spec }) => spec?.targetRef?.name);
      const near = followers.in(namespaceOf(change));
      markAny(near.filter(({ observed }) => targets.includes(observed.runtime.spec.targetRef.name)));
    }),
    subscribe(enrolledPods, (change) => {
      const follower = followers.of(change.old?.metadata.uid ?? '');
      if (follower === undefined) return;
      if (change.now?.metadata.uid !== follower.uid) followers.forget(follower);
      else if (!isSame(change, podFields)) mark([follower]);
    }),
    ...[enrolledReplicaSets, ...jobs].map((watch) => subscribe(watch, ofOwner)),
    // A watch that becomes readable and has no objects reports no change.
    context.onWatchState(() => markAny(followers.in())),
  ];
}

function runtimeFields({ metadata, status }: AgentRuntime): unknown {
  return [metadata.uid, metadata.generation, metadata.deletionTimestamp, status?.identity?.loginScope];
}

function podFields(pod: Pod): unknown {
  return [controllerUid(pod), pod.metadata.annotations?.[annotations.settings]];
}
